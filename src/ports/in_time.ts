/**
 * Limits for the wait for a promise: a time, or a signal.
 *
 * @module
 */
import type { Clock } from "./world.ts";

export type Timers = Pick<Clock, "setTimeout" | "clearTimeout">;

/** Settles like `work`, unless that takes longer than `ms`. It then has the result of `late`, which may throw. */
export async function inTime<Value, Late = undefined>(
  clock: Timers,
  ms: number,
  work: Value | PromiseLike<Value>,
  late?: () => Late,
): Promise<Value | Late> {
  const due = Promise.withResolvers<void>();
  const timer = clock.setTimeout(due.resolve, ms);
  try {
    return await Promise.race([work, due.promise.then(late) as Promise<Late>]);
  } finally {
    clock.clearTimeout(timer);
  }
}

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

/** Waits for `ms`, but rejects as soon as the signal aborts. */
export async function sleep(
  clock: Timers,
  ms: number,
  signal: AbortSignal,
): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>();
  const timer = clock.setTimeout(resolve, ms);
  await untilAborted(promise, signal).finally(() => clock.clearTimeout(timer));
}
