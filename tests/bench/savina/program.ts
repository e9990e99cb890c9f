/**
 * Takes a system, a benchmark and sizes. Runs the benchmark once for each size, and prints the CPU time of each run in ms.
 *
 * @module
 */
import process from "node:process";
import { benchmarks } from "./benchmarks.ts";
import { systems } from "./systems.ts";

const [systemName = "", name = "", ...sizes] = Deno.args;

for (const size of sizes) {
  const system = await systems[systemName]!();
  const run = benchmarks[name]!.setUp(system, Number(size));
  const before = process.cpuUsage();
  await run();
  const used = process.cpuUsage(before);
  console.log(String((used.user + used.system) / 1_000));
  await system.stop();
}
