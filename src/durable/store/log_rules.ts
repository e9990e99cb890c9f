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
  PAGE_CHARS,
  type PipeBatch,
  type PipeResult,
  STEPS_PREFIX,
} from "../format/logs.ts";
import { DataRefused } from "./append_rows.ts";
import { GROUP_CHARS } from "./grouped_reads.ts";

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
  head(name: string): LogHead | undefined;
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
  const { first, last, start } = tables.head(name) ?? emptyHead(after);
  const end = Math.min(last, before - 1);
  const from = Math.max(first, after + 1, end - tail + 1);
  const to = Math.min(end, from + limit - 1), bodies: string[] = [];
  let chars = 0;
  for (const body of tables.bodies(name, from, to)) {
    bodies.push(body);
    if ((chars += body.length) >= PAGE_CHARS) break;
  }
  return { first, last, start, from, bodies };
}

/** The caller has checked the holder. */
export function writeBatch(tables: LogTables, batch: PipeBatch): PipeResult {
  const { name, lease, generation, offset, after = 0, continues } = batch;
  const known = tables.head(name);
  let head = known ?? emptyHead(tables.floor());
  if (head.lease !== lease || head.generation !== generation) {
    // Numbers only grow, and while its actor exists, only a log of steps loses its head.
    if (offset > 0 && (known ? known.last < after : !continues)) return "gap";
    const isLate = head.lease === lease && head.generation > generation;
    if (isLate || offset > 0 || continues && !known) return "outdated";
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

/** @throws {DataRefused} If a pipe has written to one of the logs. */
export function checkChanges(tables: LogTables, { writes }: LogChanges): void {
  const piped = writes.find(({ name }) => tables.head(name)?.lease);
  if (piped) throw new DataRefused(mixedLogMessage(piped.name));
}

export function applyChanges(tables: LogTables, changes: LogChanges): void {
  for (const write of changes.writes) {
    add(tables, tables.head(write.name) ?? emptyHead(tables.floor()), write);
  }
  if (!changes.steps) return;
  const missing = new Set(changes.steps);
  for (const name of tables.stepLogs()) {
    if (!missing.delete(name)) tables.remove(name);
  }
  for (const name of missing) tables.write(name, emptyHead(0), []);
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
