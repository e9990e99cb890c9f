/**
 * Limits the time that the page spends on updates, so that it responds to the user however busy the watched system is.
 *
 * @module
 */
import { batch } from "@preact/signals";

/** After an update, the page pauses for this many times as long as the update took. */
const pauseFactor = 6;

/** Longest pause, in ms. */
const pauseMsMax = 1_000;

/** After this many delayed updates in a row, the page stops its CSS transitions. */
const delayedMax = 10;

const waiting = new Set<() => void>();
let pauseUntilMs = 0;
let painting = 0;
let delayed = 0;

/** Queues an update to run after the current pause. Queuing the same function again has no effect. */
export function scheduleUpdate(update: () => void): void {
  if (waiting.size === 0) setTimeout(runUpdates);
  waiting.add(update);
}

function runUpdates(wasDelayed = false): void {
  const beganMs = performance.now();
  if (beganMs < pauseUntilMs) {
    setTimeout(runUpdates, pauseUntilMs - beganMs, true);
    return;
  }
  delayed = wasDelayed ? delayed + 1 : 0;
  document.body.classList.toggle("overloaded", delayed >= delayedMax);
  const updates = [...waiting];
  waiting.clear();
  batch(() => updates.forEach((update) => update()));
  // Preact renders in an earlier microtask.
  queueMicrotask(() => extendPause(beganMs));
  // Layout and paint follow this callback, and cost more than the script. A hidden page has neither.
  cancelAnimationFrame(painting);
  painting = requestAnimationFrame(() =>
    setTimeout(extendPause, 0, performance.now())
  );
}

/** Accounts for work that began at this time and has just ended. */
function extendPause(beganMs: number): void {
  const nowMs = performance.now();
  const leftMs = Math.max(0, pauseUntilMs - nowMs);
  const pauseMs = leftMs + (nowMs - beganMs) * pauseFactor;
  pauseUntilMs = nowMs + Math.min(pauseMs, pauseMsMax);
}
