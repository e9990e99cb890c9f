/**
 * Counts the events of datagrams in a simulated network, and passes them to watchers.
 *
 * @module
 */

import type { Clock, Endpoint } from "../ports/world.ts";

/** Why a datagram didn't arrive. */
export type DropReason =
  /** Random loss on the link. */
  | "loss"
  /** A partition separates sender and receiver. */
  | "partition"
  /** No host has the address. */
  | "no_host"
  /**
   * No socket of the host receives at that address and port. A datagram for a multicast group without members doesn't
   * count as dropped.
   */
  | "no_listener"
  /** The receiver's interface is down. */
  | "interface_down";

/** What happened to a datagram. */
export type NetworkEventKind = "sent" | "delivered" | "duplicated" | DropReason;

/** Reports to {@linkcode SimNetwork.watch} that a datagram was sent, delivered, duplicated or dropped. */
export interface NetworkEvent {
  /** When the event happened, in ms of virtual time. */
  readonly atMs: number;
  readonly what: NetworkEventKind;
  /**
   * The address of the host where the event happened. For a dropped datagram, it is the host that the datagram didn't
   * reach.
   */
  readonly at: string;
  readonly from: Endpoint;
  readonly to: Endpoint;
  /** The payload. It must not be changed. */
  readonly bytes: Uint8Array;
}

/** Numbers of datagrams since the network was created. */
export interface NetworkCounters {
  readonly sent: number;
  /** The number of datagrams that reached a socket. A multicast datagram counts once for each receiver. */
  readonly delivered: number;
  readonly duplicated: number;
  /** The number of datagrams that didn't arrive, for each reason. */
  readonly dropped: Readonly<Record<DropReason, number>>;
}

export class Tally {
  readonly #clock: Clock;
  readonly #watchers = new Set<(event: NetworkEvent) => void>();
  readonly #counts: Record<NetworkEventKind, number> = {
    sent: 0,
    delivered: 0,
    duplicated: 0,
    loss: 0,
    partition: 0,
    no_host: 0,
    no_listener: 0,
    interface_down: 0,
  };

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get counters(): NetworkCounters {
    const { sent, delivered, duplicated, ...dropped } = this.#counts;
    return { sent, delivered, duplicated, dropped };
  }

  /** Calls `see` for each event. Returns a function that ends this. */
  watch(see: (event: NetworkEvent) => void): () => void {
    const watcher = (event: NetworkEvent) => see(event);
    this.#watchers.add(watcher);
    return () => void this.#watchers.delete(watcher);
  }

  /** Counts an event and passes it to watchers. */
  note(
    what: NetworkEventKind,
    datagram: Pick<NetworkEvent, "from" | "to" | "bytes">,
    at: string,
  ): void {
    this.#counts[what]++;
    if (this.#watchers.size === 0) return;
    const { from, to, bytes } = datagram;
    const event = { atMs: this.#clock.nowMs(), what, at, from, to, bytes };
    for (const watcher of this.#watchers) watcher(event);
  }
}
