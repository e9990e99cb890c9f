/**
 * Limits how many statements a pool gets at once, and how long they take. The pool of a program may have one connection and
 * no time limits.
 *
 * @module
 */
import type { Row } from "../sql/sql.ts";
import { CANCEL_MS, type Limit } from "./postgres_cancel.ts";
import type { Statement } from "./postgres_pool.ts";

/** How long statements may still take when the store closes, and how long it then takes to cancel them, in ms. */
const CLOSE_MS = 500, CLOSE_CANCEL_MS = 200;

/** Longest time limit, in ms. Their sum must fit a timer. */
export const LIMIT_MS_MAX = 2 ** 29;

type Query = (statement: Statement, limit: Limit) => Promise<readonly Row[]>;

interface Call extends Limit {
  readonly statement: Statement;
  readonly done: PromiseWithResolvers<readonly Row[]>;
  timer?: ReturnType<typeof setTimeout>;
}

export class StatementQueue {
  readonly #query: Query;
  readonly #width: number;
  readonly #connectMs: number;
  readonly #waiting = new Set<Call>();
  readonly #running = new Set<Call>();

  constructor(query: Query, width: number, connectMs: number) {
    this.#query = query;
    this.#width = width;
    this.#connectMs = connectMs;
  }

  async run(statement: Statement, limitMs: number): Promise<readonly Row[]> {
    const ms = Math.min(limitMs, LIMIT_MS_MAX);
    const call: Call = { statement, ms, done: Promise.withResolvers() };
    this.#waiting.add(call);
    void this.#runNext();
    if (this.#waiting.has(call)) this.#giveUpLater(call);
    try {
      return await call.done.promise;
    } finally {
      clearTimeout(call.timer);
      this.#waiting.delete(call);
      this.#running.delete(call);
      void this.#runNext();
    }
  }

  /** Waits briefly for the statements that it has, and cancels the rest. */
  async close(): Promise<void> {
    const calls = [...this.#running, ...this.#waiting];
    const timer = setTimeout(async () => {
      this.#waiting.clear();
      await Promise.all(calls.map(({ cancel }) => cancel?.(CLOSE_CANCEL_MS)));
      for (const { done } of calls) {
        done.reject(new Error("the store is closed"));
      }
    }, CLOSE_MS);
    await Promise.allSettled(calls.map(({ done }) => done.promise));
    clearTimeout(timer);
  }

  /** For a statement that waits too long, and for a pool that ignores time limits. */
  #giveUpLater(call: Call): void {
    const waitMs = this.#connectMs + call.ms + CANCEL_MS;
    clearTimeout(call.timer);
    call.timer = setTimeout(
      () => call.done.reject(new Error(`no answer within ${waitMs / 1_000} s`)),
      waitMs,
    );
  }

  async #runNext(): Promise<void> {
    const [call] = this.#waiting;
    if (!call || this.#running.size >= this.#width) return;
    this.#waiting.delete(call);
    this.#running.add(call);
    // With the time from its wait, its place could be freed while it still has a connection.
    this.#giveUpLater(call);
    try {
      call.done.resolve(await this.#query(call.statement, call));
    } catch (error) {
      // The server has no further connection, so the statement waits for one that is in use.
      const isFull = (error as { code?: string }).code === "53300";
      if (isFull && this.#running.size > 1 && this.#running.delete(call)) {
        this.#waiting.add(call);
      } else call.done.reject(error);
    }
  }
}
