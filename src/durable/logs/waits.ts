/**
 * Waits that end when a signal aborts.
 *
 * @module
 */
import type { Clock } from "../../ports/world.ts";

export type Timers = Pick<Clock, "setTimeout" | "clearTimeout">;

/** Settles like `work`, but rejects as soon as the signal aborts. */
export function untilAborted<Result>(
  work: PromiseLike<Result>,
  signal: AbortSignal,
): Promise<Result> {
  return new Promise((resolve, reject) => {
    const abort = (): void => reject(signal.reason);
    if (signal.aborted) abort();
    signal.addEventListener("abort", abort);
    void Promise.resolve(work).then(resolve, reject).then(() =>
      signal.removeEventListener("abort", abort)
    );
  });
}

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
