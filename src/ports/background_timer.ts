/**
 * A timer that keeps no program from ending, and that the fake timers of a test don't see.
 *
 * @module
 */
import type { Clock } from "./world.ts";

const { setTimeout, clearTimeout } = globalThis;

/** Returns a function that cancels it. It never fires on a clock whose timers lack `unref`, such as a browser's. */
export function backgroundTimer(
  clock: Clock,
  fire: () => void,
  delayMs: number,
): () => void {
  const timer = clock.isSystem
    ? setTimeout(fire, delayMs)
    : clock.setTimeout(fire, delayMs);
  const cancel = (): void =>
    clock.isSystem ? clearTimeout(timer) : clock.clearTimeout(timer);
  if (timer?.unref) timer.unref();
  else cancel();
  return cancel;
}
