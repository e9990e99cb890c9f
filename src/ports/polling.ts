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
  #wake: (() => void) | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get isOver(): boolean {
    return this.#isOver;
  }

  /** Resolves when the condition no longer holds, or `end` is called. */
  async waitWhile(isTrue: () => boolean): Promise<void> {
    while (!this.#isOver && isTrue()) {
      await new Promise<void>((next) => {
        this.#wake = next;
        this.#timer = this.#clock.setTimeout(next, CHECK_MS);
      });
    }
  }

  end(): void {
    this.#isOver = true;
    this.#clock.clearTimeout(this.#timer);
    this.#wake?.();
  }
}
