/**
 * Warns of other hosts with which this one has only one of the two things that a saved type needs: a store and a connection.
 * With another store, keys still move, so nothing shows the mistake until one is loaded from an outdated row. Without a
 * connection, calls only time out.
 *
 * @module
 */
import type { SavingStore } from "../../durable/saving_store.ts";
import type { Clock } from "../../ports/world.ts";
import { outsideTraces } from "../../protocol/tracing.ts";

/** How long a host that has just started may take to get its first lease or to connect, in ms. */
const OPENING_MS = 5_000;

export class Strangers {
  readonly #type: string;
  readonly #store: SavingStore;
  readonly #clock: Clock;
  readonly #warn: (message: string) => void;
  /**
   * For each other host, the timer of its warning. It is cleared once the host has both a lease and a connection, since a
   * pause or a network partition takes one of them away again.
   */
  readonly #timers = new Map<string, unknown>();
  #isClosed = false;

  constructor(
    type: string,
    store: SavingStore,
    clock: Clock,
    warn: (message: string) => void,
  ) {
    this.#type = type;
    this.#store = store;
    this.#clock = clock;
    this.#warn = warn;
  }

  /** Call it when hosts or leases have changed. */
  review(): void {
    const { lease, access } = this.#store, clock = this.#clock;
    const knowsLeases = lease.isHeld && !access.health.isFailing;
    const connected = this.#connected, { others } = lease;
    const leased = others.filter(({ saved, isStale, isTaking }) =>
      saved?.includes(this.#type) && isTaking && !isStale
    ).map(({ node }) => node);
    const all = knowsLeases && !this.#isClosed ? [...connected, ...leased] : [];
    for (const [node, timer] of this.#timers) {
      if (all.includes(node)) continue;
      clock.clearTimeout(timer);
      this.#timers.delete(node);
    }
    for (const node of all) {
      const timer = this.#timers.get(node) ??
        outsideTraces(() =>
          clock.setTimeout(() => this.#warn(this.#messageOf(node)), OPENING_MS)
        );
      this.#timers.set(node, timer);
      const hasLease = others.some((other) => other.node === node);
      if (hasLease && connected.includes(node)) clock.clearTimeout(timer);
    }
  }

  close(): void {
    this.#isClosed = true;
    this.review();
  }

  get #connected(): readonly string[] {
    return this.#store.savers().filter((node) => node !== this.#store.node);
  }

  #messageOf(node: string): string {
    return this.#connected.includes(node)
      ? `${node} saves ${this.#type} too, but has no lease in this node's store. If it has another store, keys can be loaded with outdated states. Give all nodes that host a type the same store`
      : `${node} saves ${this.#type} in the same store, but isn't connected to this node, so calls for the keys that it runs time out. Give all hosts the same distribution.cookie and a way to find each other, or make the type durable`;
  }
}
