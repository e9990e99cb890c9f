/**
 * A member gets its waiting events, or its gap, only once. So in its first seconds, it tells later listeners of a gap.
 *
 * @module
 */
import type { Clock } from "../ports/world.ts";
import { AgeMap } from "../protocol/general/age_map.ts";
import { subscriptionsFor } from "../protocol/overlay/patterns.ts";

/** Entries in each collection. */
const entriesMax = 4_096;

export class FirstSeconds {
  /** Whether a publisher knows a subscription of an earlier run, and whether one has reported a gap. */
  hasInherited = false;
  hasGap = false;
  readonly #clock: Clock;
  readonly #endsAtMs: number;
  /** The subscriptions for which events have arrived. Undefined stands for all. */
  #served: Set<string> | undefined = new Set();
  /** By their types, how many listeners have ended that need no further gap. One that answers a gap by listening again must not loop. */
  readonly #told = new AgeMap<number>(entriesMax);

  constructor(clock: Clock, seconds: number) {
    this.#clock = clock;
    this.#endsAtMs = clock.nowMs() + seconds * 1_000;
  }

  arrived(type: string): void {
    if (!this.#served || this.#served.has(type)) return;
    for (const each of subscriptionsFor(type)) this.#served.add(each);
    const isOver = this.#clock.nowMs() >= this.#endsAtMs;
    if (isOver || this.#served.size > entriesMax) this.#served = undefined;
  }

  /** Returns whether a new listener must get a gap. It needs none if it takes the place of one that has been told. */
  began(types: readonly string[]): boolean {
    if (!this.#isLate(types)) return false;
    const key = types.join(), count = this.#told.get(key) ?? 0;
    if (count > 0) this.#told.set(key, count - 1);
    return count === 0;
  }

  ended(types: readonly string[]): void {
    if (!this.#isLate(types)) return;
    const key = types.join();
    this.#told.set(key, (this.#told.get(key) ?? 0) + 1);
  }

  #isLate(types: readonly string[]): boolean {
    if (this.#clock.nowMs() >= this.#endsAtMs) return false;
    const isServed = (type: string): boolean => this.#served?.has(type) ?? true;
    return this.hasGap || this.hasInherited && types.some(isServed);
  }
}
