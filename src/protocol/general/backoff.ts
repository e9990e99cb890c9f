/**
 * Pauses between retries.
 *
 * Full jitter keeps nodes that were refused together from retrying together (Brooker, "Exponential Backoff And
 * Jitter").
 *
 * @module
 */

/** Shortest pause, in ms; prevents a busy loop. */
export const backoffMsMin = 250;

/** Longest pause, in ms. */
export const backoffMsMax = 30_000;

/** Doublings that reach the longest pause. */
const doublingsMax = 8;

/** Pause in ms after `attempt` consecutive refusals (0 for the first). `random` is in `[0, 1)`. */
export function backoffMs(attempt: number, random: number): number {
  const doublings = Math.min(attempt, doublingsMax);
  const ceilingMs = Math.min(backoffMsMax, 2 * backoffMsMin * 2 ** doublings);
  return Math.max(backoffMsMin, Math.round(random * ceilingMs));
}
