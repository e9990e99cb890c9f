/**
 * A monotonic clock that stops while the program can't run.
 *
 * A laptop sleeps, a hypervisor pauses its guest, `SIGSTOP` stops the process, or a callback blocks the event loop. The
 * program reads nothing meanwhile, so the silence of its peers says nothing about them. Some systems count such time
 * and some don't. This clock never does, and its timers wait for the rest of their delay afterwards. So peers, members
 * and connections get their full time limits.
 *
 * While timers wait, the clock is read at least once a second. If two readings are much further apart, the program was
 * paused between them. Without timers nothing has a time limit, so the program sleeps until something happens.
 * A simulated clock announces its pauses, and is read only then. Fake timers have no pauses.
 *
 * @module
 */
import { hasFakeTimers } from "./clock.ts";
import type { Clock, World } from "./world.ts";

/** Longest interval between readings, in ms. */
const readEveryMs = 1_000;

/** Interval between readings from which on the program counts as paused, in ms. A busy program is late, too. */
const pauseMsMin = 3_000;

/** Age at which the system's date is read again, in ms. Busy nodes need the time more often than that. */
const dateAgeMsMax = 10;

/** Smallest change of the system's date that counts, in ms. Below it, dates of the same moment would differ. */
const dateChangeMsMin = 50;

/** A timer that is set again if a pause has made it fire early. */
interface AwakeTimer {
  /** Undefined once it has fired or was cleared. */
  armed: unknown;
}

/** Replaces the clock of `world` by one that stops while the program can't run. */
export function awake<Given extends World>(
  world: Given,
): Given & { readonly clock: AwakeClock } {
  return { ...world, clock: new AwakeClock(world.clock) };
}

export class AwakeClock implements Clock {
  readonly plain: Clock;
  readonly #clock: Clock;
  #readAtMs: number;
  #pausedMs = 0;
  /** Difference between the system's date and `nowMs`, in ms. */
  #aheadMs: number;
  /** When `#aheadMs` was read. */
  #datedAtMs: number;
  /** Number of timers that have not fired. */
  #waiting = 0;
  /** Whether `readUntil` was called, its promise has not settled, and the clock doesn't announce pauses. */
  #mayRead = false;
  /** The timer of the next reading; undefined while no timers wait. */
  #reading: unknown;

  /** Continues from the current time of `clock`; see {@linkcode readUntil}. */
  constructor(clock: Clock) {
    this.#clock = this.plain = clock;
    this.#readAtMs = clock.nowMs();
    this.#aheadMs = clock.wallMs() - this.#readAtMs;
    this.#datedAtMs = this.#readAtMs;
  }

  /** Notices pauses until `ended` settles. */
  readUntil(ended: Promise<unknown>): void {
    const unwatch = this.#clock.watchJumps?.(() => {
      if (this.#reading !== undefined || this.#waiting === 0) return;
      this.nowMs();
      this.#reading = this.#clock.setTimeout(this.#read, readEveryMs);
    });
    this.#mayRead = !unwatch;
    const stop = () => {
      unwatch?.();
      this.#mayRead = false;
      this.#clock.clearTimeout(this.#reading);
      this.#reading = undefined;
    };
    ended.then(stop, stop);
  }

  nowMs(): number {
    const readAtMs = this.#clock.nowMs();
    const passedMs = readAtMs - this.#readAtMs;
    this.#readAtMs = readAtMs;
    const wasPaused = this.#reading !== undefined && passedMs >= pauseMsMin;
    if (wasPaused) this.#pausedMs += passedMs - readEveryMs;
    const nowMs = readAtMs - this.#pausedMs;
    if (nowMs - this.#datedAtMs >= dateAgeMsMax) this.#readDate(nowMs);
    return nowMs;
  }

  /** The date at `atMs`. Uses the system's date of the latest `nowMs` call, so it costs one addition. */
  wallMs(atMs: number = this.nowMs()): number {
    return atMs + this.#aheadMs;
  }

  isAdvancing(): boolean {
    return this.#clock.isAdvancing?.() ?? false;
  }

  setTimeout(fire: () => void, givenMs: number): AwakeTimer {
    // Machines compute delays. NaN and negative ones are due at once, as on every platform.
    const delayMs = givenMs > 0 ? givenMs : 0;
    const dueAtMs = this.nowMs() + delayMs;
    const arm = (ms: number) => this.#clock.setTimeout(due, ms);
    const due = () => {
      const leftMs = dueAtMs - this.nowMs();
      // Platforms fire timers up to a millisecond early.
      if (leftMs > 1) return void (timer.armed = arm(leftMs));
      timer.armed = undefined;
      this.#waiting--;
      fire();
    };
    const timer: AwakeTimer = { armed: arm(delayMs) };
    this.#waiting++;
    if (this.#reading === undefined) this.#readLater(readEveryMs);
    return timer;
  }

  clearTimeout(timer: AwakeTimer | undefined): void {
    if (timer?.armed === undefined) return;
    this.#clock.clearTimeout(timer.armed);
    timer.armed = undefined;
    this.#waiting--;
  }

  get #watches(): boolean {
    return this.#mayRead && !hasFakeTimers();
  }

  #readLater(delayMs: number): void {
    if (this.#watches) {
      this.#reading = this.#clock.setTimeout(this.#read, delayMs);
    }
  }

  readonly #read = () => {
    // Follows other readings, so that one wake-up serves both.
    const leftMs = this.#readAtMs + readEveryMs - this.#clock.nowMs();
    if (leftMs > 1 && this.#watches) return this.#readLater(leftMs);
    this.nowMs();
    this.#reading = undefined;
    if (this.#waiting > 0) this.#readLater(readEveryMs);
  };

  #readDate(nowMs: number): void {
    this.#datedAtMs = nowMs;
    const aheadMs = this.#clock.wallMs() - nowMs;
    const changeMs = Math.abs(aheadMs - this.#aheadMs);
    if (changeMs >= dateChangeMsMin) this.#aheadMs = aheadMs;
  }
}
