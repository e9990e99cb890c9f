/**
 * Passes on in groups the events for which no page waits, while they arrive in quick succession. A process that wakes for
 * each event needs several times as long for it as for one of a group, and a group shares a write to another node.
 *
 * @module
 */
import type { Clock } from "../ports/world.ts";

/** Longest time between two groups, in ms. A program that wants quicker updates gets a shorter one. */
const GAP_MS_MAX = 10;

export class Gathering {
  readonly #clock: Clock;
  readonly #gapMs: number;
  #leftAtMs = -Infinity;
  #group: PromiseWithResolvers<void> | undefined;
  #timer: unknown;

  constructor(clock: Clock, updateMs: number) {
    this.#clock = clock;
    this.#gapMs = Math.min(updateMs / 5, GAP_MS_MAX);
  }

  /** Resolves when the next group leaves. Undefined after a quiet time, when an event leaves at once. */
  join(): Promise<void> | undefined {
    if (this.#group) return this.#group.promise;
    const nowMs = this.#clock.nowMs(),
      ms = Math.floor(this.#leftAtMs + this.#gapMs - nowMs);
    if (ms <= 0) return void (this.#leftAtMs = nowMs);
    this.#timer = this.#clock.setTimeout(() => void this.release(), ms);
    return (this.#group = Promise.withResolvers()).promise;
  }

  /** Lets the waiting events leave now. An event that awaits the result comes after them. */
  release(): Promise<void> | undefined {
    const group = this.#group;
    if (!group) return undefined;
    this.#group = undefined;
    this.#clock.clearTimeout(this.#timer);
    this.#leftAtMs = this.#clock.nowMs();
    group.resolve();
    return group.promise;
  }
}
