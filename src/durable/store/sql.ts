/**
 * What the SQLite and the PostgreSQL store share: the queries that only read, and the form of the rows. Parameters are
 * question marks.
 *
 * Both order text by its bytes. The column `type` is the part of `id` before the slash.
 *
 * @module
 */
import type {
  Append,
  Due,
  DurableStore,
  Listed,
  ListQuery,
  StoredActor,
  StoredStatus,
} from "../../ports/store.ts";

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

/** The columns of a batch: the smallest form to pass to a worker, and what PostgreSQL's `unnest` takes. */
export type Columns = ReturnType<typeof columnsOf>;

export function columnsOf(batch: readonly Append[]) {
  return {
    id: batch.map(({ id }) => id),
    seq: batch.map(({ seq }) => seq),
    state: batch.map(({ state }) => state),
    status: batch.map(({ status }) => status),
    value: batch.map(({ value }) => value),
    // A fraction of a millisecond is rounded up, so that a timer isn't early.
    due: batch.map(({ dueAtMs }) =>
      dueAtMs === null ? null : Math.ceil(dueAtMs)
    ),
    writer: batch.map(({ writer }) => writer),
    changed: batch.map(({ steps }) =>
      steps.length > 0 ? Math.floor(steps.at(-1)!.atMs) : null
    ),
    stepCount: batch.map(({ steps }) => steps.length),
    steps: batch.map(({ steps }) =>
      JSON.stringify(
        steps.map(({ atMs, event, value }) => [Math.floor(atMs), event, value]),
      )
    ),
  };
}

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
    "load" | "due" | "list" | "counts" | "history" | "done"
  > {
  readonly #run: Run;
  readonly #finished: string;

  /** @param finished The indexed column that has the time at which a done actor last changed. */
  constructor(run: Run, finished = "changed") {
    this.#run = run;
    this.#finished = finished;
  }

  async load(id: string): Promise<StoredActor | undefined> {
    const [row] = await this.#run({
      text: "SELECT seq, state, due, writer FROM durable_actor WHERE id = ?",
      values: [id],
    });
    return row && storedOf(row);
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
    const rows = await this.#run({
      text: `SELECT id, due, writer FROM durable_actor
        WHERE due <= ? AND (due, id) > (?, ?) ORDER BY due, id LIMIT ?`,
      values: [Math.floor(nowMs), after.dueAtMs, after.id, limit],
    });
    return rows.map((row) => ({
      id: String(row.id),
      dueAtMs: Number(row.due),
      writer: String(row.writer),
    }));
  }

  /** Asks for each type in turn, so that every query can use an index. */
  async list(query: ListQuery): Promise<readonly Listed[]> {
    const { type, after = "", limit } = query;
    const listed: Listed[] = [];
    let next = type ?? await this.#typeAfter(after);
    while (next !== undefined && listed.length < limit) {
      const rows = await this.#run(
        listQuery(next, { ...query, limit: limit - listed.length }),
      );
      listed.push(...rows.map(listedOf));
      next = type === undefined
        ? await this.#typeAfter(endOf(`${next}/`))
        : undefined;
    }
    return listed;
  }

  async #typeAfter(id: string): Promise<string | undefined> {
    const [row] = await this.#run({
      text: `SELECT min(id) AS id FROM durable_actor
        WHERE id > ? AND status <> 'deleted'`,
      values: [id],
    });
    return typeof row?.id === "string" ? row.id.split("/", 1)[0] : undefined;
  }

  async counts(type: string): ReturnType<DurableStore["counts"]> {
    const rows = await this.#run({
      text: `SELECT status, value, count(*) AS count FROM durable_actor
        WHERE type = ? AND status <> 'deleted' GROUP BY status, value`,
      values: [type],
    });
    return rows.map((row) => ({
      status: row.status as StoredStatus,
      value: String(row.value),
      count: Number(row.count),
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

/**
 * Finds the ids before it reads whole rows: in the primary key, or if it searches by status or value, in their index,
 * which starts with the type.
 */
function listQuery(type: string, query: ListQuery): Query {
  const { keyPrefix = "", status, value, after = "", limit } = query;
  const start = `${type}/${keyPrefix}`;
  // SQLite seeks by the first condition.
  const [from, bounds] = after.startsWith(start)
    ? ["id > ?", [after]]
    : ["id >= ? AND id > ?", [start, after]];
  const conditions = [from, "id < ?", "status <> 'deleted'"];
  const values: SqlValue[] = [...bounds, endOf(start)];
  if (status !== undefined || value !== undefined) {
    conditions.push("type = ?");
    values.push(type);
  }
  if (status !== undefined) {
    conditions.push("status = ?");
    values.push(status);
  }
  if (value !== undefined) {
    // In the order of text, the slash follows the dot.
    conditions.push("(value = ? OR (value > ? AND value < ?))");
    values.push(value, `${value}.`, `${value}/`);
  }
  return {
    text: `SELECT id, seq, status, value, due, writer, changed
      FROM durable_actor WHERE id IN (SELECT id FROM durable_actor
        WHERE ${conditions.join(" AND ")} ORDER BY id LIMIT ?) ORDER BY id`,
    values: [...values, limit],
  };
}

/** Follows every text that starts with `prefix`. */
function endOf(prefix: string): string {
  return `${prefix}\u{10FFFF}`;
}

function storedOf(row: Row): StoredActor {
  return {
    seq: Number(row.seq),
    state: String(row.state),
    dueAtMs: timeOf(row.due),
    writer: String(row.writer),
  };
}

function listedOf(row: Row): Listed {
  return {
    id: String(row.id),
    seq: Number(row.seq),
    status: row.status as StoredStatus,
    value: String(row.value),
    dueAtMs: timeOf(row.due),
    writer: String(row.writer),
    changedAtMs: Number(row.changed),
  };
}

function timeOf(due: unknown): number | null {
  return due === null ? null : Number(due);
}
