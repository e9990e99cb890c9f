/**
 * Keeps writes that a store has given up from filling the server. They are never cancelled, and closing the connection
 * doesn't end a commit that waits for a standby. So after it has given one up, a store sends the next write only once the
 * server shows that no such commit waits any more.
 *
 * The server is asked because only it knows: it may have been replaced meanwhile, and an earlier process may have left commits.
 *
 * @module
 */
import type { Row } from "../sql/sql.ts";
import type { Limit } from "./postgres_cancel.ts";
import type { Statement } from "./postgres_pool.ts";

export type Query = (
  statement: Statement,
  limit: Limit,
) => Promise<readonly Row[]>;

/** Overdue statements that may wait for something else, such as a lock with a longer `lock_timeout` than the store's limit. */
const OTHERS_MAX = 8;

/** A role sees the statements of its own sessions. Migrations may take long, and begin otherwise. */
const overdue =
  `SELECT count(*) FILTER (WHERE wait_event = 'SyncRep') AS commits, count(*) AS statements FROM pg_stat_activity
  WHERE usename = session_user AND datname = current_database() AND state = 'active' AND query ~ '^CALL .*durable_'
    AND query_start < clock_timestamp() - $1 * interval '1 ms'`;

export class AbandonedWrites {
  /** Writes that were given up. At first, one stands for those of earlier processes. */
  #count = 1;
  /** The count before the server last showed none. */
  #cleared = 0;
  /** By pool, so that a lease doesn't wait for a connection of other statements. */
  readonly #checks = new Map<Query, Promise<void>>();

  get mayExist(): boolean {
    return this.#count > this.#cleared;
  }

  add(): void {
    this.#count++;
  }

  /** @throws {Error} If no write may be sent now. */
  check(query: Query, limitMs: number): Promise<void> {
    const check = this.#checks.get(query) ??
      this.#ask(query, limitMs).finally(() => this.#checks.delete(query));
    this.#checks.set(query, check);
    return check;
  }

  async #ask(query: Query, ms: number): Promise<void> {
    const count = this.#count;
    const [row] = await query({ text: overdue, values: [ms] }, { ms });
    const commits = Number(row?.commits ?? 0);
    const statements = Number(row?.statements ?? 0);
    if (commits > 0) {
      throw new Error(
        "a commit has waited too long for a synchronous standby. Check pg_stat_replication",
      );
    }
    if (statements >= OTHERS_MAX) {
      throw new Error(
        "earlier writes still wait on the server. Check pg_stat_activity",
      );
    }
    if (statements === 0) this.#cleared = Math.max(this.#cleared, count);
  }
}
