// A cancellation that was enqueued in time beats a timer, although no host ran until later.
import { type ByKey, startNode } from "rookery";
import { MemoryStore } from "rookery/durable";
import { simulation } from "rookery/sim";
import assert from "node:assert/strict";
import { createMachine } from "xstate";

const trialMs = 3_600_000;
const plan = createMachine({
  initial: "trial",
  states: {
    trial: { after: { [trialMs]: "charging" }, on: { cancel: "cancelled" } },
    charging: {},
    cancelled: { type: "final" },
  },
});

const sim = simulation({ seed: 1 });
const settings = { topologies: {}, durable: { store: new MemoryStore() } };
const start = (ip: string) =>
  sim.settle(startNode<{ plan: ByKey<typeof plan> }>(settings, sim.host(ip)));
const first = await start("10.0.0.1");
first.host("plan", plan);
await sim.settle(first.actor("plan", "mia").create());
await sim.settle(first.stop());

const second = await start("10.0.0.2");
const mia = second.actor("plan", "mia");
await sim.settle(mia.enqueue({ type: "cancel" }));
await sim.advanceAsync(2 * trialMs); // nobody hosts the plan
second.host("plan", plan);
assert.equal((await sim.settle(mia.snapshot())).value, "cancelled");
