/** A worker that does 10 jobs a second gets 20 a second for a minute, and then 8. Each caller waits for 5 s. */
import assert from "node:assert/strict";
import { someOf } from "../support/sim_scenario.ts";
import { type Cluster, kinds, outcomeOf, testKinds } from "./cluster.ts";
import { worker } from "./machines.ts";

const peakMs = 60_000;

interface Call {
  readonly atMs: number;
  /** `ok`, or the code of the error. */
  readonly outcome: unknown;
}

async function overload(
  cluster: Cluster,
  options: object,
): Promise<{ calls: readonly Call[]; begun: number }> {
  const { actor } = await cluster.run(worker(cluster.work(100)), options);
  const call = async (atMs: number): Promise<Call> => {
    await cluster.sleep(atMs);
    const asked = actor.ask({ type: "job", n: atMs }, { timeoutMs: 5_000 });
    const outcome = await outcomeOf(asked);
    return { atMs, outcome: outcome === atMs ? "ok" : outcome };
  };
  const pending = [];
  for (let ms = 0; ms < peakMs + 15_000; ms += ms < peakMs ? 50 : 125) {
    pending.push(call(ms));
  }
  const calls = await cluster.settle(Promise.all(pending));
  return { calls, begun: (await cluster.contextOf(actor)).begun };
}

function outcomesFrom(calls: readonly Call[], fromMs: number): Set<unknown> {
  const later = calls.filter(({ atMs }) => atMs >= fromMs);
  return new Set(later.map(({ outcome }) => outcome));
}

testKinds(
  someOf("twice the capacity", kinds),
  "at twice the capacity, the excess gets busy, and all callers succeed again 2 s later",
  async (cluster) => {
    const { calls } = await overload(cluster, {});
    assert.deepEqual(outcomesFrom(calls, 10_000), new Set(["ok", "busy"]));
    assert.deepEqual(outcomesFrom(calls, peakMs + 2_000), new Set(["ok"]));
    const served = calls.filter(({ outcome }) => outcome === "ok");
    assert(served.filter(({ atMs }) => atMs < peakMs).length >= 590);
    assert.deepEqual(cluster.dropped, []);
  },
);

testKinds(
  someOf("small postponedMax", kinds),
  "with a small postponedMax, an overloaded worker stays fully used, and wastes no work",
  async (cluster) => {
    const { calls, begun } = await overload(cluster, { postponedMax: 25 });
    assert.deepEqual(outcomesFrom(calls, 0), new Set(["ok", "busy"]));
    assert.deepEqual(outcomesFrom(calls, peakMs + 1_000), new Set(["ok"]));
    const served = calls.filter(({ outcome }) => outcome === "ok");
    assert.equal(served.length, begun);
    assert(served.filter(({ atMs }) => atMs < peakMs).length >= 600);
  },
);
