/**
 * Keeps one user's burst from blocking the event loop. A call to a local actor needs only microtasks, so nothing else
 * would run until the last call of a batch is done.
 *
 * @module
 */
import { afterMicrotasks } from "../ports/async_context.ts";
import type { Clock } from "../ports/world.ts";

/** How long bursts may run before timers and I/O get a turn, in ms. */
const SLICE_MS = 10;

/** So many tasks of a user start in one round. Their cost shows only later, so the clock can't decide that alone. */
const TASKS_MAX = 16;

/** So many go on after a yield. A batch starts two events in a slice, and their answers, which hold whole states, must keep up. */
const RESUMED_TASKS = 4;

/** A round lasts until the microtasks are done. A user's first task in a round never waits. */
export class TimeSlices {
  readonly #clock: Clock;
  /** The tasks that each user has started in this round. Undefined between slices. */
  #started: Map<unknown, number> | undefined;
  readonly #waiting = new Map<unknown, (() => void)[]>();
  #endsAtMs = 0;
  #isYielding = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Undefined if the task may start now. The tasks of one user start in order. */
  turn(user: unknown): Promise<void> | undefined {
    if (!this.#waiting.has(user)) {
      const started = this.#started ?? this.#beginRound();
      const count = started.get(user) ?? 0;
      if (count === 0 || count < TASKS_MAX && this.#hasTime()) {
        return void started.set(user, count + 1);
      }
      this.#waiting.set(user, []);
    }
    return new Promise((start) => this.#waiting.get(user)!.push(start));
  }

  #hasTime(): boolean {
    return this.#clock.nowMs() < this.#endsAtMs;
  }

  #beginRound(): Map<unknown, number> {
    if (!this.#started) this.#endsAtMs = this.#clock.nowMs() + SLICE_MS;
    afterMicrotasks(this.#endRound);
    return this.#started = new Map();
  }

  readonly #endRound = (): void => {
    const isDue = this.#waiting.size > 0 && !this.#isYielding;
    if (isDue && this.#hasTime()) return this.#resume(TASKS_MAX);
    this.#started = undefined;
    if (!isDue) return;
    this.#isYielding = true;
    this.#clock.setTimeout(() => {
      this.#isYielding = false;
      this.#resume(RESUMED_TASKS);
    }, 0);
  };

  #resume(count: number): void {
    const started = this.#beginRound();
    for (const [user, waiting] of this.#waiting) {
      const tasks = waiting.splice(0, count);
      started.set(user, tasks.length);
      if (waiting.length === 0) this.#waiting.delete(user);
      for (const start of tasks) start();
    }
  }
}
