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

Deno.test("spawn warns once of each misspelt option, and still starts the actors", async () => {
  await using world = await setUp();
  const { sim, node, warnings } = world;
  const options = { restart: "permanent", group: ["jobs"] } as const;
  for (const name of ["a", "b"]) node.spawn(name, idle, options);
  node.supervisor("team").spawn("c", idle, { frozen: true } as object);
  node.erlang.spawn("d", idle, { trapExits: true } as object);
  for (const name of ["a", "b", "c"]) {
    const { status } = await sim.settle(node.actor(name).snapshot());
    assert.equal(status, "active");
  }
  assert.equal(warnings.length, 3);
  assert.match(
    warnings[0]!,
    /^unknown_option: spawn got the unknown option "group", which has no effect\. Use accepts, .*groups/,
  );
  assert.match(warnings[1]!, /: spawn got the unknown option "frozen"/);
  assert.match(warnings[2]!, /erlang\.spawn got .*"trapExits".* trapExit$/);
});

Deno.test("spawn doesn't warn of known options, or of undefined ones", async () => {
  await using world = await setUp();
  const { sim, node, warnings } = world;
  const options = { input: 1, groups: ["jobs"], label: undefined };
  node.spawn("a", idle, { ...options, freeze: true, restart: "temporary" });
  node.erlang.spawn("b", idle, { ...options, trapExit: true });
  await sim.advanceAsync(100);
  assert.deepEqual(warnings, []);
});
