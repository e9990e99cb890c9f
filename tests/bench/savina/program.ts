/**
 * Takes a system, a benchmark and sizes. After a warm-up, it runs the benchmark once for each size, and prints the CPU time
 * of each run in ms.
 *
 * @module
 */
import process from "node:process";
import { benchmarks } from "./benchmarks.ts";
import { systems } from "./systems.ts";

/** The warm-up ends after so many runs in a row that weren't 5 % faster than the best one before them. */
const settledRuns = 3;

/** Ends a warm-up that never settles. */
const warmUpRunsMax = 20;

const [systemName = "", name = "", ...sizes] = Deno.args;
const benchmark = benchmarks[name]!;

// V8 compiles for several runs, and for more of them on Rookery than on plain XState. Early ratios would measure that.
let bestMs = Infinity, settled = 0;
for (let run = 0; run < warmUpRunsMax && settled < settledRuns; run++) {
  const ms = await timeOf(benchmark.size);
  settled = ms < 0.95 * bestMs ? 0 : settled + 1;
  bestMs = Math.min(bestMs, ms);
}

for (const size of sizes) console.log(String(await timeOf(Number(size))));

async function timeOf(size: number): Promise<number> {
  const system = await systems[systemName]!();
  const run = benchmark.setUp(system, size);
  const before = process.cpuUsage();
  await run();
  const used = process.cpuUsage(before);
  await system.stop();
  return (used.user + used.system) / 1_000;
}
