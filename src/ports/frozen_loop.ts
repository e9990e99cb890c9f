/**
 * Notices when a loop of asks keeps the event loop from running. An actor answers its own node in a microtask, so such a
 * loop gives timers and sockets no turn, and only the asks themselves can look at the time.
 *
 * The state belongs to the process, since all its nodes share one event loop.
 *
 * @module
 */
import { realMs } from "./clock.ts";

/** How long asks may block the event loop before they are reported, in ms. */
const frozenMs = 5_000;

/** Reading the time for each ask would make asks measurably slower. */
const asksPerLook = 16;

/** The most that the time between two looks counts, in ms. More points to a computation or a debugger, not to asks. */
const gapMsMax = 1_000;

/** Delay of the timer that shows whether the event loop runs, in ms. */
const probeMs = 250;

/** Aborts if timers run. Unlike `setTimeout`, it keeps no program alive, and tests don't count it among their timers. */
let probe: AbortSignal | undefined;

let asks = 0, lookedAtMs = 0;

/** For how long `probe` has been overdue, in ms. */
let blockedMs = 0;

/** Whether asks have blocked the event loop for five seconds, and it hasn't run since. */
export function isFrozen(): boolean {
  return blockedMs >= frozenMs && !probe?.aborted;
}

/** Counts an ask that has ended. Returns true once for each freeze, as soon as {@linkcode isFrozen} holds. */
export function countAsk(): boolean {
  if (++asks < asksPerLook) return false;
  asks = 0;
  const nowMs = realMs();
  if (nowMs === undefined || isFrozen()) return false;
  if (!probe || probe.aborted) {
    probe = AbortSignal.timeout(probeMs);
    blockedMs = -probeMs;
  } else blockedMs += Math.min(nowMs - lookedAtMs, gapMsMax);
  lookedAtMs = nowMs;
  return isFrozen();
}
