/**
 * Pauses between retries.
 *
 * Full jitter keeps nodes that were refused together from retrying together (Brooker, "Exponential Backoff And
 * Jitter").
 *
 * @module
 */
import { nextRandom } from "../ambient.ts";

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

/** What a machine keeps in its context between attempts. */
export interface Retries {
  /** Refusals in a row. */
  readonly attempt: number;
  /** Pause until the next attempt, in ms. */
  readonly retryInMs: number;
  /** For the next pause, in `[0, 1)`. */
  readonly random: number;
}

export function noRetries(random: number): Retries {
  return { attempt: 0, retryInMs: 0, random };
}

/** Counts a refusal. The pause doubles at most `doublings` times. */
export function afterRefusal(
  { attempt, random }: Retries,
  doublings: number = doublingsMax,
): Retries {
  const retryInMs = backoffMs(Math.min(attempt, doublings), random);
  return { attempt: attempt + 1, retryInMs, random: nextRandom(random) };
}
