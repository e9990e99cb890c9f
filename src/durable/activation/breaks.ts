/**
 * Gives the event loop a turn between the effects of many actors. Those of one group of appends would otherwise run in a row,
 * and together block the process for longer than its lease.
 *
 * @module
 */
import type { Clock } from "../../ports/world.ts";

/** Time in effects between two breaks, in ms. */
const STRETCH_MS = 50;

export class Breaks {
  readonly #clock: Clock;
  #spentMs = 0;
  /** Resolves at the end of the current break; undefined without one. */
  current: Promise<void> | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Performs effects, and begins a break if it is time for one. */
  count(perform: () => void): void {
    const startMs = this.#clock.nowMs();
    perform();
    this.#spentMs += this.#clock.nowMs() - startMs;
    if (this.#spentMs < STRETCH_MS) return;
    this.#spentMs = 0;
    this.current ??= new Promise((resolve) =>
      this.#clock.setTimeout(() => {
        this.current = undefined;
        resolve();
      }, 1)
    );
  }
}
