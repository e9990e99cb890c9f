/**
 * The member rows that this node puts into its `digestAck`s: the reachable members of the requester's kind.
 *
 * Rows are rebuilt when the set of reachable members changes, and their heartbeats at most once a second. So thousands
 * of clients that ask every two seconds share one encoding.
 *
 * @module
 */
import type { DigestMember } from "../../wire/gossiperl/digests.ts";
import type { MemberKind, MemberRecord } from "./member.ts";
import type { MemberTable } from "./member_table.ts";

export interface RowsView {
  /** Changes only with the rows, so encodings can be cached by it. */
  readonly version: number;
  /** All rows except our own. An unchanged row stays the same object. */
  readonly rows: readonly DigestMember[];
}

/** Heartbeats are sent in whole seconds, so rows older than this many ms are rebuilt. */
const heartbeatMs = 1_000;

/**
 * Minimum age in ms before a long list is rebuilt for a single change. Thousands of members may join within a second.
 */
const longListMs = 250;

const longListRows = 16;

interface Made extends RowsView {
  readonly atMs: number;
  readonly changes: number;
}

/** Caches the rows for each kind of requester. */
export class AckRows {
  readonly #table: MemberTable;
  readonly #made = new Map<MemberKind, Made>();

  constructor(table: MemberTable) {
    this.#table = table;
  }

  rows(kind: MemberKind, nowMs: number): RowsView {
    const made = this.#made.get(kind);
    if (made && !this.#isStale(made, nowMs)) return made;
    const rows = rowsOf(this.#table.all(), kind);
    const { changes } = this.#table;
    const isSame = made !== undefined && areSame(made.rows, rows);
    const version = (made?.version ?? 0) + (isSame ? 0 : 1);
    const next: Made = {
      version,
      rows: isSame ? made.rows : rows,
      atMs: nowMs,
      changes,
    };
    this.#made.set(kind, next);
    return next;
  }

  #isStale({ atMs, changes, rows }: Made, nowMs: number): boolean {
    const ageMs = nowMs - atMs;
    if (ageMs >= heartbeatMs) return true;
    const isLong = rows.length >= longListRows;
    return changes !== this.#table.changes && (!isLong || ageMs >= longListMs);
  }
}

/**
 * Takes as many rows as fit for `requester` and advances its cursor, so that it receives all rows within a few rounds.
 *
 * `fit` returns how many rows fit, counted from `start` and wrapping around at the end.
 */
export function takeRows<Row>(
  rows: readonly Row[],
  requester: Pick<MemberRecord, "rowsCursor">,
  fit: (rows: readonly Row[], start: number) => number,
): readonly Row[] {
  if (rows.length === 0) return [];
  const start = requester.rowsCursor % rows.length;
  const count = fit(rows, start);
  requester.rowsCursor = count === rows.length
    ? 0
    : (start + count) % rows.length;
  return Array.from(
    { length: count },
    (_, i) => rows[(start + i) % rows.length]!,
  );
}

/** Converts a date from `wallMs` to the seconds that heartbeats carry. */
export function secondsOf(dateMs: number): number {
  return Math.max(0, Math.floor(dateMs / 1_000));
}

function rowsOf(
  members: Iterable<MemberRecord>,
  kind: MemberKind,
): readonly DigestMember[] {
  const rows: DigestMember[] = [];
  for (const member of members) {
    if (member.kind !== kind || member.stage !== "reachable") continue;
    const row = rowOf(member);
    if (row) rows.push(row);
  }
  return rows;
}

function rowOf(member: MemberRecord): DigestMember | undefined {
  const { name, endpoint: { address: ip, port }, heartbeat, row } = member;
  if (heartbeat === undefined) return undefined;
  const isSame = row?.heartbeat === heartbeat && row.ip === ip &&
    row.port === port;
  return member.row = isSame ? row : { name, ip, port, heartbeat };
}

function areSame(
  one: readonly DigestMember[],
  other: readonly DigestMember[],
): boolean {
  return one.length === other.length &&
    one.every((row, place) => row === other[place]);
}
