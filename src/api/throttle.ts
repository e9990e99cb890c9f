/**
 * Reports the same thing once a second at most.
 *
 * @module
 */
import type { Clock } from "../ports/world.ts";

/** Time between two reports of the same thing, in ms. */
const PAUSE_MS = 1_000;

/** Different things that are reported within that time. More of them are not reported. */
const KEYS_MAX = 1_024;

interface Entry {
  /** How often it happened since the last report. */
  count: number;
  /** The latest report function; it gets the count. */
  report: (count: number) => void;
}

export class Throttle {
  readonly #clock: Pick<Clock, "setTimeout" | "clearTimeout">;
  /** What was reported lately, by key. */
  readonly #entries = new Map<string, Entry>();
  #timer: ReturnType<Clock["setTimeout"]> | undefined;

  constructor(clock: Pick<Clock, "setTimeout" | "clearTimeout">) {
    this.#clock = clock;
  }

  /**
   * Calls `report` with how often `key` happened since the last report: now, or once a second has passed.
   *
   * @returns False if it won't, because there are too many keys.
   */
  add(key: string, report: Entry["report"], count = 1): boolean {
    const entry = this.#entries.get(key);
    if (entry) {
      entry.count += count;
      entry.report = report;
      return true;
    }
    if (this.#entries.size >= KEYS_MAX) return false;
    this.#entries.set(key, { count: 0, report });
    this.#timer ??= this.#clock.setTimeout(() => this.#next(), PAUSE_MS);
    report(count);
    return true;
  }

  /** Reports what is left. */
  close(): void {
    this.#clock.clearTimeout(this.#timer);
    const entries = [...this.#entries.values()];
    this.#entries.clear();
    for (const { count, report } of entries) if (count > 0) report(count);
  }

  #next(): void {
    this.#timer = undefined;
    for (const [key, entry] of [...this.#entries]) {
      const { count, report } = entry;
      if (count === 0) this.#entries.delete(key);
      else {
        entry.count = 0;
        report(count);
      }
    }
    if (this.#entries.size === 0) return;
    this.#timer = this.#clock.setTimeout(() => this.#next(), PAUSE_MS);
  }
}
