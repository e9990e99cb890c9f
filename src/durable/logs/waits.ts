/**
 * Waits that end when a signal aborts.
 *
 * @module
 */
import type { Clock } from "../../ports/world.ts";
import { untilAborted } from "../../ports/in_time.ts";

export type Timers = Pick<Clock, "setTimeout" | "clearTimeout">;

/** Rejects as soon as the signal aborts. */
export async function sleep(
  clock: Timers,
  ms: number,
  signal: AbortSignal,
): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>();
  const timer = clock.setTimeout(resolve, ms);
  await untilAborted(promise, signal).finally(() => clock.clearTimeout(timer));
}
