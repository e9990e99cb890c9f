/**
 * Appends in the form in which stores write them.
 *
 * @module
 */
import type { Commit } from "../../ports/coordination.ts";
import type { Append } from "../../ports/store.ts";

/** The store has refused the data of an append, so nothing was written, and the same append would fail again. */
export class DataRefused extends Error {}

/** An append as plain data for a database. */
export interface AppendRow
  extends
    Partial<Omit<Commit, "keepsState">>,
    Pick<Append, "id" | "seq" | "status" | "value" | "writer"> {
  /** Null if it stays as it is. */
  readonly state: string | null;
  readonly due: number | null;
  readonly changed: number | null;
  /** Number of steps. */
  readonly count: number;
  readonly steps: string;
}

/** The leases that were taken through one store. */
type Leases = ReadonlySet<string>;

export function rowOf(append: Append, leases: Leases): AppendRow {
  const { id, seq, state, status, value, writer, steps } = append;
  const commit = commitOf(append, leases);
  const last = steps.findLast(({ isNote }) => !isNote);
  return {
    id,
    seq,
    state: commit?.keepsState ? null : state,
    status,
    value,
    writer,
    due: dueOf(append.dueAtMs),
    changed: last ? Math.floor(last.atMs) : null,
    count: steps.length,
    steps: JSON.stringify(
      steps.map(({ atMs, event, value }) => [Math.floor(atMs), event, value]),
    ),
    // Spreading `commit` takes several times as long.
    lease: commit?.lease,
    stamp: commit?.stamp,
    claims: commit?.claims,
    sent: commit?.sent,
    consumed: commit?.consumed,
    receipts: commit?.receipts,
    receiptsKept: commit?.receiptsKept,
    tickets: commit?.tickets,
    ticketsEnded: commit?.ticketsEnded,
    terms: commit?.terms,
  };
}

/** A time that fits the column. A fraction of a millisecond is rounded up, so that a timer isn't early. */
export function dueOf(dueAtMs: number | null): number | null {
  if (dueAtMs === null) return null;
  return Math.min(Math.max(0, Math.ceil(dueAtMs)), Number.MAX_SAFE_INTEGER);
}

/** The batches that nodes of this process are passing to `append`. */
export const underWay: Set<readonly Append[]> = new Set();

/**
 * Returns the commit of an append, also if a subclass has copied only the other fields.
 *
 * @throws {TypeError} If it could be one of several.
 */
export function commitOf(append: Append, leases: Leases): Commit | undefined {
  if (append.commit) return append.commit;
  const [original, other] = [...underWay].flat().filter((known) =>
    known.commit && leases.has(known.commit.lease) && known.id === append.id &&
    known.seq === append.seq &&
    known.writer === append.writer && known.status === append.status &&
    known.dueAtMs === append.dueAtMs
  );
  if (!other) return original?.commit;
  throw new TypeError(`Cannot store ${append.id}: pass on the field "commit"`);
}
