/**
 * The budgets for crashes of the keys of a type. As for a spawned actor, a key that exceeds its own must wait.
 *
 * @module
 */
import { type Intensity, type Spending, spendOwn } from "../otp/strategy.ts";
import { AgeMap } from "../protocol/general/age_map.ts";

/** Limit of remembered keys. The one that crashed first gets a new budget. */
const CRASHED_MAX = 10_000;

export class Crashes {
  readonly #spent = new AgeMap<Spending>(CRASHED_MAX);

  /** Notes a crash. Returns how long the key must wait, in ms. */
  add(id: string, nowMs: number, intensity: Intensity): number {
    const spending = spendOwn(this.#spent.get(id), nowMs, intensity);
    this.#spent.set(id, spending);
    return Math.max(0, spending.resumesAtMs - nowMs);
  }

  /** From when on the key may start. */
  resumesAtMs(id: string): number {
    return this.#spent.get(id)?.resumesAtMs ?? -Infinity;
  }
}
