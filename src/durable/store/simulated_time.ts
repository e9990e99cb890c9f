/**
 * Tells whether a simulated clock can measure how long the calls of a store take.
 *
 * @module
 */
import type { DurableStore } from "../../ports/store.ts";

/**
 * The key of a property by which a wrapper around a store in memory declares that its calls wait only for the simulated
 * clock, and never for real I/O. It is not part of the public API.
 */
export const ON_SIMULATED_TIME: unique symbol = Symbol("onSimulatedTime");

/** Whether a store has that property, or has `watchWriters`, which among Rookery's stores only `MemoryStore` has. */
export function runsOnSimulatedTime(store: DurableStore): boolean {
  const marked = store as { [ON_SIMULATED_TIME]?: boolean };
  return marked[ON_SIMULATED_TIME] === true || Boolean(store.watchWriters);
}
