import assert from "node:assert/strict";
import { createMachine, emit } from "xstate";
import { Fleet } from "./fleet.ts";

Deno.test("a listener stores nothing for an actor that waits for create, and gets its first events", async () => {
  const fleet = new Fleet();
  const [a, b] = await fleet.several(2);
  const poll = createMachine({
    entry: emit({ type: "opened" }),
    on: { vote: { actions: emit({ type: "voted" }) } },
  });
  for (const { node } of [a, b]) {
    node.host("poll", poll, { requireCreate: true });
  }
  const seen: string[] = [];
  a.node.actor("poll", "1").on("*", ({ type }) => seen.push(type));
  await fleet.pass(2_000);
  assert.equal(await fleet.store.load("poll/1"), undefined);
  await fleet.sim.settle(b.node.actor("poll", "1").create());
  await fleet.sim.settle(b.node.actor("poll", "1").ask({ type: "vote" }));
  await fleet.pass(2_000);
  assert.deepEqual(seen, ["opened", "voted"]);
});
