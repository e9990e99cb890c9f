/**
 * Admission control for `identify` or `authorize`. A call that was given up stays in the queue of the program's store,
 * and its client adds another, until every result comes too late. Only then does this limit the concurrency, to what the
 * store has recently achieved. A fixed limit would throttle healthy stores, and fill with calls that never return.
 *
 * @module
 */
import { currentContext } from "../ports/async_context.ts";
import { inTime } from "../ports/in_time.ts";
import type { Clock } from "../ports/world.ts";
import { Refusal, tooSlow } from "./refusal.ts";
import { isPromise } from "../api/validated.ts";

/** A timeout is an overload if so many users have had late results. With fewer, the cause lies with those users. */
const LATE_USERS_MIN = 4;

/** How long a late result counts, and how long a user stays slow, in ms. */
const OVERLOAD_MS = 120_000;

/** In an overload, so many calls may run, plus as many as have recently returned. */
const RUNNING_MIN = 4;

/** Parts of `identifyMs`: what counts as recent, which the store's latency then approaches; and the longest wait. */
const RECENT_PART = 0.2, WAIT_PART = 0.5;

/** From this part of `identifyMs` on, a result is late. So a growing queue shows before the first clients retry. */
const LATE_PART = 0.8;

type Hook<Value> = () => Value | PromiseLike<Value>;

export class Admission {
  /** The number of calls that wait. */
  waiting = 0;
  readonly #name: string;
  readonly #clock: Clock;
  readonly #limitMs: number;
  /** By user, and the users take turns. Unknown ones share the entry for undefined. */
  readonly #queues = new Map<unknown, (() => void)[]>();
  /** The users for whom a result has come late. */
  readonly #late: RecentUsers;
  /** The users for whom a call was given up. Other known users never wait. */
  readonly #slow: RecentUsers;
  /** Only in an overload. */
  readonly #returnedAtMs: number[] = [];
  #overloadedUntilMs: number | undefined;
  #running = 0;

  constructor(name: string, clock: Clock, limitMs: number) {
    this.#name = name;
    this.#clock = clock;
    this.#limitMs = limitMs;
    this.#late = new RecentUsers(clock);
    this.#slow = new RecentUsers(clock);
  }

  get isOverloaded(): boolean {
    return this.#clock.nowMs() < (this.#overloadedUntilMs ?? -Infinity);
  }

  /**
   * Calls the hook, within `limits.identifyMs`. Returns a promise only if the hook does, or has to wait. If the user is
   * undefined, `userIn` tells whose result it was.
   */
  run<Value>(
    user: unknown,
    hook: Hook<Value>,
    userIn: (result: Value) => unknown,
  ): Value | Promise<Value> {
    if (this.#hasRoom() || user !== undefined && !this.#slow.has(user)) {
      return this.#start(user, hook, userIn);
    }
    const context = currentContext();
    return this.#wait(
      user,
      () =>
        context.runInAsyncScope(async () =>
          await this.#start(user, hook, userIn)
        ),
    );
  }

  #hasRoom(): boolean {
    if (this.#overloadedUntilMs === undefined) return true;
    const nowMs = this.#clock.nowMs(), recent = this.#returnedAtMs;
    while (recent[0]! < nowMs - RECENT_PART * this.#limitMs) recent.shift();
    if (nowMs < this.#overloadedUntilMs) {
      return this.#running < RUNNING_MIN + recent.length;
    }
    this.#overloadedUntilMs = undefined;
    return true;
  }

  #start<Value>(
    user: unknown,
    hook: Hook<Value>,
    userIn: (result: Value) => unknown,
  ): Value | Promise<Value> {
    const result = hook();
    if (!isPromise(result)) return result;
    const startMs = this.#clock.nowMs();
    this.#running++;
    const work = Promise.resolve(result).then((value) => {
      const part = (this.#clock.nowMs() - startMs) / this.#limitMs;
      if (part >= LATE_PART) this.#late.add(user ?? userIn(value));
      if (part >= 1) this.#timedOut();
      else this.#returned(user);
      return value;
    });
    const giveUp = (): never => {
      this.#timedOut();
      this.#slow.add(user);
      throw tooSlow(this.#name, this.#limitMs);
    };
    // A call that was given up frees its place, since it may never return.
    return inTime(this.#clock, this.#limitMs, work, giveUp).finally(() => {
      this.#running--;
      this.#admit();
    });
  }

  #timedOut(): void {
    if (this.#late.count() < LATE_USERS_MIN) return;
    this.#overloadedUntilMs = this.#clock.nowMs() + OVERLOAD_MS;
  }

  #returned(user: unknown): void {
    if (!this.#queues.has(user)) this.#slow.delete(user);
    if (this.#overloadedUntilMs === undefined) return;
    const nowMs = this.#clock.nowMs();
    this.#returnedAtMs.push(nowMs);
    // Those who wait would overload the store again.
    if (this.waiting > this.#running) {
      this.#overloadedUntilMs = Math.max(
        this.#overloadedUntilMs,
        nowMs + this.#limitMs,
      );
    }
  }

  #wait<Value>(user: unknown, start: () => Promise<Value>): Promise<Value> {
    const queue = this.#queues.get(user) ?? [];
    this.#queues.set(user, queue);
    this.waiting++;
    return new Promise((resolve, reject) => {
      const turn = (): void => {
        this.#clock.clearTimeout(timer);
        resolve(start());
      };
      const timer = this.#clock.setTimeout(() => {
        queue.splice(queue.indexOf(turn), 1);
        if (queue.length === 0) this.#queues.delete(user);
        this.waiting--;
        const cause =
          `${this.#name} is overloaded, so a call has expired before it started`;
        reject(
          new Refusal("unavailable", "The server is overloaded").hiding(
            new Error(cause),
          ),
        );
      }, WAIT_PART * this.#limitMs);
      queue.push(turn);
    });
  }

  #admit(): void {
    while (this.waiting > 0 && this.#hasRoom()) {
      const [user, queue] = this.#queues.entries().next().value!;
      // The client of the newest call has the most patience left.
      const turn = queue.pop()!;
      this.#queues.delete(user);
      if (queue.length > 0) this.#queues.set(user, queue);
      this.waiting--;
      turn();
    }
  }
}

/** A set that forgets each user after `OVERLOAD_MS`. */
class RecentUsers {
  readonly #clock: Clock;
  readonly #untilMs = new Map<unknown, number>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  has(user: unknown): boolean {
    return (this.#untilMs.get(user) ?? -Infinity) > this.#clock.nowMs();
  }

  add(user: unknown): void {
    this.delete(user);
    this.#untilMs.set(user, this.#clock.nowMs() + OVERLOAD_MS);
    this.count();
  }

  /** Drops those whose time is up. */
  count(): number {
    for (const oldest of this.#untilMs.keys()) {
      if (this.has(oldest)) break;
      this.delete(oldest);
    }
    return this.#untilMs.size;
  }

  delete(user: unknown): void {
    this.#untilMs.delete(user);
  }
}
