/**
 * A few durable keys overload their node together, while many others get an ask now and then. Those others answer each ask within
 * 750 ms and a step, even if they must be loaded first. The node goes on answering at its full rate. Where nothing is
 * overloaded, light keys get no priority.
 *
 * @module
 */
import assert from "node:assert/strict";
import { scenario } from "../support/sim_scenario.ts";
import { outcomeOf, tally } from "./cluster.ts";
import { DurableCluster } from "./durable_cluster.ts";

const RUSH_MS = 20_000, LIGHT_SHARE = 0.1;

scenario(
  "beside a few overloaded durable keys, the other keys answer soon",
  async (seed) => {
    const cluster = new DurableCluster({ seed, commitMs: 3 * (seed % 2) });
    const below = (limit: number) => Math.floor(cluster.chance() * limit);
    const keys = 4 + below(9), stepMs = 15 + below(15), factor = 2 + below(3);
    const { front } = await cluster.startShop(stepMs);
    const light = new Set<number>(), rate = factor + LIGHT_SHARE;
    const calls = await cluster.rush(rate * 1_000 / stepMs, RUSH_MS, (n) => {
      if (cluster.chance() < LIGHT_SHARE / rate) light.add(n);
      const key = light.has(n) ? `light ${below(1_000)}` : `hot ${below(keys)}`;
      return front.actor("shop", key)
        .ask({ type: "cpu", n }, { timeoutMs: 3_000 });
    });
    const shown = JSON.stringify({ keys, stepMs, factor });
    const failed = calls.filter(({ n, atMs, outcome, tookMs }) =>
      light.has(n) && atMs > RUSH_MS / 2 &&
      (outcome !== "answered" || tookMs > 750 + stepMs)
    );
    assert.deepEqual(failed, [], shown);
    const { answered = 0, busy = 0 } = tally(
      calls
        .filter(({ atMs, tookMs }) =>
          atMs + tookMs > RUSH_MS / 2 && atMs + tookMs <= RUSH_MS
        )
        .map(({ outcome }) => outcome),
    );
    const share = answered * stepMs / (RUSH_MS / 2);
    assert(busy > 0 && share >= 0.9, `${shown}: ${share}, ${busy} refusals`);
  },
  { count: 8 },
);

Deno.test("an import through many keys doesn't push out the callers of popular ones", async () => {
  const cluster = new DurableCluster({ commitMs: 3 });
  const { front } = await cluster.startShop(20), imported = new Set<string>();
  const ask = (key: string, timeoutMs: number) =>
    front.actor("shop", key).ask({ type: "cpu", n: 0 }, { timeoutMs });
  const endMs = cluster.now() + RUSH_MS;
  const workers = Array.from({ length: 8 }, async (_, worker) => {
    for (let n = 0; n < 1_000 && cluster.now() < endMs; n++) {
      imported.add(await outcomeOf(ask(`${worker} ${n}`, 30_000)));
    }
  });
  const calls = await cluster.rush(
    35,
    RUSH_MS,
    (n) => ask(`popular ${n % 12}`, 3_000),
  );
  await cluster.sim.settle(Promise.all(workers));
  assert.deepEqual(calls.filter(({ outcome }) => outcome !== "answered"), []);
  assert.deepEqual([...imported], ["answered"]);
});
