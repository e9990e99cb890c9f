/**
 * Keeps durable actors in PostgreSQL 15 or later, for all nodes of a cluster.
 *
 * @module
 */
import type { Letter, Poll, Polled } from "../../../ports/coordination.ts";
import {
  type Append,
  type DurableStore,
  historyDefault,
  type RunStatement,
  type StoreOptions,
} from "../../../ports/store.ts";
import { DataRefused, rowOf } from "../append_rows.ts";
import { appendToEarlier } from "../legacy/earlier_schema.ts";
import { batchArguments } from "./postgres_batch.ts";
import {
  ignoreLostConnection,
  OwnPool,
  type PostgresPool,
  type Statement,
} from "./postgres_pool.ts";
import { StatementQueue } from "./postgres_queue.ts";
import { migrations } from "./postgres_schema.ts";
import { findTables, migrate, type Tables } from "./postgres_tables.ts";
import { parseUrl, type PostgresUrl, urlAdvice } from "./postgres_url.ts";
import { sealWarnings } from "../seal_warning.ts";
import { type Query, type Row, trimmedAtOnce } from "../sql/sql.ts";
import {
  type CoordinationDialect,
  SqlCoordination,
} from "../sql/sql_coordination.ts";

const dialect: CoordinationDialect = {
  finished: "finished",
  now: "floor(extract(epoch FROM clock_timestamp()) * 1000)",
  forEach: (table, rest) =>
    `CROSS JOIN LATERAL (SELECT * FROM ${table} ${rest}) AS hit`,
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

/** Statements that run at once. Those for the lease have a queue of their own, so that they wait behind no others. */
const WIDTH = 8, LEASE_WIDTH = 3;

/** Longest statement, in ms, unless the URL or the pool has a `query_timeout`. */
const QUERY_MS = 10_000;

/** Settings of a {@link PostgresStore}. */
export interface PostgresStoreOptions extends StoreOptions {
  /**
   * The schema of the tables, which is created if it is missing. Default: the one in the search path that has them, or else
   * the first one.
   */
  readonly schema?: string | undefined;
}

/** What a pool of `pg` shows of its settings. */
interface PoolSettings {
  readonly options?: { readonly max?: number; readonly query_timeout?: number };
}

/** What an open store has. */
interface Connection {
  readonly main: StatementQueue;
  readonly lease: StatementQueue;
  readonly queryMs: number;
  release(): unknown;
}

/** A {@link DurableStore} in PostgreSQL. */
export class PostgresStore extends SqlCoordination implements DurableStore {
  readonly #source: string | PostgresPool;
  readonly #history: number;
  readonly #namedSchema: string | undefined;
  #url: PostgresUrl | undefined;
  #connection: Connection | undefined;
  /** How often it was disposed of. */
  #closings = 0;
  /** The quoted name of the schema that has the tables. */
  #schema = "";
  #lastCharacter: string | undefined;
  /** The version of the tables, if they were left as an earlier release has them. */
  #earlier: number | undefined;
  readonly appendsOverlap: boolean = true;
  /** Risky settings that `open` found. */
  openWarnings: readonly string[] = [];

  /** Takes a pool, which stays open when the store closes, or a URL such as `postgres://user:password@host/database`. */
  constructor(
    source: string | PostgresPool,
    { history = historyDefault, schema }: PostgresStoreOptions = {},
  ) {
    super(
      (query) => this.#run(query),
      dialect,
      (query) => this.#run(query, "lease"),
    );
    if (schema !== undefined && !isSchemaName(schema)) {
      throw new TypeError("Invalid schema: use a name of 1 to 63 bytes");
    }
    this.#source = source;
    this.#namedSchema = schema;
    this.#history = history > 0 ? Math.min(Math.ceil(history), 2 ** 31 - 1) : 0;
  }

  async open(): Promise<void> {
    await this.#open(migrate);
  }

  /**
   * Opens it for a command, and neither creates nor migrates tables. Returns whether there are any.
   *
   * @internal
   */
  async openExisting(): Promise<boolean> {
    const { version } = await this.#open();
    if (version < migrations.length) this.#earlier = version;
    return version > 0;
  }

  async #open(prepare?: typeof migrate): Promise<Tables> {
    const execute = this.#query.bind(this);
    if (!this.#connection) await this.#connect();
    try {
      const tables = await findTables(execute, this.#namedSchema);
      await prepare?.(execute, tables);
      this.#schema = tables.schema;
      this.#lastCharacter = tables.lastCharacter;
      this.openWarnings = [
        ...tables.warnings,
        ...schemaWarnings(this.#url?.ignoredSchema, tables.schema),
        ...sealWarnings(this, PostgresStore.prototype),
      ];
      return tables;
    } catch (error) {
      await this.#close();
      throw error;
    }
  }

  async #connect(): Promise<void> {
    const source = this.#source, closings = this.#closings;
    if (typeof source === "string") {
      const { text, queryMs = QUERY_MS } = this.#url = parseUrl(source);
      // A renewal must neither need a new connection from a full server, nor try the many idle ones of a vanished one.
      const main = await OwnPool.create(text);
      const lease = await OwnPool.create(text);
      if (closings !== this.#closings) return;
      this.#connection ??= {
        main: new StatementQueue(main, WIDTH),
        lease: new StatementQueue(lease, LEASE_WIDTH),
        queryMs,
        release: () => Promise.all([main.end(), lease.end()]),
      };
    } else if (typeof source?.query === "function") {
      const { max = WIDTH, query_timeout } = (source as PoolSettings).options ??
        {};
      source.on("error", ignoreLostConnection);
      this.#connection = {
        main: new StatementQueue(source, Math.min(max - 1, WIDTH) || 1),
        lease: new StatementQueue(source, LEASE_WIDTH),
        queryMs: Number(query_timeout) || QUERY_MS,
        release: () => source.removeListener("error", ignoreLostConnection),
      };
    } else {
      throw new TypeError(
        "Cannot use PostgreSQL: pass a URL as a string, or a pool of the npm package pg",
      );
    }
  }

  async append(batch: readonly Append[]): Promise<readonly boolean[]> {
    if (this.#earlier !== undefined) {
      return await appendToEarlier(
        (query) => this.#run(query),
        this.#earlier,
        batch,
      );
    }
    // All stores lock rows in the same order, so their appends can't deadlock.
    const rows = batch.map((each) => rowOf(each, this.takenLeases)).sort((
      a,
      b,
    ) => a.id < b.id ? -1 : 1);
    const leases = new Set(rows.map(({ lease }) => lease));
    const accepted = new Set(
      await this.#call<string[]>("durable_append", [
        ...batchArguments(rows),
        rows.some(({ claims }) => claims) ? [...leases] : [],
        leases.size === 1 ? rows[0]!.lease ?? null : null,
        this.#history,
        trimmedAtOnce(this.#history),
      ]),
    );
    return batch.map(({ id }) => accepted.has(id));
  }

  async addLetterWithin(
    { to, body }: Letter,
    run: RunStatement,
  ): Promise<void> {
    if (this.#schema === "") {
      throw new Error("Cannot use PostgreSQL: the store is not open yet");
    }
    await run(
      `INSERT INTO ${this.#schema}.durable_inbox (recipient, body) VALUES ($1, $2)`,
      [to, body],
    );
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

  /** Returns within a second, even if the server doesn't answer. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.#close();
  }

  async #close(): Promise<void> {
    const connection = this.#connection;
    this.#connection = undefined;
    this.#closings++;
    await Promise.all([connection?.main.close(), connection?.lease.close()]);
    await connection?.release();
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

  #run({ text, values }: Query, queue?: "lease"): Promise<readonly Row[]> {
    const last = this.#lastCharacter;
    let number = 0;
    return this.#query(
      {
        text: text.replace(
          /\?|\bdurable_/g,
          (found) =>
            found === "?" ? `$${++number}` : `${this.#schema}.${found}`,
        ),
        // Ranges of ids end with the last character of Unicode, which other encodings lack.
        values: values.map((value) =>
          last && typeof value === "string"
            ? value.replace(/\u{10FFFF}$/u, last.repeat(4))
            : value
        ),
      },
      undefined,
      queue,
    );
  }

  async #query(
    statement: Statement,
    limitMs?: number,
    queue: "main" | "lease" = "main",
  ): Promise<readonly Row[]> {
    for (let attempt = 1;; attempt++) {
      const open = this.#connection;
      if (!open) throw new Error("Cannot use PostgreSQL: the store is closed");
      try {
        return await open[queue].run(statement, limitMs ?? open.queryMs);
      } catch (error) {
        // An error about several addresses has only a code.
        const { message, code = "" } = error as Error & { code?: string };
        if (/^40(001|P01)$/.test(code) && attempt < ATTEMPTS_MAX) continue;
        if (this.#url?.isAmbiguous && this.#schema === "") {
          throw new Error(
            `Cannot use PostgreSQL (${
              code || "no connection"
            }): the URL seems to be mistyped. ${urlAdvice}`,
          );
        }
        // Invalid data, a constraint, a limit of size, or an exception of a trigger.
        const Kind = /^(22|23|54|P0)...$/.test(code) ? DataRefused : Error;
        const reason = message || code;
        throw new Kind(`Cannot use PostgreSQL: ${reason}${adviceFor(reason)}`, {
          cause: error,
        });
      }
    }
  }
}

/** PostgreSQL would cut a longer name. */
function isSchemaName(name: unknown): boolean {
  return typeof name === "string" && /^[^\0]+$/.test(name) &&
    new TextEncoder().encode(name).length < 64;
}

function schemaWarnings(
  ignored: string | undefined,
  used: string,
): readonly string[] {
  if (ignored === undefined || [ignored, `"${ignored}"`].includes(used)) {
    return [];
  }
  return [
    `?schema= in the URL is ignored: the tables are in the schema ${used}. The setting "schema" chooses another one, but moves no actors`,
  ];
}

function adviceFor(reason: string): string {
  if (
    /self.signed|unable to (verify|get local issuer)|UnknownIssuer/i.test(
      reason,
    )
  ) {
    return ". Add sslrootcert=FILE to the URL, with the certificate of the server's authority, or use sslmode=no-verify to encrypt without checking the server";
  }
  if (/no encryption|SSL (off|required)/.test(reason)) {
    return ". If the server requires TLS, add sslmode=verify-full to the URL";
  }
  if (reason.includes("does not support SSL")) {
    return ". To connect without TLS, use sslmode=disable in the URL";
  }
  if (reason.includes("password must be a string")) {
    return ". The server asks for a password, but the URL has none";
  }
  if (reason.includes("unsupported startup parameter")) {
    return '. Poolers refuse settings in the URL: use ALTER ROLE, or the setting "schema"';
  }
  return "";
}
