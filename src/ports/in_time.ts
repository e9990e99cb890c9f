/**
 * A time limit for a promise.
 *
 * @module
 */
import type { Clock } from "./world.ts";

/** Settles like `work`, unless that takes longer than `ms`. It then has the result of `late`, which may throw. */
export async function inTime<Value, Late = undefined>(
  clock: Pick<Clock, "setTimeout" | "clearTimeout">,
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
