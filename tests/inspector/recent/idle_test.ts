import assert from "node:assert/strict";
import { MemoryStore } from "rookery/durable";
import { recentEvents } from "rookery/inspector";
import { createMachine } from "xstate";
import { Cluster } from "./cluster.ts";

const bike = createMachine({
  initial: "free",
  states: { free: { on: { block: "blocked" } }, blocked: {} },
});

Deno.test("an idle stop has a row only if it discards the key's state", async () => {
  await using cluster = new Cluster();
  const node = await cluster.start({
    recent_events: true,
    durable: { store: new MemoryStore() },
  });
  node.host("bike", bike, { store: false, idleMs: 5_000 });
  node.host("saved", bike, { store: { everyMs: 100 }, idleMs: 5_000 });
  for (const waitMs of [20_000, 2_000]) {
    node.actor("bike", "7").send({ type: "block" });
    node.actor("saved", "7").send({ type: "block" });
    await cluster.sim.advanceAsync(waitMs);
  }
  assert.deepEqual(await cluster.lines("bike"), [
    "a bike/7 block handled",
    "a bike/7 idle stopped",
    "a bike/7 block handled",
  ]);
  assert.deepEqual(await cluster.lines("saved"), [
    "a saved/7 block handled",
    "a saved/7 block ignored",
  ]);
  assert.match(recentEvents([node], "stopped"), /discarded.*idleMs is 5000/);
});
