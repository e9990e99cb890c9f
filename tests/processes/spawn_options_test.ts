import assert from "node:assert/strict";
import { startNode } from "rookery";
import { simulation } from "rookery/sim";
import { createMachine } from "xstate";

const idle = createMachine({});

async function setUp() {
  const sim = simulation({ seed: 1 }), warnings: string[] = [];
  const node = await sim.settle(
    startNode({ topologies: {}, warnings: false }, sim.host("10.0.0.1")),
  );
  node.events.subscribe((event) => {
    if (event.type !== "distribution_warning") return;
    warnings.push(`${event.reason}: ${event.message}`);
  });
  const stop = () => sim.settle(node.stop());
  return { sim, node, warnings, [Symbol.asyncDispose]: stop };
}

Deno.test("spawn refuses an unknown or invalid option, and leaves nothing behind", async () => {
  await using world = await setUp();
  const { sim, node } = world, team = node.supervisor("team");
  const mistakes: readonly (readonly [object, RegExp])[] = [
    [{ group: ["jobs"] }, /unknown option "group"\. Use .*groups/],
    [{ restart: "always" }, /a has the invalid option restart: always\. Use /],
    [{ intensity: 3 }, /a has an invalid intensity/],
  ];
  for (const [mistake, message] of mistakes) {
    const error = { name: "TypeError", message };
    const options = { groups: ["jobs"], ...mistake };
    assert.throws(() => node.spawn("a", idle, options), error);
    assert.throws(() => team.spawn("a", idle, options), error);
    assert.throws(() => node.erlang.spawn("a", idle, options), error);
    assert.throws(() => node.supervisor("a", mistake), TypeError);
  }
  assert.throws(
    () => node.supervisor("a", { strategy: "all" as never }),
    /invalid strategy "all"/,
  );
  await sim.advanceAsync(100);
  assert.deepEqual(node.erlang.groups().members("jobs"), []);
  assert.equal(
    (await sim.settle(node.spawn("a", idle).snapshot())).status,
    "active",
  );
});

Deno.test("spawn accepts known options, and undefined ones", async () => {
  await using world = await setUp();
  const { sim, node, warnings } = world;
  const options = { input: 1, groups: ["jobs"], label: undefined };
  node.spawn("a", idle, { ...options, freeze: true, restart: "temporary" });
  node.erlang.spawn("b", idle, { ...options, trapExit: true });
  await sim.advanceAsync(100);
  assert.deepEqual(warnings, []);
});
