/**
 * When to continue an actor whose timer or invoked work fails.
 *
 * @module
 */
import { reasonOf } from "../../protocol/reason.ts";

/** Failed attempts to continue an actor, after which it is parked. */
const ATTEMPTS_MAX = 10;

/** Time before the second attempt, in ms. It doubles each time, up to the maximum. */
const RETRY_MS = 1_000, RETRY_MS_MAX = 300_000;

/** Stands for the time of an attempt that is under way. */
export const TRYING = 0;

/** Attempts to continue an actor whose timer or invoked work fails. */
export interface Failures {
  readonly count: number;
  readonly reason: string;
  /** When to try again; null if the actor is parked. */
  readonly retryAtMs: number | null;
}

/** Counts a failure, and plans the next attempt. */
export function afterFailure(
  before: Failures | undefined,
  error: unknown,
  wallMs: number,
): Failures {
  const count = (before?.count ?? 0) + 1;
  const delayMs = Math.min(RETRY_MS * 2 ** (count - 1), RETRY_MS_MAX);
  const retryAtMs = count < ATTEMPTS_MAX ? wallMs + delayMs : null;
  return { count, reason: reasonOf(error), retryAtMs };
}

/** Whether failed work must not start yet. */
export function isBackingOff(
  failures: Failures | undefined,
  clock: { wallMs(): number },
): boolean {
  return failures !== undefined && nextAttemptMs(failures) > clock.wallMs();
}

/** The time of the next attempt; `Infinity` for a parked actor. */
export function nextAttemptMs(failures: Failures | undefined): number {
  return failures ? failures.retryAtMs ?? Infinity : TRYING;
}
