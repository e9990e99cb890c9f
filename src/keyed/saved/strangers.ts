/**
 * Warns of other hosts with which this one has only one of the two things that a saved type needs: a store and a connection.
 * With another store, keys still move, so nothing shows the mistake until one is loaded from an outdated row. Without a
 * connection, calls only time out.
 *
 * @module
 */
import { outsideTraces } from "../../protocol/tracing.ts";
import type { SavedParts } from "./parts.ts";

/** How long a host that has just started may take to get its first lease or to connect, in ms. */
const OPENING_MS = 5_000;

export class Strangers {
  readonly #parts: SavedParts;
  /**
   * For each other host, the timer of its warning. It is cleared once the host has both a lease and a connection, since a
   * pause or a network partition takes one of them away again.
   */
  readonly #timers = new Map<string, unknown>();
  #isClosed = false;

  constructor(parts: SavedParts) {
    this.#parts = parts;
  }

  /** Call it when hosts or leases have changed. */
  review(): void {
    const { store: { lease, access }, clock, copies } = this.#parts;
    const knowsLeases = lease.isHeld && !access.health.isFailing;
    const connected = this.#connected, { others } = lease;
    const leased = others.filter(({ saved, isStale, isTaking }) =>
      saved?.includes(copies.type.name) && isTaking && !isStale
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
          clock.setTimeout(() => this.#warn(node), OPENING_MS)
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
    const { store } = this.#parts;
    return store.savers().filter((node) => node !== store.node);
  }

  #warn(node: string): void {
    const { copies: { type: { name } }, publish } = this.#parts;
    const message = this.#connected.includes(node)
      ? `${node} saves ${name} too, but has no lease in this node's store. If it has another store, keys can be loaded with outdated states. Give all nodes that host a type the same store`
      : `${node} saves ${name} in the same store, but isn't connected to this node, so calls for the keys that it runs time out. Give all hosts the same distribution.cookie and a way to find each other, or make the type durable`;
    publish({ type: "store_warning", message });
  }
}
