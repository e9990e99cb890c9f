/**
 * Waits that can all be ended at once.
 *
 * @module
 */
import type { Clock } from "../../ports/world.ts";

export class Pauses {
  readonly #clock: Clock;
  readonly #ends = new Set<() => void>();
  #isClosed = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Resolves after that time, or earlier when `endAll` is called. */
  start(ms: number): Promise<void> {
    if (this.#isClosed) return Promise.resolve();
    return new Promise((resolve) => {
      const end = (): void => {
        this.#ends.delete(end);
        this.#clock.clearTimeout(timer);
        resolve();
      };
      const timer = this.#clock.setTimeout(end, ms);
      this.#ends.add(end);
    });
  }

  endAll(): void {
    for (const end of [...this.#ends]) end();
  }

  /** Ends all waits, and later ones at once. */
  close(): void {
    this.#isClosed = true;
    this.endAll();
  }
}
