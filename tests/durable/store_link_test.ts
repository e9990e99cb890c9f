import assert from "node:assert/strict";
import { type DurableStore, MemoryStore } from "rookery/durable";
import { VirtualClock } from "rookery/sim";
import {
  delayBy,
  failure,
  type Fault,
  hang,
  hidingWriters,
  intercepted,
  lostAnswer,
} from "../support/store_link.ts";
import { Fleet } from "./fleet.ts";

Deno.test("each fault decides whether a call reaches the store, and what the node gets", async () => {
  const clock = new VirtualClock();
  const cases: [Fault, isStored: boolean, outcome: string][] = [
    [failure, false, "rejected"],
    [hang, false, "pending"],
    [lostAnswer, true, "rejected"],
    [delayBy(clock, 999), true, "resolved"],
    [delayBy(clock, 1_001), false, "pending"],
  ];
  for (const [fault, isStored, expected] of cases) {
    const store = new MemoryStore();
    let outcome = "pending";
    intercepted(store, fault).takeLease!("a", "{}").then(
      () => outcome = "resolved",
      () => outcome = "rejected",
    );
    await clock.advanceAsync(1_000);
    const leases = await store.renewLease("a", "{}");
    assert.deepEqual([leases.length > 0, outcome], [isStored, expected]);
  }
});

/** Whether a node starts work whose append was delayed for longer than its lease, while no renewal got an answer. */
async function startsLateWork(
  linkTo: (store: DurableStore) => DurableStore,
): Promise<boolean> {
  let isSlow = false;
  const store = intercepted(new MemoryStore(), (call, method) => {
    if (!isSlow) return call();
    if (method === "append") return delayBy(fleet.sim.clock, 7_000)(call);
    return /Lease/.test(String(method)) ? hang() : call();
  });
  const fleet: Fleet = new Fleet(false, linkTo(store));
  const { node, kill } = await fleet.start({ lease_ms: 5_000 });
  await fleet.pass(1_000);
  isSlow = true;
  node.actor("job", "1").send({ type: "go", ms: 60_000 });
  await fleet.pass(8_000);
  kill();
  assert(await store.load("job/1"));
  return fleet.runs.length > 0;
}

/** A user's own store, which may wait for a real database while the simulated clock runs ahead. */
function unmarked(store: DurableStore): DurableStore {
  return intercepted(store, (call) => call(), { watchWriters: undefined });
}

Deno.test("a node's lease expires behind a link that hides other writers", async () => {
  assert.equal(await startsLateWork(hidingWriters), false);
});

Deno.test("simulated time doesn't end a lease in a store that may do real I/O", async () => {
  assert.equal(await startsLateWork(unmarked), true);
  assert.equal(await startsLateWork((it) => hidingWriters(unmarked(it))), true);
});
