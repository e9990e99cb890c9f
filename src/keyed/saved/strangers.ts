/**
 * Warns of hosts that save a type in another store than this node does. Keys still move between such hosts, so nothing else
 * shows the mistake until a key is loaded from an outdated row.
 *
 * @module
 */
import type { SavingStore } from "../../durable/saving_store.ts";
import type { Clock } from "../../ports/world.ts";
import { outsideTraces } from "../../protocol/tracing.ts";

/** How long a host that has just started may take to get its first lease, in ms. */
const OPENING_MS = 5_000;

export class Strangers {
  readonly #store: SavingStore;
  readonly #clock: Clock;
  readonly #warn: (node: string) => void;
  /** For each connected host, the timer of its warning. It is cleared at the first lease, since a paused node loses that again. */
  readonly #timers = new Map<string, unknown>();
  #isClosed = false;

  constructor(store: SavingStore, clock: Clock, warn: (node: string) => void) {
    this.#store = store;
    this.#clock = clock;
    this.#warn = warn;
  }

  /** Call it when hosts or leases have changed. */
  review(): void {
    const { node: own, lease, access } = this.#store, clock = this.#clock;
    const knowsLeases = lease.isHeld && !access.health.isFailing;
    const savers = knowsLeases && !this.#isClosed ? this.#store.savers() : [];
    for (const [node, timer] of this.#timers) {
      if (savers.includes(node)) continue;
      clock.clearTimeout(timer);
      this.#timers.delete(node);
    }
    const leased = [own, ...lease.others.map(({ node }) => node)];
    for (const node of savers) {
      const timer = this.#timers.get(node) ??
        outsideTraces(() =>
          clock.setTimeout(() => this.#warn(node), OPENING_MS)
        );
      this.#timers.set(node, timer);
      if (leased.includes(node)) clock.clearTimeout(timer);
    }
  }

  close(): void {
    this.#isClosed = true;
    this.review();
  }
}
