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

  /** Resolves after that time, or earlier when `endAll` or the returned `end` is called. */
  start(ms: number): { readonly over: Promise<undefined>; end(): void } {
    const { promise: over, resolve } = Promise.withResolvers<undefined>();
    if (this.#isClosed) {
      resolve(undefined);
      return { over, end: () => {} };
    }
    const end = () => {
      if (!this.#ends.delete(end)) return;
      this.#clock.clearTimeout(timer);
      resolve(undefined);
    };
    const timer = this.#clock.setTimeout(end, ms);
    this.#ends.add(end);
    return { over, end };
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
