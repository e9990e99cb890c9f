/**
 * Limits how many statements a pool gets at once, and how long they take. The pool of a program may have one connection and
 * no time limits.
 *
 * @module
 */
import type { Row } from "../sql/sql.ts";
import type { AbandonedWrites, Query } from "./postgres_abandoned.ts";
import { CANCEL_MS, type Limit } from "./postgres_cancel.ts";
import type { Statement } from "./postgres_pool.ts";

/** How long statements may still take when the store closes, and how long it then takes to cancel the reads, in ms. */
const CLOSE_MS = 500, CLOSE_CANCEL_MS = 200;

/** Longest time limit, in ms. Their sum must fit a timer. */
export const LIMIT_MS_MAX = 2 ** 29;

interface Call extends Limit {
  readonly statement: Statement;
  readonly done: PromiseWithResolvers<readonly Row[]>;
  timer?: ReturnType<typeof setTimeout>;
  isSent?: boolean;
}

export class StatementQueue {
  readonly #query: Query;
  readonly #width: number;
  readonly #connectMs: number;
  readonly #abandoned: AbandonedWrites;
  readonly #waiting = new Set<Call>();
  readonly #running = new Set<Call>();

  constructor(
    query: Query,
    width: number,
    connectMs: number,
    abandoned: AbandonedWrites,
  ) {
    this.#abandoned = abandoned;
    this.#query = query;
    this.#width = width;
    this.#connectMs = connectMs;
  }

  async run(
    statement: Statement,
    limitMs: number,
    isWrite: boolean,
  ): Promise<readonly Row[]> {
    const ms = Math.min(limitMs, LIMIT_MS_MAX);
    const done: Call["done"] = Promise.withResolvers();
    const call: Call = { statement, ms, isWrite, done };
    this.#waiting.add(call);
    void this.#runNext();
    if (this.#waiting.has(call)) this.#giveUpLater(call);
    try {
      return await done.promise;
    } catch (error) {
      // Only the server's own errors have a severity, and show that the statement has ended there.
      const hasEnded = (error as { severity?: string }).severity !== undefined;
      if (isWrite && call.isSent && !hasEnded) this.#abandoned.add();
      throw error;
    } finally {
      clearTimeout(call.timer);
      this.#waiting.delete(call);
      this.#running.delete(call);
      void this.#runNext();
    }
  }

  /** Waits briefly for the statements that it has, and then gives them up. */
  async close(): Promise<void> {
    const calls = [...this.#running, ...this.#waiting];
    const timer = setTimeout(async () => {
      this.#waiting.clear();
      this.#running.clear();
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
      if (call.isWrite && this.#abandoned.mayExist) {
        await this.#abandoned.check(this.#query, call.ms);
        if (!this.#running.has(call)) return;
        this.#giveUpLater(call);
      }
      call.isSent = true;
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
