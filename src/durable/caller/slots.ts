/**
 * Limits how many deliveries of a node are under way. Under overload, messages then wait where they cost little, and those
 * that would be late are refused before any work is spent on them.
 *
 * @module
 */
import type { Clock } from "../../ports/world.ts";

/** Deliveries at once: enough to fill one group of appends while another is written. */
const SLOTS_MAX = 512;

/** How long deliveries must have been waiting until their pace says something, in ms. */
const MEASURED_MS = 1_000;

interface Waiter {
  readonly begin: () => void;
  next?: Waiter;
}

export class Slots {
  readonly #clock: Clock;
  #taken = 0;
  #first: Waiter | undefined;
  #last: Waiter | undefined;
  #waiting = 0;
  /** Since when deliveries have been waiting, and how many have begun since. */
  #sinceMs = 0;
  #begun = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** How long a further delivery would wait, in ms; 0 if few wait, or if that isn't known. */
  get waitMs(): number {
    if (this.#waiting < SLOTS_MAX || this.#begun === 0) return 0;
    const passedMs = this.#clock.nowMs() - this.#sinceMs;
    return passedMs < MEASURED_MS ? 0 : this.#waiting * passedMs / this.#begun;
  }

  /** Takes a slot. Returns a promise if the caller must wait for it. */
  take(): Promise<void> | undefined {
    if (this.#taken < SLOTS_MAX) return void this.#taken++;
    if (this.#waiting++ === 0) this.#begun = 0;
    return new Promise((begin) => {
      const waiter = { begin };
      if (this.#first) this.#last!.next = waiter;
      else this.#first = waiter;
      this.#last = waiter;
    });
  }

  /** Passes a slot on. */
  free(): void {
    const first = this.#first;
    if (!first) return void this.#taken--;
    this.#first = first.next;
    this.#waiting--;
    if (this.#begun++ === 0) this.#sinceMs = this.#clock.nowMs();
    first.begin();
  }
}
