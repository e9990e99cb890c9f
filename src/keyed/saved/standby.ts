/**
 * Decides when a host stands by: it hands its keys over and takes none, because another host's store works, and its own fails or
 * it saves nothing. If the store fails for all hosts, the keys stay where they are.
 *
 * @module
 */

/** How long the reason for a change must last, in ms. Hosts notice the start and the end of an outage at different times. */
export const STEADY_MS = 3_000;

export interface Outlook {
  readonly hasStore: boolean;
  /** For each other host that takes keys, whether its store is known to work. */
  readonly takers: readonly boolean[];
}

export class Standby {
  #isOn = false;
  #changesAtMs = Infinity;

  get isOn(): boolean {
    return this.#isOn;
  }

  /** Updates `isOn`. Returns the time at which to call this again, even if nothing happens. */
  judge({ hasStore, takers }: Outlook, nowMs: number): number {
    // Without a taker, no key could run at all.
    if (takers.length === 0) this.#isOn = false;
    const hasReason = this.#isOn
      ? hasStore
      : !hasStore && takers.includes(true);
    const atMs = Math.min(this.#changesAtMs, nowMs + STEADY_MS);
    if (hasReason && nowMs < atMs) return this.#changesAtMs = atMs;
    if (hasReason) this.#isOn = !this.#isOn;
    return this.#changesAtMs = Infinity;
  }
}
