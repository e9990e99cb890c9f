/**
 * How a retry changes the journal of a function that has failed.
 *
 * @module
 */
import type { Repeat, StepsRetry } from "../../statecharts/failures.ts";
import { type Closing, type Entry, noted, type StepRecord } from "./record.ts";

/**
 * Returns the entries with which a run begins after a failure. Every run gets the same `StepsRetry` until the function fails
 * again, so each part of it is applied only once. Otherwise each crash would grant new attempts.
 */
export function entriesOfRetry(
  record: StepRecord,
  { length, isAutomatic, repeats }: StepsRetry,
): readonly Entry[] {
  // A function that was requeued has only pauses.
  const closing = record.length === length
    ? record.closing ?? { open: [] }
    : undefined;
  return [
    ...closing ? entriesOfOpen(record, closing, isAutomatic) : [],
    ...repeats.filter(({ id }) => !record.retries.has(id))
      .flatMap((repeat) => entriesOfNamed(record, repeat)),
  ];
}

/** Lets the steps run again whose failures aren't final. */
function entriesOfOpen(
  record: StepRecord,
  { first, open }: Closing,
  isAutomatic: boolean,
): readonly Entry[] {
  const entries: Entry[] = first === undefined ? [] : [noted({ step: first })];
  if (!isAutomatic) {
    const names = [...open, ...record.pauses.keys()];
    return [...entries, ...names.map((name): Entry => [name, "forgotten"])];
  }
  for (const name of open) {
    // The step goes on counting its attempts.
    const { failures = 1, reason } = record.failureOf(name)!.about ?? {};
    entries.push([name, "paused", [failures, 0], { failures, reason }]);
  }
  return entries;
}

/** Applies what an operator has named. */
function entriesOfNamed(
  record: StepRecord,
  { id, steps, accepted = [] }: Repeat,
): readonly Entry[] {
  const entries = accepted.map((name) =>
    noted({ retried: id, accepted: name })
  );
  for (const step of steps) {
    entries.push(noted({ retried: id, step }));
    if (record.failureOf(step)) entries.push([step, "forgotten"]);
  }
  return entries;
}
