/**
 * The clocks of a simulated host: a test sets its date, and puts it to sleep.
 *
 * @module
 */
import type { Clock } from "../ports/world.ts";
import type { VirtualClock } from "./clock.ts";
import { uncounted } from "./deadlines.ts";

/** Precision of a current date in a floating-point number: fractions of a millisecond. */
const ticksPerMs = 4_096;

/** A pending timer, or one that was due while the host slept. */
interface HostTimer {
  armed: object | undefined;
  readonly due: () => void;
  unref(): void;
}

/** As in Node, the timer then holds nothing up: it fires, but isn't among `timersWaiting`. */
function unref(this: HostTimer): void {
  uncounted.add(this.due);
}

/**
 * The clock of a simulated host. Its `nowMs()` starts at 0, so that tests catch code that mistakes this monotonic time
 * for a date.
 */
export class HostClock implements Clock {
  #aheadMs = 0;
  readonly #listeners = new Set<() => void>();
  readonly #clock: VirtualClock;
  readonly #startMs: number;
  readonly #slept: (isAsleep: boolean) => void;
  /** Timers that were due while the host slept, in order; undefined while it is awake. */
  #missed: Set<HostTimer> | undefined;
  readonly #pending = new Set<HostTimer>();
  #programs = new AbortController();
  /** @internal */
  killed?: AbortSignal = this.#programs.signal;

  /**
   * Creates a host's clock that advances together with `clock`. It calls `slept` when the host falls asleep or wakes up,
   * and cancels its timers when `host` is killed.
   */
  constructor(
    clock: VirtualClock,
    slept: (isAsleep: boolean) => void,
    host?: { onKill?: () => void },
  ) {
    if (host) host.onKill = () => this.#kill();
    this.#clock = clock;
    this.#startMs = clock.nowMs();
    this.#slept = slept;
  }

  /**
   * How far the host's date is ahead of the simulation's, in ms. For example, -3,600,000 makes the host's clock an hour
   * slow. You can set it at any time.
   */
  get aheadMs(): number {
    return this.#aheadMs;
  }

  set aheadMs(ms: number) {
    this.#aheadMs = ms;
    for (const listener of this.#listeners) listener();
  }

  watchJumps(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  nowMs(): number {
    return this.#clock.nowMs() - this.#startMs;
  }

  wallMs(atMs: number = this.nowMs()): number {
    return this.#startMs + atMs + this.aheadMs;
  }

  isAdvancing(): boolean {
    return this.#clock.isAdvancing();
  }

  setTimeout(fire: () => void, delayMs: number): object {
    const due = () => {
      if (this.#missed) return void this.#missed.add(timer);
      this.#pending.delete(timer);
      fire();
    };
    // Round up to the precision of a date. Otherwise timers would fire early on this clock.
    const armed = this.#clock.setTimeout(
      due,
      Math.ceil(delayMs * ticksPerMs) / ticksPerMs,
    );
    const timer: HostTimer = { armed, due, unref };
    this.#pending.add(timer);
    return timer;
  }

  clearTimeout(timer: object | undefined): void {
    if (!timer) return;
    this.#clock.clearTimeout((timer as HostTimer).armed);
    this.#pending.delete(timer as HostTimer);
    this.#missed?.delete(timer as HostTimer);
  }

  /** Puts the host to sleep, like closing a laptop: no timers fire, and the interface is down. */
  sleep(): void {
    this.#missed ??= new Set();
    for (const listener of this.#listeners) listener();
    this.#slept(true);
  }

  /** Wakes the host, and brings its interface up. Timers that became due meanwhile fire when the simulation next advances. */
  wake(): void {
    const missed = this.#missed ?? [];
    this.#missed = undefined;
    this.#slept(false);
    for (const timer of missed) {
      timer.armed = this.#clock.setTimeout(timer.due, 0);
    }
  }

  #kill(): void {
    for (const timer of this.#pending) this.clearTimeout(timer);
    this.#programs.abort();
    this.#programs = new AbortController();
    this.killed = this.#programs.signal;
  }
}
