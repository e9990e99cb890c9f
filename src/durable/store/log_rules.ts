/**
 * How logs are read and written, for the stores that have their tables at hand: memory and SQLite. PostgreSQL follows the
 * same rules in `postgres_logs.ts`.
 *
 * @module
 */
import {
  charsOf,
  type LogBounds,
  type LogChanges,
  type LogPage,
  type LogQuery,
  type LogWrite,
  mixedLogMessage,
  NO_PIPE,
  PAGE_CHARS,
  type PipeBatch,
  type PipeResult,
  type RunChange,
  type RunRecord,
  STEPS_PREFIX,
} from "../format/logs.ts";
import { DataRefused } from "./append_rows.ts";
import { GROUP_CHARS } from "./grouped_reads.ts";

export const MIXED_LOG = "mixed_log";

/** An append would add to a piped log, or empty one that has appended entries. No repair of the store helps. */
export class MixedLog extends DataRefused {
  readonly code: string = MIXED_LOG;
}

/** The row of a log. It outlasts the entries and the actor, so that no number is used again. */
export interface LogHead extends LogBounds {
  /** Those of the latest pipe; null and 0 without one. */
  readonly lease: string | null;
  readonly generation: number;
}

/** The logs of one actor. */
export interface LogTables {
  /** The highest number in the logs of all actors that the store has forgotten. */
  floor(): number;
  /** That of the actor. */
  seq(): number;
  head(name: string): LogHead | undefined;
  run(name: string): RunRecord | undefined;
  writeRun(name: string, run: RunRecord): void;
  /** The names of those that start with `STEPS_PREFIX`. */
  stepLogs(): readonly string[];
  /** Writes the head, adds `bodies` as its last entries, and removes those before its first. */
  write(name: string, head: LogHead, bodies: readonly string[]): void;
  remove(name: string): void;
  bodies(name: string, from: number, to: number): Iterable<string>;
}

/** The head of an empty log whose next entry follows `last`. */
export function emptyHead(last: number): LogHead {
  return { first: last + 1, last, start: 0, lease: null, generation: 0 };
}

export function readPages(
  tablesOf: (id: string) => LogTables,
  queries: readonly LogQuery[],
): readonly LogPage[] {
  const pages: LogPage[] = [];
  let chars = 0;
  for (const query of queries) {
    pages.push(readPage(tablesOf(query.id), query));
    if ((chars += charsOf(pages.at(-1)!.bodies)) >= GROUP_CHARS) break;
  }
  return pages;
}

function readPage(tables: LogTables, query: LogQuery): LogPage {
  const { name, after, before, tail, limit } = query;
  // Without a head, the actor may have been forgotten, and with it all entries that the reader has.
  const head = tables.head(name) ?? emptyHead(after);
  const { first, last, start } = head;
  const end = Math.min(last, before - 1);
  const from = Math.max(first, after + 1, end - tail + 1);
  const to = Math.min(end, from + limit - 1), bodies: string[] = [];
  let chars = 0;
  for (const body of tables.bodies(name, from, to)) {
    bodies.push(body);
    if ((chars += body.length) >= PAGE_CHARS) break;
  }
  const page = { first, last, start, from, bodies };
  if (!query.withRun) return page;
  const run = tables.run(name);
  if (!run) return { ...page, run: null };
  const outcome = outcomeOf(run, head);
  return { ...page, run: { ...run, outcome, seq: tables.seq() } };
}

/** A replica from before `pipedBy` pipes to the log of a run that has ended, and leaves its record alone. */
function outcomeOf(
  { outcome }: RunRecord,
  { lease }: LogHead,
): RunRecord["outcome"] {
  return outcome === "done" && lease !== NO_PIPE ? "unrecorded" : outcome;
}

/** The caller has checked the holder. */
export function writeBatch(tables: LogTables, batch: PipeBatch): PipeResult {
  const { name, lease, generation, offset, after, continues } = batch;
  const known = tables.head(name);
  let head = known ?? emptyHead(tables.floor());
  if (head.lease !== lease || head.generation !== generation) {
    if (known && known.last < (after ?? 0)) return "gap";
    const refusal = runRefusal(tables.run(name), batch.run);
    if (refusal) return refusal;
    const isLate = head.lease === lease && head.generation > generation;
    if (isLate || continues && !known) return "outdated";
    // The batch may also be so late that its actor was deleted and created again. Nobody waits for the answer then.
    if (after !== undefined) return "gap";
    if (offset > 0) return "outdated";
    if (head.lease === null && head.first <= head.last) return "appended";
    const start = head.last + 1, first = continues ? head.first : start;
    head = { ...head, first, start, lease, generation };
  }
  const count = head.last - head.start + 1;
  if (count < offset) return "gap";
  const isRepeated = count > offset;
  const { first, last, start } = isRepeated ? head : add(tables, head, batch);
  return { first, last, start };
}

/** A run changes the head when it begins and when it ends, so only a batch that doesn't match the head needs this check. */
function runRefusal(
  latest: RunRecord | undefined,
  own: string | undefined,
): "outdated" | "replaced" | undefined {
  if (!latest) return undefined;
  const { id, outcome, prior } = latest;
  if (outcome === "unrecorded" || outcome === "deleted") return undefined;
  if (id === own) return outcome && "outdated";
  const hasEnded = prior && prior.id === own && prior.outcome !== "replaced";
  return hasEnded ? "outdated" : "replaced";
}

/** @throws {MixedLog} */
export function checkChanges(
  tables: LogTables,
  { writes, runs = [] }: LogChanges,
): void {
  const hasAppended = (head: LogHead | undefined): boolean =>
    head?.lease === null && head.first <= head.last;
  const mixed = writes.find(({ name }) => tables.head(name)?.lease) ??
    runs.find(({ name, begun }) => begun && hasAppended(tables.head(name)));
  if (mixed) throw new MixedLog(mixedLogMessage(mixed.name));
}

export function applyChanges(tables: LogTables, changes: LogChanges): void {
  for (const write of changes.writes) {
    add(tables, tables.head(write.name) ?? emptyHead(tables.floor()), write);
  }
  for (const change of changes.runs ?? []) changeRun(tables, change);
  if (!changes.steps) return;
  const missing = new Set(changes.steps);
  for (const name of tables.stepLogs()) {
    if (!missing.delete(name)) tables.remove(name);
  }
  for (const name of missing) tables.write(name, emptyHead(0), []);
}

function changeRun(tables: LogTables, { name, ended, begun }: RunChange): void {
  const unpiped = { lease: NO_PIPE, generation: 0 };
  let head = tables.head(name) ?? emptyHead(tables.floor());
  let run = tables.run(name);
  if (run && ended === "unrecorded") {
    if (run.outcome !== "deleted") run = { ...run, outcome: ended };
  } else if (run && ended && !run.outcome) {
    run = { ...run, outcome: ended };
    head = { ...head, ...unpiped };
  }
  if (begun) {
    const { start, last } = head;
    const outcome = run && outcomeOf(run, head) || "replaced";
    run = { ...begun, prior: run && { id: run.id, outcome, start, last } };
    head = { first: last + 1, last, start: last + 1, ...unpiped };
  }
  if (!run) return;
  tables.write(name, head, []);
  tables.writeRun(name, run);
}

export function isStepLog(name: string): boolean {
  return name.startsWith(STEPS_PREFIX);
}

function add(
  tables: LogTables,
  before: LogHead,
  { name, bodies, keep }: LogWrite,
): LogHead {
  const last = before.last + bodies.length;
  const first = Math.max(before.first, last - keep + 1);
  const head = { ...before, first, last };
  tables.write(name, head, bodies.slice(-keep));
  return head;
}
