/**
 * Keeps durable actors in PostgreSQL 15 or later, for all nodes of a cluster.
 *
 * @module
 */
import { createPool, type PostgresPool } from "./postgres_pool.ts";
import {
  columnsOf,
  type Query,
  type Row,
  SqlReads,
  trimmedAtOnce,
} from "./sql.ts";
import {
  type Append,
  type DurableStore,
  historyDefault,
  type StoreOptions,
} from "../../ports/store.ts";

/** Each entry changes the schema from the version before. Never edit one that was released. */
const migrations = [
  // Every append updates a row: free space in its page keeps the new version there.
  `CREATE TABLE durable_actor (
    id text COLLATE "C" PRIMARY KEY,
    type text COLLATE "C" NOT NULL GENERATED ALWAYS AS (split_part(id, '/', 1)) STORED,
    seq bigint NOT NULL,
    status text COLLATE "C" NOT NULL,
    value text COLLATE "C" NOT NULL,
    due bigint,
    writer text NOT NULL,
    changed bigint NOT NULL,
    steps bigint NOT NULL,
    state text NOT NULL) WITH (fillfactor = 70);
  CREATE INDEX durable_actor_due ON durable_actor (due, id) WHERE due IS NOT NULL;
  CREATE INDEX durable_actor_value ON durable_actor (type, status, value, id) WHERE status <> 'deleted';
  CREATE INDEX durable_actor_done ON durable_actor (type, changed) WHERE status = 'done';
  CREATE TABLE durable_history (
    id text COLLATE "C", last bigint, steps text NOT NULL, PRIMARY KEY (id, last));`,
  // An index on `changed` made every append update all indexes. `finished` stays the same while an actor is active.
  `ALTER TABLE durable_actor ADD finished bigint GENERATED ALWAYS AS (CASE WHEN status = 'done' THEN changed END) STORED;
  DROP INDEX durable_actor_done;
  CREATE INDEX durable_actor_done ON durable_actor (type, finished) WHERE status = 'done';`,
];

/** Changes the schema unless another node does it at the same time. Several statements in one query are one transaction. */
const migrateText = `
  SELECT pg_advisory_xact_lock(7665539001);
  CREATE TABLE IF NOT EXISTS durable_schema (version int NOT NULL);
  DO $migrate$ BEGIN ${
  migrations.map((text, index) => `
    IF (SELECT coalesce(max(version), 0) FROM durable_schema) = ${index} THEN
      ${text}
      INSERT INTO durable_schema VALUES (${index + 1});
    END IF;`).join("")
}
  END $migrate$`;

/**
 * Accepts the appends that know the latest one, and returns their ids.
 *
 * The upsert finds each row by the primary key. A join could scan the whole table, because PostgreSQL doesn't know how
 * many appends there are. All stores lock rows in the order of their ids, so they can't deadlock.
 */
const appendText = `
  WITH batch AS (
    SELECT * FROM unnest($1::text[], $2::bigint[], $3::text[], $4::text[], $5::text[], $6::bigint[], $7::text[],
      $8::bigint[], $9::bigint[], $10::text[]) AS batch (id, seq, state, status, value, due, writer, changed, count, steps)
  ), accepted AS (
    INSERT INTO durable_actor AS actor (id, seq, state, status, value, due, writer, changed, steps)
      SELECT id, seq + 1, state, status, value, due, writer, coalesce(changed, $13), count FROM batch
        WHERE seq = 0 OR (SELECT true FROM durable_actor known WHERE known.id = batch.id)
        ORDER BY id COLLATE "C"
      ON CONFLICT (id) DO UPDATE SET seq = excluded.seq, state = excluded.state, status = excluded.status,
        value = excluded.value, due = excluded.due, writer = excluded.writer, steps = actor.steps + excluded.steps,
        changed = CASE WHEN excluded.steps > 0 THEN excluded.changed ELSE actor.changed END
      WHERE actor.seq = excluded.seq - 1
      RETURNING id, steps
  ), added AS (
    INSERT INTO durable_history
      SELECT id, accepted.steps, batch.steps FROM accepted JOIN batch USING (id) WHERE count > 0 AND $11 > 0
  ), trimmed AS (
    DELETE FROM durable_history WHERE ctid = ANY (ARRAY(
      SELECT old.ctid FROM accepted JOIN batch USING (id), LATERAL (
        SELECT ctid FROM durable_history WHERE id = accepted.id AND last <= accepted.steps - $11
          AND accepted.steps % $12 < count OFFSET 0) old))
  ), erased AS (
    DELETE FROM durable_history WHERE id = ANY (ARRAY(
      SELECT id FROM accepted JOIN batch USING (id) WHERE status = 'deleted'))
  )
  SELECT id FROM accepted`;

/** The same for one actor that exists and isn't being deleted, in a much cheaper plan. It takes values instead of arrays. */
const updateText = `
  WITH accepted AS (
    UPDATE durable_actor SET seq = seq + 1, state = $3, status = $4, value = $5, due = $6, writer = $7,
        changed = coalesce($8, changed), steps = steps + $9
      WHERE id = $1 AND seq = $2
      RETURNING id, steps
  ), added AS (
    INSERT INTO durable_history SELECT id, steps, $10 FROM accepted WHERE $9 > 0 AND $11 > 0
  ), trimmed AS (
    DELETE FROM durable_history WHERE id = $1 AND last <= (SELECT steps - $11 FROM accepted WHERE steps % $12 < $9)
  )
  SELECT id FROM accepted`;

/** A {@link DurableStore} in PostgreSQL. */
export class PostgresStore extends SqlReads implements DurableStore {
  readonly #source: string | PostgresPool;
  readonly #history: number;
  #pool: PostgresPool | undefined;
  #closePool: (() => Promise<void>) | undefined;

  /** Takes a pool, which stays open when the store closes, or a URL such as `postgres://user:password@host/database`. */
  constructor(
    source: string | PostgresPool,
    { history = historyDefault }: StoreOptions = {},
  ) {
    super((query) => this.#run(query), "finished");
    this.#source = source;
    this.#history = history;
  }

  async open(): Promise<void> {
    if (typeof this.#source === "string") {
      const pool = await createPool(this.#source);
      this.#pool = pool;
      this.#closePool = () => pool.end();
    } else this.#pool = this.#source;
    this.#pool.on("error", ignoreLostConnection);
    try {
      await this.#migrate();
    } catch (error) {
      await this[Symbol.asyncDispose]();
      throw error;
    }
  }

  async #migrate(): Promise<void> {
    const version = await this.#version();
    if (version > migrations.length) {
      throw new Error(
        `Cannot use PostgreSQL: a newer version of Rookery wrote the tables (schema ${version}, this version knows ${migrations.length})`,
      );
    }
    // Without anything to do, the user needs no right to create tables.
    if (version < migrations.length) {
      await this.#run({ text: migrateText, values: [] });
    }
  }

  async #version(): Promise<number> {
    const [table] = await this.#run({
      text: "SELECT to_regclass('durable_schema') AS name",
      values: [],
    });
    if (table?.name === null) return 0;
    const [row] = await this.#run({
      text: "SELECT max(version) AS version FROM durable_schema",
      values: [],
    });
    return Number(row?.version ?? 0);
  }

  async append(batch: readonly Append[]): Promise<readonly boolean[]> {
    const columns = columnsOf(batch);
    const arrays = [
      columns.id,
      columns.seq,
      columns.state,
      columns.status,
      columns.value,
      columns.due,
      columns.writer,
      columns.changed,
      columns.stepCount,
      columns.steps,
    ];
    const history = [this.#history, trimmedAtOnce(this.#history)];
    const isUpdate = batch.length === 1 && batch[0]!.seq > 0 &&
      batch[0]!.status !== "deleted";
    const accepted = await this.#query(
      isUpdate
        ? {
          name: "durable_update",
          text: updateText,
          values: [...arrays.flat(), ...history],
        }
        : {
          name: "durable_append",
          text: appendText,
          values: [...arrays, ...history, Date.now()],
        },
    );
    const ids = new Set(accepted.map(({ id }) => id));
    return batch.map(({ id }) => ids.has(id));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#pool?.removeListener("error", ignoreLostConnection);
    this.#pool = undefined;
    await this.#closePool?.();
    this.#closePool = undefined;
  }

  #run({ text, values }: Query): Promise<readonly Row[]> {
    let number = 0;
    return this.#query({
      text: text.replaceAll("?", () => `$${++number}`),
      values: [...values],
    });
  }

  async #query(
    query: Parameters<PostgresPool["query"]>[0],
  ): Promise<readonly Row[]> {
    if (!this.#pool) {
      throw new Error("Cannot use PostgreSQL: the store is closed");
    }
    try {
      return (await this.#pool.query(query)).rows;
    } catch (error) {
      // An error about several addresses has only a code.
      const { message, code } = error as Error & { code?: string };
      throw new Error(`Cannot use PostgreSQL: ${message || code}`, {
        cause: error,
      });
    }
  }
}

/** The next query opens another connection. Without a listener, the process would end. */
function ignoreLostConnection(): void {}
