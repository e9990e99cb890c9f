/**
 * Requests that wait for the next snapshot of a durable actor.
 *
 * @module
 */
import type { Clock } from "../../ports/world.ts";
import type { Outcome } from "../record/message.ts";

/** How long a request waits, in ms. Shorter than an attempt to send a message. */
const WATCH_MS = 4_000;

export class Watchers {
  readonly #clock: Clock;
  readonly #onEnd: () => void;
  readonly #waiting = new Set<(outcome: Outcome) => void>();

  /** Calls `onEnd` whenever a request has ended. */
  constructor(clock: Clock, onEnd: () => void) {
    this.#clock = clock;
    this.#onEnd = onEnd;
  }

  get size(): number {
    return this.#waiting.size;
  }

  /** Resolves to the next outcome passed to `settle`, or to `done` after a while. */
  wait(): Promise<Outcome> {
    return new Promise((resolve) => {
      const settle = (outcome: Outcome) => {
        this.#clock.clearTimeout(timer);
        this.#waiting.delete(settle);
        resolve(outcome);
        this.#onEnd();
      };
      const stop = () => settle({ type: "done" });
      const timer = this.#clock.setTimeout(stop, WATCH_MS);
      this.#waiting.add(settle);
    });
  }

  /** Answers all waiting requests, each with an outcome of its own. */
  settle(outcome: () => Outcome): void {
    for (const settle of [...this.#waiting]) settle(outcome());
  }
}
