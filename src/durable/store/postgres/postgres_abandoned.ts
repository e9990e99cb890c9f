/**
 * Keeps writes that a store has given up from filling the server. They are never cancelled, and closing the connection
 * doesn't end a commit that waits for a standby. Two rules limit them:
 *
 * 1. A write that was given up keeps its place in its queue until the server shows that it has ended.
 * 2. A queue's first write waits for a trial commit, of which only one can be under way in the whole store. So processes that
 *    restart while the standby is silent add one waiting commit between them.
 *
 * Both rest on the primary key of the marks, which needs no right beyond those of the write. Inserting a key waits for a
 * transaction that has inserted it before, and a commit that waits for a standby still counts as running. A statement that
 * the server has received only in part has inserted nothing.
 *
 * @module
 */
import type { Row } from "../sql/sql.ts";
import type { Limit } from "./postgres_cancel.ts";
import {
  DIVISION_BY_ZERO,
  type DriverError,
  LOCK_TIMEOUT,
} from "./postgres_errors.ts";
import type { MarkRow, Statement } from "./postgres_pool.ts";

export type Query = (
  statement: Statement,
  limit: Limit,
) => Promise<readonly Row[]>;

/** Time until the server is asked again after it has shown a write as running, in ms. Each answer costs a connection. */
const ASK_MS = 500;

/**
 * The classes of errors with which PostgreSQL rolls a statement back. Poolers also send errors, with codes for connections
 * and the system, while the server still runs the statement.
 */
const rolledBack = /^(0A|2[2356]|4[02]|5[345]|P0|RK)...$/;

/** The mark is there, so its write has committed. The second is the code under serializable isolation. */
const markExists: readonly string[] = ["23505", "40001"];

/** No store has this name. */
const TRIAL_WRITER = "00000000-0000-0000-0000-000000000000";

const advice =
  "earlier writes still wait on the server, for a synchronous standby or a lock. Check pg_stat_replication and pg_locks";

/** The writes of one queue. */
export class AbandonedWrites {
  readonly #query: Query;
  readonly #places: number;
  /** In the order in which the server is asked about them. */
  readonly #marks = new Set<MarkRow>();
  #hasPassedTrial = false;
  #askAtMs = 0;
  #check: Promise<void> | undefined;

  /** `places` is the most writes that the server may have at once. */
  constructor(query: Query, places: number) {
    this.#query = query;
    this.#places = places;
  }

  /** How many writes may be under way beside those that were given up. */
  get room(): number {
    return this.#places - this.#marks.size;
  }

  get needsCheck(): boolean {
    return !this.#hasPassedTrial || this.#marks.size > 0;
  }

  /** A write was sent, and has failed with this error. */
  failed(mark: MarkRow, { code = "" }: DriverError): void {
    if (!rolledBack.test(code)) this.#marks.add(mark);
  }

  /** @throws {Error} If no write may be sent now. */
  async check(table: string, limitMs: number): Promise<void> {
    await (this.#check ??= this.#ask(table, limitMs)
      .finally(() => this.#check = undefined));
    if (this.room <= 0) throw new Error(advice);
  }

  async #ask(table: string, ms: number): Promise<void> {
    if (!this.#hasPassedTrial) await this.#commitTrial(table, ms);
    if (performance.now() < this.#askAtMs) return;
    for (const mark of this.#marks) {
      const isRunning = await this.#isRunning(mark, ms);
      this.#marks.delete(mark);
      if (!isRunning) continue;
      // It goes last, so that one write that hangs doesn't hide the end of the others.
      this.#marks.add(mark);
      this.#askAtMs = performance.now() + ASK_MS;
      return;
    }
  }

  async #commitTrial(table: string, ms: number): Promise<void> {
    const mark = { table, writer: TRIAL_WRITER, n: 0 };
    const text = `${inserting(mark, Math.ceil(ms / 4))};
      DELETE FROM ${table} WHERE writer = '${TRIAL_WRITER}'`;
    try {
      await this.#query({ text }, { ms, isWrite: true });
    } catch (cause) {
      if ((cause as DriverError).code !== LOCK_TIMEOUT) throw cause;
      throw new Error(`lock timeout: ${advice}`, { cause });
    }
    this.#hasPassedTrial = true;
  }

  /** The statement always fails, since its own commit would wait for the standby too. */
  #isRunning(mark: MarkRow, ms: number): Promise<boolean> {
    const text = `${inserting(mark, 1)}; SELECT 1 / 0`;
    return this.#query({ text }, { ms }).then(() => false, (error) => {
      const { code = "" } = error as DriverError;
      if (code === DIVISION_BY_ZERO || markExists.includes(code)) return false;
      if (code === LOCK_TIMEOUT) return true;
      throw error;
    });
  }
}

/** Several statements in one query are one transaction. They can't have parameters, and these values are our own. */
function inserting({ table, writer, n }: MarkRow, lockMs: number): string {
  return `SET LOCAL lock_timeout = ${lockMs}; INSERT INTO ${table} (writer, n) VALUES ('${writer}', ${n})`;
}
