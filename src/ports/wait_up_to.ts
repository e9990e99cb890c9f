/**
 * A wait with a time limit that also ends on a simulated clock that nobody advances.
 *
 * @module
 */
import { killSignalOf } from "./killable.ts";
import type { Clock } from "./world.ts";

/** Taken at once, since a test may replace them with timers that stand still too. */
const { setInterval, clearInterval } = globalThis;

/** Real time between two looks at the clock, in ms. */
const LOOK_MS = 4;

/**
 * Waits for `work`, at most `limitMs` of `clock`. Resolves to whether it has finished, and rejects if it fails in time.
 *
 * Also gives up once `clock` has stood still for `standstillMs` of real time, which a real clock never does. Raise that
 * for work that may need real I/O in a simulation. It gives up at once if the simulated host is killed.
 */
export async function waitUpTo(
  work: Promise<unknown>,
  limitMs: number,
  clock: Clock,
  standstillMs: number = 20,
): Promise<boolean> {
  const late = Promise.withResolvers<false>();
  const giveUp = (): void => late.resolve(false);
  const timer = clock.setTimeout(giveUp, limitMs);
  const killed = killSignalOf(clock);
  if (killed?.aborted) giveUp();
  killed?.addEventListener("abort", giveUp);
  let seenMs = clock.nowMs(), stillMs = 0;
  // A test may have replaced the timers of a real clock, and not its time.
  const isSimulated = (clock.plain ?? clock).watchJumps !== undefined;
  const endMs = isSimulated ? Infinity : seenMs + limitMs;
  // Counts looks instead of measuring time, so that a blocked program doesn't seem to have left the clock alone.
  const looks = setInterval(() => {
    const nowMs = clock.nowMs();
    stillMs = nowMs !== seenMs || clock.isAdvancing?.() ? 0 : stillMs + LOOK_MS;
    // The previous look decides, so that overdue timers of a blocked program fire first.
    const isOverdue = seenMs > endMs;
    seenMs = nowMs;
    if (isOverdue || stillMs > 0 && stillMs >= standstillMs) giveUp();
  }, LOOK_MS);
  try {
    return await Promise.race([work.then(() => true), late.promise]);
  } finally {
    clock.clearTimeout(timer);
    clearInterval(looks);
    killed?.removeEventListener("abort", giveUp);
  }
}
