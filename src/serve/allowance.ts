/**
 * Limits the calls, events and subscriptions that come in batches or on sockets, where no proxy can count them.
 *
 * @module
 */
import type { Clock } from "../ports/world.ts";
import { Refusal } from "./refusal.ts";
import type { ServeLimits } from "./types.ts";

/** A user may send this much ahead of the rate, in ms. */
const BURST_MS = 1_000;

/** Longest wait for the rate, in ms. It is well below the time after which a client repeats an event. */
const WAIT_MS_MAX = 5_000;

/** A user's unanswered events may fill the windows of so many pages or actors. */
const WINDOWS_MAX = 8;

/** For so many waiting events of a user, the server awaits the outcome, unless `unansweredEvents` allows more. */
const FOLLOWED_MAX = 2_048;

/** A longer event counts as several. */
const FOLLOWED_CHARS = 2_048;

/** A user may start the subscriptions of so many full clients at once. */
const CLIENTS_MAX = 4;

/** So many quiet users are kept, since most of them go on soon. */
const USES_MIN = 256;

type Limits = Required<
  Pick<ServeLimits, "eventsPerSecond" | "unansweredEvents" | "subscriptions">
>;

interface Use {
  unanswered: number;
  /** The attempts at events that wait at their actors. They don't count as `unanswered`. */
  followed: number;
  /** When the events so far would have been over at the allowed rate. */
  busyUntilMs: number;
  /** The same for subscriptions, which delay no event. */
  subscribingUntilMs: number;
}

export class Allowances {
  /** How many unanswered events a page may have for one actor. It is small enough that none waits too long for the rate. */
  readonly window: number;
  readonly #clock: Clock;
  readonly #limits: Limits;
  readonly #uses = new Map<unknown, Use>();
  #sweepAt = 0;

  constructor(clock: Clock, limits: Limits) {
    this.#clock = clock;
    this.#limits = limits;
    this.window = Math.min(limits.unansweredEvents, 2 * limits.eventsPerSecond);
  }

  /**
   * Counts an event of this user until {@linkcode answered}. Returns the time at which it may go on.
   *
   * @throws {Refusal} If the user has too many. Clients repeat the event later.
   */
  take(user: unknown): number {
    const { eventsPerSecond, unansweredEvents } = this.#limits;
    const nowMs = this.#clock.nowMs();
    const use = this.#uses.get(user) ?? this.#add(user, nowMs);
    const untilMs = Math.max(use.busyUntilMs, nowMs) + 1_000 / eventsPerSecond;
    if (
      untilMs - BURST_MS > nowMs + WAIT_MS_MAX ||
      use.unanswered >= WINDOWS_MAX * unansweredEvents
    ) {
      const detail = "This user has sent too many events";
      throw new Refusal("unavailable", detail, 429).with({ isPostponed: true });
    }
    use.unanswered++;
    use.busyUntilMs = untilMs;
    return untilMs - BURST_MS;
  }

  answered(user: unknown): void {
    this.#uses.get(user)!.unanswered--;
  }

  /**
   * Counts an attempt at a waiting event until the returned function is called. Call it before `answered`. An actor limits
   * its waiting events, but not how often each is repeated, and each attempt keeps its event in memory.
   *
   * @throws {Refusal} If the user has too many. The event stays at its actor, and its client asks again later.
   */
  follow(user: unknown, chars: number): () => void {
    const use = this.#uses.get(user)!, { unansweredEvents } = this.#limits;
    if (
      use.followed >= Math.max(FOLLOWED_MAX, WINDOWS_MAX * unansweredEvents)
    ) {
      throw new Refusal(
        "unavailable",
        "This user has too many events that wait",
      );
    }
    const count = Math.ceil(chars / FOLLOWED_CHARS);
    use.followed += count;
    return () => use.followed -= count;
  }

  /** Counts a subscription of this user, and returns 0. Beyond the rate, it returns after how many ms to ask again. */
  subscribe(user: unknown): number {
    const { eventsPerSecond, subscriptions } = this.#limits;
    const nowMs = this.#clock.nowMs(), costMs = 1_000 / eventsPerSecond;
    const use = this.#uses.get(user) ?? this.#add(user, nowMs);
    const untilMs = Math.max(use.subscribingUntilMs, nowMs) + costMs;
    const burstMs = Math.max(BURST_MS, CLIENTS_MAX * subscriptions * costMs);
    const waitMs = Math.round(untilMs - burstMs - nowMs);
    if (waitMs > 0) return waitMs;
    use.subscribingUntilMs = untilMs;
    return 0;
  }

  /** Undefined if that time has come. */
  until(atMs: number): Promise<void> | undefined {
    const ms = Math.round(atMs - this.#clock.nowMs());
    if (ms <= 0) return undefined;
    return new Promise((resolve) => this.#clock.setTimeout(resolve, ms));
  }

  #add(user: unknown, nowMs: number): Use {
    const uses = this.#uses;
    const use = {
      unanswered: 0,
      followed: 0,
      busyUntilMs: nowMs,
      subscribingUntilMs: nowMs,
    };
    if (uses.size > this.#sweepAt) {
      for (const [other, old] of uses) {
        const untilMs = Math.max(old.busyUntilMs, old.subscribingUntilMs);
        const isQuiet = old.unanswered === 0 && old.followed === 0;
        if (isQuiet && untilMs <= nowMs) uses.delete(other);
      }
      this.#sweepAt = 2 * uses.size + USES_MIN;
    }
    uses.set(user, use);
    return use;
  }
}
