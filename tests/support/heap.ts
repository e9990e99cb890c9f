/**
 * Measures the memory that this process really needs.
 *
 * @module
 */
import process from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";

setFlagsFromString("--expose-gc");
// Bun has none, but loads the files that import this one.
const collect: () => void = runInNewContext("globalThis.gc");

/** The heap and its buffers after a full collection, in MB. */
export async function liveMb(): Promise<number> {
  for (let round = 0; round < 2; round++) {
    // A weak reference keeps its target until the end of the task.
    await sleep(0);
    collect();
  }
  const { heapUsed, external } = process.memoryUsage();
  return (heapUsed + external) / 1e6;
}
