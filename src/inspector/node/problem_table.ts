/**
 * Reads a node's problems for its viewers.
 *
 * @module
 */
import { type CurrentProblem, groupsOf } from "../../problems/table.ts";
import type { Clock } from "../../ports/world.ts";
import type { ProblemTable } from "../watch/problems.ts";

/** Most rows of a node. Each viewer asks for them every few seconds. */
const rowsMax = 100;

/** Least time between two searches of the store for parked actors, in ms. */
const refreshMs = 30_000;

export interface ProblemSource {
  refresh(): Promise<void>;
  readonly detectors: { list(): readonly CurrentProblem[] };
}

export function problemReader(
  source: ProblemSource,
  clock: Clock,
): () => Promise<ProblemTable> {
  let dueAtMs = -Infinity;
  return async () => {
    if (clock.nowMs() >= dueAtMs) {
      dueAtMs = clock.nowMs() + refreshMs;
      await source.refresh();
    }
    return tableOf(source.detectors.list(), clock.wallMs());
  };
}

/** Lists the first row of each lane before the second of any, so that noise of one kind hides no other. */
function tableOf(all: readonly CurrentProblem[], wallMs: number): ProblemTable {
  const ranked = groupsOf(all)
    .flatMap((alike, lane) =>
      alike.map((problem, rank) => ({ problem, lane, rank }))
    )
    .sort((a, b) => a.rank - b.rank);
  const rows = ranked.slice(0, rowsMax).map(({ problem, lane }) => {
    const { kind, severity, subject, text, count, stack, about } = problem;
    const ageMs = Math.round(wallMs - problem.sinceMs);
    const row = { kind, severity, subject, text, ageMs, count, lane, stack };
    return about ? { ...row, about } : row;
  });
  return { rows, unlisted: all.length - rows.length };
}
