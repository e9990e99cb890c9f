/**
 * The one rule for when a client retries: calls, lanes, subscriptions and the connection all wait here.
 *
 * Each waits longer with each of its own failures. In an outage they also take turns, so that one request probes for all.
 * `Retry-After` holds all of them back, and a browser that comes online or shows its tab ends the wait.
 *
 * @module
 */
import {
  DELAY_MS,
  DELAY_MS_MAX,
  QUICK_ATTEMPTS,
  RETRY_AFTER_MS_MAX,
  STABLE_MS,
} from "./limits.ts";
import { isTabHidden, listen, type Platform } from "./platform.ts";

/** The failures in a row of one caller, and when its latest attempt is due or has begun. */
interface Streak {
  failures: number;
  atMs: number;
}

export class Backoff {
  readonly #platform: Platform;
  readonly #streaks = new WeakMap<object, Streak>();
  /** Each function retries if its time has come, and otherwise sets its timer. */
  readonly #waiting = new Map<() => void, Streak>();
  /** The probes of an outage. Undefined while requests reach the server. */
  #outage: Streak | undefined;
  /** The end of `Retry-After`. */
  heldUntilMs = 0;

  constructor(platform: Platform) {
    this.#platform = platform;
  }

  /** Has jitter, so that the clients of a lost replica don't all return at once. */
  delayMs(
    failures: number,
    longestMs: number = failures <= QUICK_ATTEMPTS ? 1_000 : DELAY_MS_MAX,
  ): number {
    return Math.min(DELAY_MS * 2 ** (failures - 1), longestMs) *
      (1 - this.#platform.random() / 2);
  }

  /** Notes a failure of `caller`, and calls `retry` when its turn has come, unless the signal has aborted. */
  wait(caller: object, signal: AbortSignal, retry: () => void): void {
    if (signal.aborted) return;
    const { clock } = this.#platform, last = this.#streaks.get(caller);
    const isStable = !last || clock.nowMs() - last.atMs > STABLE_MS;
    const streak = this.#next(isStable ? 0 : last.failures);
    let timer: unknown;
    const end = (): void => {
      clock.clearTimeout(timer);
      signal.removeEventListener("abort", end);
      this.#waiting.delete(look);
      this.#listen();
    };
    const look = (): void => {
      const nowMs = clock.nowMs(), probeMs = this.#outage?.atMs ?? 0;
      const leftMs = Math.max(streak.atMs, probeMs, this.heldUntilMs) - nowMs;
      clock.clearTimeout(timer);
      if (leftMs >= 1) {
        timer = clock.setTimeout(look, leftMs);
        return;
      }
      streak.atMs = nowMs;
      this.#outage &&= this.#next(this.#outage.failures);
      end();
      retry();
    };
    this.#streaks.set(caller, streak);
    this.#waiting.set(look, streak);
    signal.addEventListener("abort", end);
    this.#listen();
    look();
  }

  succeeded(caller: object): void {
    this.#streaks.delete(caller);
  }

  /** `serve` itself has answered, which ends an outage. */
  reached(): void {
    if (this.#outage) this.#resume();
  }

  unreached(): void {
    this.#outage ??= { failures: 1, atMs: 0 };
  }

  /** Takes the value of `Retry-After`: seconds, or a date. */
  hold(retryAfter: string): void {
    const { clock, random } = this.#platform;
    const ms = isNaN(+retryAfter)
      ? Date.parse(retryAfter) - clock.wallMs()
      : +retryAfter * 1_000;
    const untilMs = clock.nowMs() +
      Math.min(ms, RETRY_AFTER_MS_MAX) * (1 + random() / 4);
    if (untilMs > this.heldUntilMs) this.heldUntilMs = untilMs;
  }

  #next(failures: number): Streak {
    const atMs = this.#platform.clock.nowMs() + this.delayMs(++failures);
    return { failures, atMs };
  }

  #resume(): void {
    this.#outage = undefined;
    for (const look of this.#waiting.keys()) look();
  }

  #listen(): void {
    listen(["online", "visibilitychange"], this.#wake, this.#waiting.size > 0);
  }

  readonly #wake = ({ type }: Event): void => {
    if (type !== "online" && isTabHidden()) return;
    for (const streak of this.#waiting.values()) {
      streak.failures = streak.atMs = 0;
    }
    this.#resume();
  };
}
