/**
 * One rhythm for all busy actors of a server. At each beat, the events that have gathered go on, and then the feeds ask
 * for news. A process that wakes for one event or one update needs several times as long for it as for one of many, and
 * many share a write to another node.
 *
 * @module
 */
import { afterMicrotasks } from "../ports/async_context.ts";
import type { Clock } from "../ports/world.ts";

/** Longest wait of an event, in ms. An actor with a timer of its own needs its events between two beats too. */
const GATHER_MS_MAX = 25;

/** Resolves when its timer fires. */
interface Wait extends PromiseWithResolvers<void> {
  timer?: unknown;
}

export class Beats {
  readonly #clock: Clock;
  readonly #updateMs: number;
  /** The time of the next beat, or else of the latest. */
  #atMs = -Infinity;
  #beat: Wait | undefined;
  #group: Wait | undefined;
  /** The actors whose feeds wait for the next beat. */
  #busy = new Set<string>();

  constructor(clock: Clock, updateMs: number) {
    this.#clock = clock;
    this.#updateMs = updateMs;
  }

  /** Resolves at the next beat. Until then, the actor counts as busy. */
  next(actor: string): Promise<void> {
    this.#busy.add(actor);
    return (this.#beat ??= this.#plan()).promise;
  }

  /** Resolves when the next group of events goes on. Undefined unless the actor is busy. */
  join(actor: string): Promise<void> | undefined {
    if (!this.#busy.has(actor)) return undefined;
    if (this.#group) return this.#group.promise;
    const group: Wait = this.#group = Promise.withResolvers();
    const leftMs = this.#atMs - this.#clock.nowMs();
    if (leftMs > GATHER_MS_MAX) {
      const ms = Math.floor(leftMs % GATHER_MS_MAX);
      group.timer = this.#clock.setTimeout(() => void this.release(), ms);
    }
    return group.promise;
  }

  /** Lets the waiting events go on now. An event that awaits the result comes after them. */
  release(): Promise<void> | undefined {
    const group = this.#group;
    this.#group = undefined;
    this.#clock.clearTimeout(group?.timer);
    group?.resolve();
    return group?.promise;
  }

  /** Call it when no feed is left. */
  stop(): void {
    this.#clock.clearTimeout(this.#beat?.timer);
    this.#atMs = -Infinity;
    this.#endWaits();
  }

  #endWaits(): void {
    this.#beat = undefined;
    this.#busy = new Set();
    void this.release();
  }

  /** Keeps the rhythm of the beat before, unless that is long ago. */
  #plan(): Wait {
    const clock = this.#clock, beat: Wait = Promise.withResolvers();
    const nowMs = clock.nowMs(), followingMs = this.#atMs + this.#updateMs;
    this.#atMs = followingMs > nowMs ? followingMs : nowMs + this.#updateMs;
    beat.timer = clock.setTimeout(() => {
      this.#endWaits();
      // The events are authorized in further microtasks, and their effects belong in this update.
      afterMicrotasks(beat.resolve);
    }, Math.floor(this.#atMs - nowMs));
    return beat;
  }
}
