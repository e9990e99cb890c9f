/**
 * A pool for `PostgresStore` that counts what passes through it.
 *
 * @module
 */
import pg from "pg";
import type {
  PostgresPool,
  Statement,
} from "../../src/durable/store/postgres/postgres_pool.ts";

export class CountingPool implements PostgresPool, AsyncDisposable {
  statements = 0;
  /** Of leases. A replica makes two a second. */
  renewals = 0;
  /** In the values of all rows, without the framing of PostgreSQL's protocol. */
  receivedChars = 0;
  lastText = "";
  readonly #pool;

  constructor(connectionString: string) {
    this.#pool = new pg.Pool({
      connectionString,
      max: 8,
      idleTimeoutMillis: 0,
    });
  }

  async query(statement: Statement): ReturnType<PostgresPool["query"]> {
    const answer = await this.#pool.query(statement);
    this.statements++;
    this.lastText = statement.text;
    if (/UPDATE \S*durable_lease/.test(statement.text)) this.renewals++;
    for (const row of answer.rows ?? []) {
      this.receivedChars += Object.values(row).join("").length;
    }
    return answer;
  }

  on(event: "error", listener: (error: Error) => void): void {
    // Dozens of stores may share this pool.
    this.#pool.setMaxListeners(0).on(event, listener);
  }

  removeListener(event: "error", listener: (error: Error) => void): void {
    this.#pool.removeListener(event, listener);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#pool.end();
  }
}
