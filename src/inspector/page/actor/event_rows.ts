/**
 * The rows of the event list: the events of an actor, and its restarts between them.
 *
 * @module
 */
import type { CrashReport, StateValue, Step } from "../../watch/frame.ts";
import type { ActorHistory, Restart } from "../timeline/actor_history.ts";
import { movesOf } from "./changes.ts";

/** Events after the shown moment that are listed too, so that the next one is a click away. */
const laterMax = 3;

export interface EventRow {
  readonly key: string;
  readonly atMs: number;
  /** Whether it happened after the shown moment. */
  readonly isLater: boolean;
  /** Missing for restarts, and for crashes that nobody watched. */
  readonly step?: Step;
  /** The states before the event, if known. */
  readonly before?: StateValue | undefined;
  readonly crash?: CrashReport | undefined;
  readonly restart?: Restart;
  /** The number of events that it stands for, if they tick. It is the latest of them. */
  readonly count?: number;
}

/** Whether a machine took no transition for the event. */
export function isIgnored({ step, before, crash }: EventRow): boolean {
  if (crash || step?.value === undefined || step.fired) return false;
  // Earlier recordings of programs that only report their snapshots have no transitions at all.
  return !step.changes && movesOf(before, step.value).length === 0;
}

/** The latest `max` rows until this time and a few after it, newest first. */
export function eventRows(
  { rows: states, steps, crashes, restarts }: Omit<ActorHistory, "path">,
  untilMs: number,
  max: number,
): readonly EventRow[] {
  const stepRows = around(steps, untilMs, max).map(([step, index]) => {
    const last = steps[index - 1];
    // A restarted actor has another id, and starts with other states.
    const before = last?.to === step.to
      ? last
      : states.findLast((state) =>
        state.row.id === step.to && state.atMs < step.atMs
      )?.row;
    return {
      key: `${step.number}@${step.atMs}`,
      atMs: step.atMs,
      step,
      before: before?.value,
      crash: step.crash === undefined
        ? undefined
        : crashes.find(({ sequence }) => sequence === step.crash),
    };
  });
  const seen = new Set(steps.map(({ crash }) => crash));
  const unseen = crashes.filter(({ sequence }) => !seen.has(sequence));
  const rows = [
    ...stepRows,
    ...unseen.map((crash) => ({ ...entryOf(crash), crash })),
    ...restarts.map((restart) => ({ ...entryOf(restart), restart })),
  ].sort((a, b) => a.atMs - b.atMs);
  return around(rows, untilMs, max)
    .map(([row]) => ({ ...row, isLater: row.atMs > untilMs })).reverse();
}

function entryOf(
  { sequence, atMs }: { readonly sequence: number; readonly atMs: number },
) {
  return { key: `lifecycle ${sequence}@${atMs}`, atMs };
}

/** The last `max` entries until this time and a few after it, each with its index. */
function around<T extends { readonly atMs: number }>(
  all: readonly T[],
  untilMs: number,
  max: number,
): readonly (readonly [T, number])[] {
  const end = all.findLastIndex(({ atMs }) => atMs <= untilMs) + 1;
  const start = Math.max(0, end - max);
  return all.slice(start, end + laterMax).map((one, at) => [one, start + at]);
}
