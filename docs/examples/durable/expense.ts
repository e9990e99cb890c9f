// The bank fails twice, and all three attempts share one idempotency key. The clock is simulated.
import { type ByKey, startNode } from "rookery";
import { effectId, MemoryStore, now } from "rookery/durable";
import { simulation } from "rookery/sim";
import assert from "node:assert/strict";
import { fromPromise, setup } from "xstate";

const requests: string[] = [];
const pay = fromPromise(({ self }) =>
  requests.push(effectId(self)) < 3
    ? Promise.reject(new Error("504"))
    : Promise.resolve()
);

const expense = setup({
  types: {
    input: {} as { manager: string },
    context: {} as { manager: string },
    events: {} as { type: "approve" },
    output: {} as Date,
  },
  actors: { pay },
}).createMachine({
  context: ({ input }) => input,
  initial: "waiting",
  states: {
    waiting: { on: { approve: "paying" } },
    paying: { invoke: { src: "pay", onDone: "paid", onError: "failed" } },
    paid: { type: "final" },
    failed: {}, // the bank may have paid: ask it before you pay again
  },
  output: () => new Date(now()),
});

interface Actors {
  expense: ByKey<typeof expense, { manager: string }>;
}

const sim = simulation({ seed: 1 }); // starts on 1 January 2025
const settings = { topologies: {}, durable: { store: new MemoryStore() } }; // no cluster, so no discovery
const node = await sim.settle(
  startNode<Actors>(settings, sim.host("10.0.0.1")),
);
node.host("expense", expense, {
  requireCreate: true,
  index: { manager: ({ context }) => context.manager },
  work: { pay: { attempts: 5, rate: { count: 5, perMs: 1_000 } } },
});

const actor = node.actor("expense", "17");
await sim.settle(actor.create({ manager: "mia" }));
const { actors } = await sim.settle(
  node.list("expense", { state: "waiting", where: { manager: "mia" } }),
);
assert.equal(actors[0]?.key, "17");

const monthly = { cron: "0 0 1 * *", zone: "Europe/Berlin" };
await sim.settle(actor.schedule("deadline", monthly, { type: "approve" }));
await sim.advanceAsync(31 * 24 * 3_600_000);

const paidAt = await sim.settle(actor.result());
assert.match(paidAt.toISOString(), /^2025-01-31T23:00/);
assert.deepEqual([requests.length, new Set(requests).size], [3, 1]);
await node.stop();
