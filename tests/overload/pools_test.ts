import assert from "node:assert/strict";
import { outcomeOf, paced, startCluster, tally } from "./cluster.ts";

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

const pools = [["work", true, 45], ["cpu", false, 20]] as const;
for (const [type, isLocal, size] of pools) {
  Deno.test(`a pool of workers gets no busy once its actor is quick again: ${type}`, async () => {
    const cluster = await startCluster({ isLocal });
    const { sim, sleep, now } = cluster, outcomes: string[] = [];
    let startMs = Infinity;
    const isBetween = (fromMs: number, toMs: number) =>
      now() >= startMs + fromMs && now() < startMs + toMs;
    const stepMs = () => isBetween(4_000, 16_000) ? 600 : 100;
    const [shop] = await cluster.run("named", cluster.shop(stepMs));
    startMs = now();
    const worker = async (_: unknown, n: number) => {
      await sleep(2_000 * n / size);
      while (isBetween(0, 28_000)) {
        const isCounted = isBetween(24_000, Infinity);
        const outcome = await outcomeOf(shop.ask({ type, n }));
        if (isCounted) outcomes.push(outcome);
      }
    };
    await sim.settle(Promise.all(Array.from({ length: size }, worker)));
    assert.deepEqual(new Set(outcomes), new Set(["answered"]));
  });
}

for (const [burst, gapMs] of [[400, 50], [60, 80]] as const) {
  Deno.test(`an ask each ${gapMs} ms after a burst of ${burst} still keeps the line short`, async () => {
    const cluster = await startCluster({ isLocal: true });
    const [shop] = await cluster.run("named", cluster.shop(100));
    const waitsMs: number[] = [];
    const ask = (n: number) =>
      shop.ask({ type: "work", n }, { timeoutMs: 2_000 });
    for (let n = 0; n < burst; n++) void outcomeOf(ask(n));
    await paced(cluster, 120, gapMs, async (n) => {
      const sinceMs = cluster.now();
      await ask(n);
      if (n >= 60) waitsMs.push(cluster.now() - sinceMs);
    });
    assert(waitsMs.length > 20 && Math.max(...waitsMs) < 800, `${waitsMs}`);
  });
}

const tightPools = [
  ["work", 18, 0, 0],
  ["cpu", 21, 500, 0],
  // This one is so tight that it still gets single refusals, but no flood.
  ["cpu", 19, 0, 8],
] as const;
for (const [type, size, pauseMs, failedMax] of tightPools) {
  Deno.test(`a pool that just fits recovers from a slow moment: ${size} workers, ${type}`, async () => {
    const cluster = await startCluster({ isLocal: type === "work" });
    const { sim, sleep, now } = cluster, outcomes: string[] = [];
    let startMs = Infinity;
    const isBetween = (fromMs: number, toMs: number) =>
      now() >= startMs + fromMs && now() < startMs + toMs;
    const stepMs = () => isBetween(4_000, 6_000) ? 200 : 100;
    const [shop] = await cluster.run("named", cluster.shop(stepMs));
    startMs = now();
    const worker = async (_: unknown, n: number) => {
      await sleep(50 * n);
      while (isBetween(0, 40_000)) {
        const isCounted = isBetween(36_000, Infinity);
        const ask = shop.ask({ type, n }, { timeoutMs: 2_000 });
        const outcome = await outcomeOf(ask);
        if (isCounted) outcomes.push(outcome);
        if (pauseMs > 0) await sleep(pauseMs);
      }
    };
    await sim.settle(Promise.all(Array.from({ length: size }, worker)));
    const failed = outcomes.filter((each) => each !== "answered").length;
    assert(failed <= failedMax, JSON.stringify(tally(outcomes)));
  });
}

Deno.test("a pool that starts while some steps are slow gets no busy once they are even", async () => {
  const cluster = await startCluster({ isLocal: true });
  const { sim, sleep, now, chance } = cluster, outcomes: string[] = [];
  let startMs = Infinity;
  const stepMs = () =>
    now() >= startMs + 6_000 ? 100 : chance() < 0.25 ? 800 : 30;
  const [shop] = await cluster.run("named", cluster.shop(stepMs));
  for (let n = 0; n < 30; n++) await sim.settle(shop.ask({ type: "work", n }));
  startMs = now();
  const worker = async (_: unknown, n: number) => {
    await sleep(1_000 * n / 24);
    while (now() < startMs + 24_000) {
      const isCounted = now() > startMs + 18_000;
      const ask = shop.ask({ type: "work", n }, { timeoutMs: 3_000 });
      const outcome = await outcomeOf(ask);
      if (isCounted) outcomes.push(outcome);
      if (outcome !== "answered") await sleep(200);
    }
  };
  await sim.settle(Promise.all(Array.from({ length: 24 }, worker)));
  assert.deepEqual(new Set(outcomes), new Set(["answered"]));
});
