/**
 * The number of the latest event that a keyed actor has got from each outbox, so that a retry counts once.
 *
 * Thousands of senders may retry together, after a lost connection or a crash of their node. So all recent ones are kept. Their
 * age counts only the seconds in which the actor takes events, since senders can't retry during a downtime.
 *
 * @module
 */
import type { Clock } from "../../ports/world.ts";

/** The senders that are kept at any age, and the limit for recent ones. */
export const SENDERS_MIN = 1_024, SENDERS_MAX = 32_768;

const RECENT_SECONDS = 60;

/** `age` is in seconds. */
export type PackedSenders =
  readonly (readonly [sender: string, n: number, age?: number])[];

export class Senders {
  /** The least recent first. */
  readonly #all = new Map<string, readonly [n: number, second: number]>();
  #second = 0;
  #nextSecondMs = -Infinity;

  constructor(packed: PackedSenders = []) {
    for (const [sender, n, age = 0] of packed) this.#all.set(sender, [n, -age]);
  }

  packed(): PackedSenders {
    return Array.from(
      this.#all,
      ([sender, [n, second]]) =>
        second < this.#second
          ? [sender, n, this.#second - second]
          : [sender, n],
    );
  }

  /** Notes an event. Returns whether it is new. */
  isNew(sender: string, n: number): boolean {
    const all = this.#all, last = all.get(sender);
    if (last && n <= last[0]) return false;
    all.delete(sender);
    all.set(sender, [n, this.#second]);
    if (all.size > SENDERS_MAX) all.delete(all.keys().next().value!);
    return true;
  }

  /** Forgets old senders. Call it for each event that the actor takes. */
  age(clock: Pick<Clock, "nowMs">): void {
    const all = this.#all;
    if (all.size <= SENDERS_MIN || clock.nowMs() < this.#nextSecondMs) return;
    this.#nextSecondMs = clock.nowMs() + 1_000;
    const lastOld = ++this.#second - RECENT_SECONDS;
    for (const [sender, [, second]] of all) {
      if (second > lastOld || all.size <= SENDERS_MIN) return;
      all.delete(sender);
    }
  }
}
