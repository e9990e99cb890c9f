/**
 * Keeps durable actors in PostgreSQL 15 or later, for all nodes of a cluster.
 *
 * @module
 */
import type { Poll, Polled } from "../../ports/coordination.ts";
import {
  type Append,
  type DurableStore,
  historyDefault,
  type StoreOptions,
} from "../../ports/store.ts";
import { DataRefused, rowOf } from "./append_rows.ts";
import {
  createPool,
  type OwnPool,
  type PostgresPool,
} from "./postgres_pool.ts";
import { migrateText, migrations } from "./postgres_schema.ts";
import { type Query, type Row, trimmedAtOnce } from "./sql.ts";
import {
  type CoordinationDialect,
  SqlCoordination,
} from "./sql_coordination.ts";

const dialect: CoordinationDialect = {
  finished: "finished",
  among: "= ANY (ARRAY(SELECT json_array_elements_text(?)))",
  pairs: "json_array_elements(?) AS given",
  inboxes:
    `SELECT recipient, number, body FROM json_array_elements_text(?) AS given, LATERAL (
    SELECT * FROM durable_inbox WHERE recipient = given.value ORDER BY number LIMIT ?) AS first`,
  forgetChanges:
    "DELETE FROM durable_change WHERE at < now() - interval '1 minute'",
};

/** Attempts of a statement that PostgreSQL rolls back in favour of another one. */
const ATTEMPTS_MAX = 8;

/** A {@link DurableStore} in PostgreSQL. */
export class PostgresStore extends SqlCoordination implements DurableStore {
  readonly #source: string | PostgresPool;
  readonly #history: number;
  #pool: PostgresPool | undefined;
  #leasePool: PostgresPool | undefined;
  readonly #ownPools: OwnPool[] = [];
  /** The quoted name of the schema that has the tables. */
  #schema = "";

  /** Takes a pool, which stays open when the store closes, or a URL such as `postgres://user:password@host/database`. */
  constructor(
    source: string | PostgresPool,
    { history = historyDefault }: StoreOptions = {},
  ) {
    super(
      (query) => this.#run(query),
      dialect,
      (query) => this.#run(query, this.#leasePool),
    );
    this.#source = source;
    this.#history = Math.min(Math.ceil(history), 2 ** 31 - 1);
  }

  async open(): Promise<void> {
    const source = this.#source;
    if (typeof source === "string") {
      this.#ownPools.push(await createPool(source), await createPool(source));
      [this.#pool, this.#leasePool] = this.#ownPools;
      for (const pool of this.#ownPools) pool.on("error", ignoreLostConnection);
    } else {
      this.#pool = this.#leasePool = source;
      source.on("error", ignoreLostConnection);
    }
    try {
      await this.#migrate();
    } catch (error) {
      await this[Symbol.asyncDispose]();
      throw error;
    }
  }

  async #migrate(): Promise<void> {
    const [found] = await this.#query({
      text: `SELECT quote_ident(current_schema()) AS current,
        (SELECT relnamespace::regnamespace::text FROM pg_class WHERE oid = to_regclass('durable_schema')) AS existing`,
    });
    this.#schema = String(found?.existing ?? found?.current ?? "''");
    const text = "SELECT max(version) AS version FROM durable_schema";
    const [row] = found?.existing ? await this.#run({ text, values: [] }) : [];
    const version = Number(row?.version ?? 0);
    if (version > migrations.length) {
      throw new Error(
        `Cannot use PostgreSQL: a newer version of Rookery wrote the tables (schema ${version}, this version knows ${migrations.length})`,
      );
    }
    // Without anything to do, the user needs no right to create tables.
    if (version < migrations.length) {
      await this.#query({ text: migrateText(this.#schema) });
    }
  }

  async append(batch: readonly Append[]): Promise<readonly boolean[]> {
    // All stores lock rows in the same order, so their appends can't deadlock.
    const rows = batch.map(rowOf).sort((a, b) => a.id < b.id ? -1 : 1);
    const leases = rows.filter(({ claims }) => claims).map(({ lease }) =>
      lease
    );
    const accepted = new Set(
      await this.#call<string[]>("durable_append", [
        JSON.stringify(rows),
        [...new Set(leases)],
        this.#history,
        trimmedAtOnce(this.#history),
      ]),
    );
    return batch.map(({ id }) => accepted.has(id));
  }

  endLease(id: string, renewals?: number): Promise<boolean> {
    return this.#call("durable_end_lease", [id, renewals ?? null]);
  }

  pollNews(query: Poll): Promise<Polled> {
    const { lease, types, wallMs, after, limit, cursor, isWatching } = query;
    return this.#call("durable_poll", [
      lease,
      types,
      Math.floor(wallMs),
      after,
      limit,
      cursor,
      isWatching,
    ]);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    // Our own pools keep their listener: their connections may fail while they close.
    if (this.#pool === this.#source) {
      this.#pool.removeListener("error", ignoreLostConnection);
    }
    this.#pool = this.#leasePool = undefined;
    await Promise.all(this.#ownPools.splice(0).map((pool) => pool.end()));
  }

  async #call<Result>(
    procedure: string,
    given: readonly unknown[],
  ): Promise<Result> {
    const values = [this.#schema, ...given];
    const parameters = values.map((_, at) => `$${at + 1}`);
    const text = `CALL ${this.#schema}.${procedure}(${parameters}, NULL)`;
    const [row] = await this.#query({ text, values });
    return JSON.parse(String(row?.result));
  }

  #run({ text, values }: Query, pool?: PostgresPool): Promise<readonly Row[]> {
    let number = 0;
    return this.#query({
      text: text.replace(
        /\?|\bdurable_/g,
        (found) => found === "?" ? `$${++number}` : `${this.#schema}.${found}`,
      ),
      values: [...values],
    }, pool);
  }

  async #query(
    query: Parameters<PostgresPool["query"]>[0],
    pool: PostgresPool | undefined = this.#pool,
  ): Promise<readonly Row[]> {
    if (!pool) throw new Error("Cannot use PostgreSQL: the store is closed");
    for (let attempt = 1;; attempt++) {
      try {
        return (await pool.query({ ...query })).rows;
      } catch (error) {
        // An error about several addresses has only a code.
        const { message, code = "" } = error as Error & { code?: string };
        if (/^40(001|P01)$/.test(code) && attempt < ATTEMPTS_MAX) continue;
        // Invalid data, a constraint, a limit of size, or an exception of a trigger.
        const Kind = /^(22|23|54|P0)...$/.test(code) ? DataRefused : Error;
        throw new Kind(`Cannot use PostgreSQL: ${message || code}`, {
          cause: error,
        });
      }
    }
  }
}

/** The next query opens another connection. Without a listener, the process would end. */
function ignoreLostConnection(): void {}
