/**
 * Keys in memory that pass through hosts of several versions.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { createMachine } from "xstate";
import { add, room, saved, SavingNodes } from "./saved/nodes.ts";

/** Returns a function that replaces the host by one of a version. Each later version counts in a unit that is ten times smaller. */
function deployer(
  all: SavingNodes,
  options: object,
  more: object = {},
): (version: number) => Promise<any> {
  let node: any;
  return async (version) => {
    const machine = createMachine(
      { ...room.config, ...more, version: `${version}` } as any,
    );
    const migrate = ({ context, ...state }: any, from: string) => {
      assert.equal(Number(from), version - 1);
      return { ...state, context: { n: 10 * context.n } };
    };
    const before = node;
    node = await all.saving(machine, {
      ...options,
      ...version > 1 && { migrate },
    });
    if (before) await all.settle(before.stop());
    return node;
  };
}

for (
  const [kind, options] of Object.entries({ saved, unsaved: { store: false } })
) {
  Deno.test(`a rollback finds a key that is ${kind} unmigrated, with its timer, unless it has taken a step`, async () => {
    await using all = new SavingNodes();
    const deploy = deployer(all, options, { after: { 50_000: ".closed" } });
    const first = await deploy(1);
    for (const key of "12") await all.ask(first, key, add);
    const endMs = all.sim.clock.nowMs() + 50_000;
    all.sim.host("10.0.0.3").clock.aheadMs = 3_000;
    await deploy(2);
    const second = await deploy(2);
    assert.equal((await all.contextOf(second, "1")).n, 10);
    assert.equal(await all.ask(second, "2", add), 11);
    const back = await deploy(1);
    assert.equal(await all.ask(back, "1", add), 2);
    if (kind === "unsaved") assert.deepEqual(all.losses, ["room/2 unfit"]);
    else await assert.rejects(all.ask(back, "2", add), /option migrate/);
    await all.until(() =>
      back.keyed.actor("room", "1").getSnapshot().status === "done"
    );
    assert.ok(Math.abs(all.sim.clock.nowMs() - endMs) < 100);
  });
}

Deno.test("with store: false, migrate need only know the version before", async () => {
  await using all = new SavingNodes();
  const deploy = deployer(all, { store: false });
  await all.ask(await deploy(1), "1", add);
  await deploy(2);
  assert.equal(await all.ask(await deploy(3), "1", add), 101);
});

Deno.test("an event that is ignored or throws leaves a save unmigrated", async () => {
  await using all = new SavingNodes();
  const deploy = deployer(all, saved);
  await all.ask(await deploy(1), "1", add);
  const node = await deploy(2);
  for (const type of ["unknown", "crash"]) {
    await assert.rejects(all.ask(node, "1", { type }, { id: type }));
  }
  await all.settle(node.stop());
  assert.equal(await all.ask(await deploy(1), "1", add), 2);
});
