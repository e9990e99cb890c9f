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

Deno.test("the row of an absent actor is removed a day after its last listener, and no other row is", async () => {
  const fleet = new Fleet();
  const [{ node }] = await fleet.several(1);
  const vote = { actions: emit({ type: "voted" }) };
  node.host("poll", createMachine({ on: { vote } }));
  const ask = (key: string) =>
    fleet.sim.settle(node.actor("poll", key).ask({ type: "vote" }));
  await ask("deleted");
  await fleet.sim.settle(node.actor("poll", "deleted").delete());
  const keys = ["made up", "deleted", "created"];
  const listeners = keys.map((key) =>
    node.actor("poll", key).on("*", () => {})
  );
  const stored = async () => {
    const rows = keys.map((key) => fleet.store.load(`poll/${key}`));
    return (await Promise.all(rows)).map(Boolean);
  };
  await fleet.pass(2_000);
  await ask("created");
  listeners.forEach((listener) => listener.unsubscribe());
  await fleet.pass(23 * 3_600_000);
  assert.deepEqual(await stored(), [true, true, true]);
  await fleet.pass(2 * 3_600_000);
  assert.deepEqual(await stored(), [false, true, true]);

  const seen: string[] = [];
  node.actor("poll", "made up").on("*", ({ type }) => seen.push(type), {
    onMissed: () => seen.push("missed"),
  });
  await fleet.pass(2_000);
  await ask("made up");
  await fleet.pass(2_000);
  assert.deepEqual(seen, ["voted"]);
});
