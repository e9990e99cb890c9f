import assert from "node:assert/strict";
import { outcomeOf, startCluster, tally } from "./cluster.ts";

Deno.test("a slow moment starts no flood for a pool of workers over many durable keys", async () => {
  const cluster = await startCluster({ isLocal: true });
  const { sim, host, chance, sleep } = cluster, outcomes: string[] = [];
  await cluster.run("durable", cluster.shop((n) => n === 60 ? 4_000 : 100), []);
  let next = 0;
  const worker = async (_: unknown, at: number) => {
    // The line grows while the workers begin.
    await sleep(50 * at);
    while (next < 300) {
      const shop = host.actor("shop", `${Math.floor(chance() * 60)}`);
      outcomes.push(await outcomeOf(shop.ask({ type: "cpu", n: next++ })));
    }
  };
  await sim.settle(Promise.all(Array.from({ length: 40 }, worker)));
  assert(tally(outcomes).answered! >= 260, JSON.stringify(tally(outcomes)));
});
