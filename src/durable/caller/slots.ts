/**
 * Limits how many deliveries of a node are under way. Under overload, messages then wait where they cost little, and those
 * that would be late are refused before any work is spent on them.
 *
 * Senders take turns, so that a parent with hundreds of children doesn't hold up other actors.
 *
 * @module
 */
import type { Clock } from "../../ports/world.ts";

/** How long deliveries must have been waiting until their pace says something, in ms. */
const MEASURED_MS = 1_000;

interface Waiter {
  readonly begin: () => void;
  next?: Waiter;
}

export class Slots {
  readonly #clock: Clock;
  readonly #count: number;
  #taken = 0;
  /** By sender. The one whose turn it is comes first. */
  readonly #queues = new Map<string, { first: Waiter; last: Waiter }>();
  #waiting = 0;
  /** Since when deliveries have been waiting, and how many have begun since. */
  #sinceMs = 0;
  #begun = 0;

  constructor(clock: Clock, count: number) {
    this.#count = count;
    this.#clock = clock;
  }

  /** How long a further delivery would wait, in ms; 0 if few wait, or if that isn't known. */
  get waitMs(): number {
    if (this.#waiting < this.#count || this.#begun === 0) return 0;
    const passedMs = this.#clock.nowMs() - this.#sinceMs;
    return passedMs < MEASURED_MS ? 0 : this.#waiting * passedMs / this.#begun;
  }

  /** Takes a slot. Returns a promise if the caller must wait for it. */
  take(from: string): Promise<void> | undefined {
    if (this.#taken < this.#count) return void this.#taken++;
    if (this.#waiting++ === 0) this.#begun = 0;
    return new Promise((begin) => {
      const waiter = { begin }, queue = this.#queues.get(from);
      if (queue) queue.last = queue.last.next = waiter;
      else this.#queues.set(from, { first: waiter, last: waiter });
    });
  }

  /** Passes a slot on. */
  free(): void {
    if (this.#waiting === 0) return void this.#taken--;
    const [from, queue] = this.#queues.entries().next().value!;
    const { first } = queue;
    this.#queues.delete(from);
    if (first.next) {
      queue.first = first.next;
      this.#queues.set(from, queue);
    }
    this.#waiting--;
    if (this.#begun++ === 0) this.#sinceMs = this.#clock.nowMs();
    first.begin();
  }
}
