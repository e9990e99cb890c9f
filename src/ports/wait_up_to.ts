/**
 * A wait with a time limit that also ends on a simulated clock that nobody advances.
 *
 * @module
 */
import { realMs } from "./clock.ts";
import { killSignalOf } from "./killable.ts";
import type { Clock } from "./world.ts";

/** Taken at once, since a test may replace them with timers that stand still too. */
const { setInterval, clearInterval } = globalThis;

/** Whether a test may have replaced them even earlier, as a setup file does. */
const mayBeFake = realMs() === undefined || "clock" in setInterval;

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
  const stopLooking = lookRepeatedly(() => {
    const nowMs = clock.nowMs();
    stillMs = nowMs !== seenMs || clock.isAdvancing?.() ? 0 : stillMs + LOOK_MS;
    // The previous look decides, so that overdue timers of a blocked program fire first.
    const isOverdue = seenMs > endMs;
    seenMs = nowMs;
    if (isOverdue || stillMs > 0 && stillMs >= standstillMs) giveUp();
  });
  try {
    return await Promise.race([work.then(() => true), late.promise]);
  } finally {
    clock.clearTimeout(timer);
    stopLooking();
    killed?.removeEventListener("abort", giveUp);
  }
}

/** Calls `look` every `LOOK_MS` of real time. Returns a function that ends this. */
function lookRepeatedly(look: () => void): () => void {
  if (!mayBeFake || !globalThis.SharedArrayBuffer) {
    const timer = setInterval(look, LOOK_MS);
    return () => clearInterval(timer);
  }
  // No library fakes this wait. Unlike a timer, it doesn't keep the process alive, so an open port does that.
  const cell = new Int32Array(new SharedArrayBuffer(4));
  const { port1, port2 } = new MessageChannel();
  port1.onmessage = () => {};
  void (async () => {
    while (await Atomics.waitAsync(cell, 0, 0, LOOK_MS).value === "timed-out") {
      look();
    }
  })();
  return () => {
    Atomics.store(cell, 0, 1);
    Atomics.notify(cell, 0);
    port1.close();
    port2.close();
  };
}
