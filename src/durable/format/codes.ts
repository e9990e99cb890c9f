/**
 * Names for the special values in stored states and rows. Releases have written them, so the values can't change.
 *
 * @module
 */
import type { Failures } from "../../statecharts/failures.ts";

/** The `dueAtMs` of a row whose actor needs a replica now: it has work or an outbox, or its holder's lease has ended. */
export const DUE_NOW = 0;

/** The sender of what is never delivered twice, and so gets no receipt: inbox events, hints and reads. */
export const NO_SENDER = "";

/** The `value` of a row without an actor: one was deleted or has turned a message down, or only listeners have come. */
export const DELETED = "", LISTENED = "listened";

/** The `value` of the unlisted row of a saved key that still has its first state. Its status is `deleted` too. */
export const UNCHANGED = "unchanged";

/** The `value` of a hosted function that has failed for good. Its stored machine stays in the state `running`. */
export const FAILED = "failed";

/** Whether an actor has failed too often, and waits for an operator. */
export function isParked(failures: Failures | undefined): boolean {
  return failures?.retryAtMs === null && !failures.isEnd;
}

/** Whether a hosted function has failed for good. Its row is `done`, in the state `FAILED`, until `retry()` reopens it. */
export function hasFailed(failures: Failures | undefined): boolean {
  return failures?.retryAtMs === null && failures.isEnd === true;
}

/** Whether `retry()` was called, and the actor has yet to act on that. */
export function isRetried(failures: Failures | undefined): boolean {
  return failures?.count === 0;
}

/** Records a call of `retry()`, with the steps that it repeats and the one that it accepts. */
export function retried(
  failures: Failures,
  wallMs: number,
  steps?: readonly string[],
  accept?: string,
): Failures {
  const named = steps && [...new Set([...failures.named ?? [], ...steps])];
  const accepted = accept !== undefined &&
    [...new Set([...failures.accepted ?? [], accept])];
  return {
    ...failures,
    count: 0,
    retryAtMs: wallMs,
    ...(named && { named }),
    ...(accepted && { accepted }),
  };
}

/** A stamp identifies one append, so that its writer recognises it if the store's answer is lost. */
export function stampOf(lease: string, number: number): string {
  return `${lease} ${number}`;
}

/** The lease that wrote a stamp; empty if no replica has stamped the row. */
export function leaseIn(stamp: string): string {
  return stamp.split(" ", 1)[0]!;
}

/** Default time limit of a call, in ms. It covers the time in which a vanished node is noticed. */
export const ASK_MS = 10_000;

/** A timer that is so late was missed in an outage, in ms. */
export const MISSED_MS = 1_000;
