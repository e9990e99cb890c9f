/**
 * Limits how many statements a pool gets at once, and how long they take. The pool of a program may have one connection and
 * no time limits.
 *
 * @module
 */
import {
  CONNECT_MS,
  type PostgresPool,
  type Statement,
} from "./postgres_pool.ts";
import type { Row } from "../sql/sql.ts";

/** How long statements may still take when the store closes, in ms. */
const CLOSE_MS = 500;

/** Longest time of a timer, in ms. */
const TIMER_MS_MAX = 2 ** 31 - 1;

interface Call extends PromiseWithResolvers<readonly Row[]> {
  /** After that time, `pg` gives up the connection. */
  readonly statement: Statement & { readonly query_timeout: number };
}

export class StatementQueue {
  readonly #pool: Pick<PostgresPool, "query">;
  readonly #width: number;
  readonly #waiting = new Set<Call>();
  readonly #running = new Set<Call>();

  constructor(pool: Pick<PostgresPool, "query">, width: number) {
    this.#pool = pool;
    this.#width = width;
  }

  async run(statement: Statement, limitMs: number): Promise<readonly Row[]> {
    const call: Call = {
      statement: { ...statement, query_timeout: limitMs },
      ...Promise.withResolvers(),
    };
    const waitMs = Math.min(limitMs + CONNECT_MS, TIMER_MS_MAX);
    const timer = setTimeout(
      () => call.reject(new Error(`no answer within ${waitMs / 1_000} s`)),
      waitMs,
    );
    this.#waiting.add(call);
    void this.#runNext();
    try {
      return await call.promise;
    } finally {
      clearTimeout(timer);
      this.#waiting.delete(call);
      this.#running.delete(call);
      void this.#runNext();
    }
  }

  /** Waits briefly for the statements that it has, and rejects the rest. */
  async close(): Promise<void> {
    const calls = [...this.#running, ...this.#waiting];
    const timer = setTimeout(() => {
      this.#waiting.clear();
      for (const { reject } of calls) reject(new Error("the store is closed"));
    }, CLOSE_MS);
    await Promise.allSettled(calls.map(({ promise }) => promise));
    clearTimeout(timer);
  }

  async #runNext(): Promise<void> {
    const [call] = this.#waiting;
    if (!call || this.#running.size >= this.#width) return;
    this.#waiting.delete(call);
    this.#running.add(call);
    try {
      call.resolve((await this.#pool.query(call.statement)).rows);
    } catch (error) {
      // The server has no further connection, so the statement waits for one that is in use.
      const isFull = (error as { code?: string }).code === "53300";
      if (isFull && this.#running.size > 1 && this.#running.delete(call)) {
        this.#waiting.add(call);
      } else call.reject(error);
    }
  }
}
