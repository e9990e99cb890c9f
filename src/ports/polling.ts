/**
 * Waits for conditions that nothing announces.
 *
 * @module
 */
import type { Clock } from "./world.ts";

/** Time between two checks, in ms. */
const CHECK_MS = 10;

/** Runs one wait at a time. */
export class Polling {
  readonly #clock: Clock;
  #isOver = false;
  #timer: unknown;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Resolves when the condition no longer holds, or at once after `end`. */
  async waitWhile(isTrue: () => boolean): Promise<void> {
    while (!this.#isOver && isTrue()) {
      await new Promise((next) =>
        this.#timer = this.#clock.setTimeout(next, CHECK_MS)
      );
    }
  }

  /** Leaves no timer behind. A wait that is under way never resolves. */
  end(): void {
    this.#isOver = true;
    this.#clock.clearTimeout(this.#timer);
  }
}
