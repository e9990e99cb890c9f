/**
 * A virtual clock, which a test moves forward.
 *
 * `advance` fires all timers on the way in order, each at its own time. So a timer that sets another one works as in
 * real time. (XState's `SimulatedClock` jumps to the end instead.)
 *
 * @module
 */

import { setImmediate } from "node:timers";
import type { Clock } from "../ports/world.ts";
import { type Deadline, Deadlines } from "./deadlines.ts";

/** Default start of virtual time: 2025-01-01T00:00:00Z, so that all runs have the same dates. */
export const VIRTUAL_EPOCH_MS: number = Date.UTC(2025, 0, 1);

/**
 * The default limit on how many timers a {@linkcode VirtualClock} fires at one instant. Beyond the limit, the clock
 * throws, because a timer probably keeps setting itself again without a delay.
 */
export const TIMERS_AT_ONCE_MAX = 1_000_000;

/** Options for {@linkcode VirtualClock}. */
export interface VirtualClockOptions {
  /** Start of virtual time, in ms since the Unix epoch. Default: the start of 2025 in UTC. */
  readonly startMs?: number;
  /**
   * How many timers may fire at one instant. Beyond that, the clock assumes an endless loop and throws. Default: 1,000,000.
   */
  readonly timersAtOnceMax?: number;
}

/**
 * A clock that a test moves forward; also an XState `Clock`.
 *
 * @example
 * ```ts
 * import { VirtualClock } from "rookery/sim";
 * import assert from "node:assert/strict";
 *
 * const clock = new VirtualClock();
 * const seen: number[] = [];
 * clock.setTimeout(() => seen.push(2), 20);
 * clock.setTimeout(() => seen.push(1), 10);
 * clock.advance(15);
 * assert.deepEqual(seen, [1]);
 * clock.advance(5);
 * assert.deepEqual(seen, [1, 2]);
 * ```
 */
export class VirtualClock implements Clock {
  readonly #deadlines = new Deadlines();
  readonly #timersAtOnceMax: number;
  #nowMs: number;
  #armed = 0;
  #advancing = false;
  #starting = 0;

  constructor(options: VirtualClockOptions = {}) {
    this.#nowMs = options.startMs ?? VIRTUAL_EPOCH_MS;
    this.#timersAtOnceMax = options.timersAtOnceMax ?? TIMERS_AT_ONCE_MAX;
  }

  /** Milliseconds since the Unix epoch, in virtual time. */
  nowMs(): number {
    return this.#nowMs;
  }

  /**
   * Returns the virtual date, in ms since the Unix epoch. On this clock, the date equals `nowMs()`, so an `atMs` that
   * you pass is returned unchanged. To give one host a different date, set `aheadMs` on its `HostClock`.
   */
  wallMs(atMs: number = this.#nowMs): number {
    return atMs;
  }

  /** Whether a call such as `advance` is moving the clock forward right now. */
  isAdvancing(): boolean {
    return this.#advancing || this.#starting > 0;
  }

  /** Number of pending timers. If it isn't 0 after everything was closed, something leaks. */
  get timersWaiting(): number {
    return this.#deadlines.size;
  }

  /** Calls `fire` once after `delayMs`, never synchronously. Returns a timer for `clearTimeout`. */
  setTimeout(fire: () => void, delayMs: number): object {
    const dueMs = this.#nowMs + (delayMs > 0 ? delayMs : 0);
    const deadline: Deadline = { dueMs, age: this.#armed++, fire, place: -1 };
    this.#deadlines.add(deadline);
    return deadline;
  }

  /** Cancels a timer; ignores unknown and expired ones. */
  clearTimeout(timer: object | undefined): void {
    if (timer) this.#deadlines.remove(timer as Deadline);
  }

  /**
   * Moves time forward by `ms` and fires the timers that are due, in order.
   *
   * @throws {Error} If time is already being advanced. If a timer's callback throws, `advance` throws that error, and the
   * clock stays at that timer's time.
   */
  advance(ms: number): void {
    this.advanceTo(this.#nowMs + ms);
  }

  /** Moves time forward to `atMs` and fires the timers that are due, in order. */
  advanceTo(atMs: number): void {
    for (const _fired of this.#fireUntil(atMs));
  }

  /**
   * Moves time forward until `holds()` returns true, but at most by `limitMs`. Calls `holds` after each timer, and returns
   * whether it became true.
   */
  runUntil(holds: () => boolean, limitMs: number): boolean {
    if (isMet(holds)) return true;
    for (const _fired of this.#fireUntil(this.#nowMs + limitMs)) {
      if (isMet(holds)) return true;
    }
    return false;
  }

  /**
   * Moves time forward by `ms` and fires the timers that are due. Unlike `advance`, it lets pending promises settle at the
   * start and after each timer, so use it for asynchronous code.
   */
  async advanceAsync(ms: number): Promise<void> {
    await this.runUntilAsync(() => false, ms);
  }

  /**
   * Moves time forward until `holds()` returns true, but at most by `limitMs`. Returns whether `holds()` became true.
   * Unlike `runUntil`, it lets pending promises settle at the start and after each timer.
   */
  async runUntilAsync(holds: () => boolean, limitMs: number): Promise<boolean> {
    const endMs = this.#nowMs + limitMs;
    await this.#start();
    if (isMet(holds)) return true;
    for (const _fired of this.#fireUntil(endMs)) {
      await promisesSettle();
      if (isMet(holds)) return true;
    }
    return false;
  }

  /**
   * Moves time forward, 10 ms at a time, until `promise` settles, and returns its value.
   *
   * @throws What `promise` rejects with; an `Error` if it has not settled after `limitMs`, which is 60,000 by default.
   */
  async settle<Value>(
    promise: Promise<Value>,
    limitMs: number = 60_000,
  ): Promise<Value> {
    let isSettled = false;
    const settled = () => void (isSettled = true);
    promise.then(settled, settled);
    const endMs = this.#nowMs + limitMs;
    await this.#start();
    while (!isSettled && this.#nowMs < endMs) await this.advanceAsync(10);
    if (isSettled) return await promise;
    throw new Error(
      `The promise did not settle within ${limitMs} ms of virtual time`,
    );
  }

  /** Lets promises settle before time moves. What they do can already count on its timers. */
  async #start(): Promise<void> {
    this.#starting++;
    await promisesSettle();
    this.#starting--;
  }

  /** Fires one timer after the other, and gives the caller a turn after each. */
  *#fireUntil(endMs: number): Generator<void> {
    if (this.#advancing) {
      throw new Error(
        "Cannot advance the clock: it is already advancing, perhaps because a timer called this",
      );
    }
    this.#advancing = true;
    try {
      let firedAtOnce = 0;
      for (let due = this.#takeDue(endMs); due; due = this.#takeDue(endMs)) {
        firedAtOnce = due.dueMs > this.#nowMs ? 1 : firedAtOnce + 1;
        if (firedAtOnce > this.#timersAtOnceMax) throw this.#standsStill();
        this.#nowMs = due.dueMs;
        due.fire();
        yield;
      }
      this.#nowMs = Math.max(this.#nowMs, endMs);
    } finally {
      this.#advancing = false;
    }
  }

  #takeDue(endMs: number): Deadline | undefined {
    const { first } = this.#deadlines;
    if (!first || first.dueMs > endMs) return undefined;
    this.#deadlines.remove(first);
    return first;
  }

  #standsStill(): Error {
    return new Error(
      `Cannot advance the clock: ${this.#timersAtOnceMax} timers fired at one instant. Does one set itself again without a delay?`,
    );
  }
}

/** The next turn of the real event loop starts after all promises have settled that can. */
function promisesSettle(): Promise<void> {
  return new Promise((resolve) => void setImmediate(resolve));
}

function isMet(holds: () => boolean): boolean {
  const result: unknown = holds();
  if (!(result instanceof Promise)) return !!result;
  throw new TypeError("The condition of runUntil can't be async");
}
