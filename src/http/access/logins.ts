/**
 * Slows down password guessing: after a few failed logins from an address, each further failure is answered later, with
 * twice the delay. Correct credentials are never delayed, so nobody can lock out others behind the same proxy.
 *
 * @module
 */
import { inTime } from "../../ports/in_time.ts";
import type { Clock } from "../../ports/world.ts";
import { AgeMap } from "../../protocol/general/age_map.ts";
import { subnetOf } from "../../protocol/subnet.ts";

/** Failures without a delay, for typing errors. */
export const freeFailures = 5;

const delayMsMin = 1_000;

/** In ms. Proxies typically wait 30 to 60 s for a response. */
export const delayMsMax = 16_000;

/** An address without a failure for this long starts at zero again, in ms. */
const forgivenAfterMs = 600_000;

/** When full, the oldest is forgotten. */
const addressesMax = 4_096;

/** Responses delayed at one time, for all addresses: each holds a request and its connection. */
export const delayedMax = 64;

/** The failures in a row, and the time of the latest one. */
interface Attempts {
  readonly failures: number;
  readonly atMs: number;
}

export class Logins {
  readonly #clock: Clock;
  readonly #attempts = new AgeMap<Attempts>(addressesMax);
  /** Each function ends one delay. */
  readonly #delayed = new Set<() => void>();
  #hasEnded = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Counts a failed login. Returns the failures in a row and the delay for the response. */
  failed(address: string): { failures: number; delayMs: number } {
    const subnet = subnetOf(address), atMs = this.#clock.nowMs();
    const last = this.#attempts.get(subnet);
    const isRecent = last && atMs - last.atMs < forgivenAfterMs;
    const failures = isRecent ? last.failures + 1 : 1;
    this.#attempts.set(subnet, { failures, atMs });
    const delayMs = failures <= freeFailures
      ? 0
      : Math.min(delayMsMin * 2 ** (failures - freeFailures - 1), delayMsMax);
    return { failures, delayMs };
  }

  /** Resolves to true after the delay, or at once to false if too many responses are delayed already. */
  async delay(delayMs: number): Promise<boolean> {
    if (this.#hasEnded || this.#delayed.size >= delayedMax) return false;
    const { promise: ended, resolve: end } = Promise.withResolvers<void>();
    this.#delayed.add(end);
    await inTime(this.#clock, delayMs, ended);
    this.#delayed.delete(end);
    return true;
  }

  /** Ends all delays and refuses new ones. */
  end(): void {
    this.#hasEnded = true;
    for (const done of this.#delayed) done();
  }
}
