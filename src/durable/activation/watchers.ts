/**
 * Requests that wait for the next snapshot of durable actors. They keep no actor in memory, and read no state.
 *
 * The followers of logs count as watchers too, since the same polls wake them.
 *
 * @module
 */
import type { Clock } from "../../ports/world.ts";
import { LastAnswers } from "../actor/last_answers.ts";
import type { Outcome } from "../format/message.ts";
import type { LogAccess } from "../store/log_access.ts";

interface Watcher {
  /** The latest state that it knows. */
  seq: number;
  /** Whether it waits only for an answer to an owed request, and needs no snapshot. */
  readonly isForAnswers: boolean;
  readonly settle: (outcome: Outcome) => void;
}

const unchanged: Outcome = { type: "done", isUnchanged: true };

export class Watchers {
  logs: LogAccess | undefined;
  readonly lastAnswers: LastAnswers = new LastAnswers();
  readonly #clock: Clock;
  readonly #seqOf: (id: string) => Promise<number>;
  readonly #waiting = new Map<string, Set<Watcher>>();

  constructor(clock: Clock, seqOf: (id: string) => Promise<number>) {
    this.#clock = clock;
    this.#seqOf = seqOf;
  }

  get isEmpty(): boolean {
    return this.#waiting.size === 0 && !this.logs?.followed.size;
  }

  get ids(): Iterable<string> {
    return new Set([
      ...this.#waiting.keys(),
      ...this.logs?.followed.keys() ?? [],
    ]);
  }

  has(id: string): boolean {
    return this.#waiting.has(id) || this.logs?.followed.has(id) === true;
  }

  /** Resolves to a snapshot after `seq`, or to `done` if the caller must read it or wait again. */
  wait(
    id: string,
    seq: number,
    waitMs: number,
    signal?: AbortSignal,
    isForAnswers = false,
  ): Promise<Outcome> {
    return new Promise((resolve) => {
      const all = this.#waiting.get(id) ?? new Set();
      const settle = (outcome: Outcome): void => {
        if (!all.delete(watcher)) return;
        if (all.size === 0) this.#waiting.delete(id);
        this.#clock.clearTimeout(timer);
        signal?.removeEventListener("abort", stop);
        resolve(outcome);
      };
      const watcher = { seq, isForAnswers, settle };
      const stop = (): void => settle(unchanged);
      const timer = waitMs < Infinity
        ? this.#clock.setTimeout(stop, waitMs)
        : undefined;
      signal?.addEventListener("abort", stop);
      this.#waiting.set(id, all.add(watcher));
    });
  }

  /** This node has stored a state. Each request gets an outcome of its own. */
  stored(id: string, seq: number, view: () => Outcome): void {
    for (const watcher of this.#waiting.get(id) ?? []) {
      if (watcher.seq >= seq) continue;
      if (!watcher.isForAnswers) watcher.settle(view());
      // An append of another replica may have brought an answer.
      else if (++watcher.seq < seq) watcher.settle({ type: "done" });
    }
  }

  /** This node has stored a state that ends the wait for an owed request. */
  answered(id: string): void {
    for (const { isForAnswers, settle } of this.#waiting.get(id) ?? []) {
      if (isForAnswers) settle({ type: "done" });
    }
  }

  /** Ends the requests for an actor that has changed in the store. */
  async check(id: string): Promise<void> {
    this.logs?.changed(id);
    const asked = [...this.#waiting.get(id) ?? []];
    if (asked.length === 0) return;
    // If the store fails, so does the read that follows, which reports it.
    const latest = await this.#seqOf(id).catch(() => undefined);
    for (const { seq, settle } of asked) {
      if (seq !== latest) settle({ type: "done" });
    }
  }

  /** Makes all subscribers and followers read again, since the same `seq` may now be another state. `isRewound` if a loss is known. */
  reread(isRewound: boolean): void {
    this.release(isRewound ? { type: "done", isRewound } : { type: "done" });
    this.logs?.wentBack();
  }

  /** Ends all requests, so that they are made again at the right node. */
  release(outcome: Outcome = unchanged): void {
    for (const all of this.#waiting.values()) {
      for (const { settle } of all) settle(outcome);
    }
  }
}
