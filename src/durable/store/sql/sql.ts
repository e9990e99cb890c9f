/**
 * What the SQLite and the PostgreSQL store share: the queries that read actors. Parameters are question marks.
 *
 * Both order text by its bytes. The column `type` is the part of `id` before the slash.
 *
 * @module
 */
import type { Due, DurableStore, StoredActor } from "../../../ports/store.ts";
import type { Head } from "../../../ports/coordination.ts";
import { groupReads } from "../grouped_reads.ts";

/** A value that both databases take and return. */
export type SqlValue = string | number | null;

export interface Query {
  readonly text: string;
  readonly values: readonly SqlValue[];
}

/** A row of a result. PostgreSQL returns large integers as text. */
export type Row = Readonly<Record<string, unknown>>;

/** Runs a query. */
export type Run = (query: Query) => Promise<readonly Row[]>;

/** Builds a query in which each value is a parameter. Other queries become a part of it. */
export function sql(
  texts: TemplateStringsArray,
  ...parts: readonly (SqlValue | Query)[]
): Query {
  const queries = parts.map((part) =>
    typeof part === "object" && part ? part : raw("?", part)
  );
  return {
    text: texts.map((text, at) => text + (queries[at]?.text ?? "")).join(""),
    values: queries.flatMap(({ values }) => values),
  };
}

/** A part of a query. Its text must be our own. */
export function raw(text: string, ...values: readonly SqlValue[]): Query {
  return { text, values };
}

/** Where the SQL of the two databases differs. */
export interface Dialect {
  /** The indexed column that has the time at which a done actor last changed. */
  readonly finished: string;
  /** Follows a column that must equal one of the texts in a parameter, which is a JSON array. */
  readonly among: string;
  /** A table `given` of the pairs in a parameter, which is a JSON array. Its column is `value`. */
  readonly pairs: string;
  /** The time of the server in ms since the Unix epoch; NULL if there is no server. */
  readonly now: string;
  /** Joins to each row so far the rows of `table` that `rest` finds for it, as `hit`. `rest` starts with WHERE. */
  forEach(table: string, rest: string): string;
}

/** The column `due` of an actor that has a holder. Searches for due actors start above it, so they never read these rows. */
export const HELD = -2;

/** How many old steps a store removes at a time from a history of this length. */
export function trimmedAtOnce(history: number): number {
  return Math.max(1, Math.ceil(history / 8));
}

/**
 * The methods of a store that only read.
 *
 * @internal
 */
export class SqlReads implements
  Pick<
    DurableStore,
    "load" | "due" | "history" | "done"
  > {
  readonly #run: Run;
  readonly #finished: string;
  readonly #load: (id: string) => Promise<Row | undefined>;

  constructor(run: Run, { finished, among }: Dialect) {
    this.#run = run;
    this.#finished = finished;
    this.#load = groupReads(async (ids) => {
      // All columns, because commands also read tables of an earlier schema.
      const text = `SELECT * FROM durable_actor WHERE id ${among}`;
      const rows = await run({ text, values: [JSON.stringify(ids)] });
      const byId = new Map(rows.map((row) => [row.id, row]));
      return ids.map((id) => byId.get(id));
    });
  }

  async load(id: string): Promise<StoredActor | undefined> {
    const row = await this.#load(id);
    if (!row) return undefined;
    return row.stamp ? { ...storedOf(row), head: headOf(row) } : storedOf(row);
  }

  async done(
    type: string,
    beforeMs: number,
    limit: number,
  ): ReturnType<DurableStore["done"]> {
    const rows = await this.#run({
      text: `SELECT id, seq, state, due, writer FROM durable_actor
        WHERE type = ? AND status = 'done' AND ${this.#finished} < ? AND due IS NULL
        ORDER BY ${this.#finished} LIMIT ?`,
      values: [type, Math.floor(beforeMs), limit],
    });
    return rows.map((row) => ({ id: String(row.id), ...storedOf(row) }));
  }

  async due(
    nowMs: number,
    limit: number,
    after: Pick<Due, "dueAtMs" | "id"> = { dueAtMs: -1, id: "" },
  ): Promise<readonly Due[]> {
    const now = Math.floor(nowMs);
    const page = [now, after.dueAtMs, after.id, limit];
    const rows = await this.#run({
      text: `SELECT * FROM (SELECT id, due, writer FROM durable_actor
          WHERE due <= ? AND (due, id) > (?, ?) ORDER BY due, id LIMIT ?) AS free
        UNION ALL SELECT * FROM (SELECT id, 0, writer FROM durable_actor
          WHERE due = ${HELD} AND id > ? ORDER BY id LIMIT ?) AS held
        UNION ALL SELECT * FROM (SELECT recipient, min(due), '' FROM durable_inbox
          WHERE NOT EXISTS (SELECT 1 FROM durable_actor WHERE id = recipient AND due <= ?) AND due <= ?
          GROUP BY recipient HAVING (min(due), recipient) > (?, ?) ORDER BY 2, 1 LIMIT ?) AS mail
        ORDER BY due, id LIMIT ?`,
      values: [
        ...page,
        after.dueAtMs < 0 ? "" : after.id,
        after.dueAtMs > 0 ? 0 : limit,
        now,
        ...page,
        limit,
      ],
    });
    return rows.map((row) => ({
      id: String(row.id),
      dueAtMs: Number(row.due),
      writer: String(row.writer),
    }));
  }

  /** Each row has the steps of one append, and the number of the last one. */
  async history(
    id: string,
    { before = Number.MAX_SAFE_INTEGER, limit }: {
      before?: number;
      limit: number;
    },
  ): ReturnType<DurableStore["history"]> {
    const rows = await this.#run({
      text: `SELECT last, steps FROM durable_history WHERE id = ? AND last <=
          coalesce((SELECT min(last) FROM durable_history WHERE id = ? AND last >= ?), ?)
        ORDER BY last DESC LIMIT ?`,
      values: [id, id, before, before, limit + 1],
    });
    return rows.flatMap((row) => {
      const steps: [number, string, string][] = JSON.parse(String(row.steps));
      return steps.reverse().map(([atMs, event, value], index) => ({
        number: Number(row.last) - index,
        atMs,
        event,
        value,
      }));
    }).filter(({ number }) => number < before).slice(0, limit);
  }
}

export function headOf(row: Row): Head {
  return {
    seq: Number(row.seq),
    stamp: String(row.stamp ?? ""),
    holder: row.holder as string | null,
    isLost: Boolean(row.lost),
  };
}

function storedOf(row: Row): StoredActor {
  return {
    seq: Number(row.seq),
    state: String(row.state),
    dueAtMs: timeOf(row.due),
    writer: String(row.writer),
  };
}

export function timeOf(due: unknown): number | null {
  return due === null ? null : Math.max(0, Number(due));
}
