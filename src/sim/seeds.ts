/**
 * Runs a scenario with many seeds, and reports the one that failed.
 *
 * @module
 */

/**
 * Calls `run` for each seed, one after the other. If `seeds` is a number `n`, the seeds are 1 to `n`.
 *
 * @param replay A function that gets the failed seed, and returns text for the error message, such as a command that
 * repeats the run.
 * @throws {Error} At the first failure, with the seed in the message and the failure as `cause`.
 *
 * @example
 * ```ts
 * import { forEachSeed, simulation } from "rookery/sim";
 *
 * await forEachSeed(20, (seed) => {
 *   const { clock, network } = simulation({ seed, conditions: { lossRate: 0.2 } });
 *   network.host("10.0.0.1");
 *   clock.advance(1_000);
 * });
 * ```
 */
export async function forEachSeed(
  seeds: number | Iterable<number>,
  run: (seed: number) => void | Promise<void>,
  replay: (seed: number) => string = (seed) => `forEachSeed([${seed}], …)`,
): Promise<void> {
  const all = typeof seeds === "number"
    ? Array.from({ length: seeds }, (_, index) => index + 1)
    : seeds;
  for (const seed of all) {
    try {
      await run(seed);
    } catch (cause) {
      const why = cause instanceof Error ? cause.message : String(cause);
      throw new Error(
        `Failed with seed ${seed}: ${why}\nReplay: ${replay(seed)}`,
        { cause },
      );
    }
  }
}
