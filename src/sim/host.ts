/**
 * A host of the simulated network: a test opens sockets on it and makes them fail.
 *
 * A host has loopback (127.0.0.1) and one interface, `eth0`, which has the host's address. As on Linux:
 * - A _down_ interface keeps its address and group memberships, and works again when it is up.
 * - A _deleted_ interface loses both silently. Sends fail, and when the interface exists again, sockets receive from
 *   their groups only after `rejoin`.
 * - A socket bound to an address of the host receives no multicast or broadcast datagrams; one bound to the wildcard
 *   address does.
 * - If several sockets share a port, all receive multicast datagrams. A unicast datagram goes to the socket with the
 *   most specific address, and among equals to the last one bound.
 *
 * @module
 */

import type {
  Endpoint,
  NetworkFailureCode,
  TcpNetwork,
  UdpNetwork,
} from "../ports/world.ts";

/** A simulated host and its sockets. */
export interface SimHost extends UdpNetwork {
  /** TCP without TLS: connections with TLS are refused. */
  readonly tcp: TcpNetwork;
  readonly address: string;
  /** Name of the network segment. Broadcasts and multicast datagrams with a TTL of 1 stay on it. */
  readonly segment: string;
  /** Open UDP sockets, listeners and connections. */
  readonly openSockets: readonly OpenSocket[];
  setInterface(state: InterfaceState): void;
  /** Silently removes the sockets' group memberships, as some switches and drivers do. `rejoin` restores them. */
  deafen(): void;
  /**
   * Makes TCP listeners stop accepting without an error, as Deno's do when the process runs out of file descriptors.
   * They work again after they are rebound.
   */
  deafenListeners(): void;
  /** Makes each UDP and TCP bind fail with this code; `null` ends that. */
  refuseBinds(code: NetworkFailureCode | null): void;
  /** Makes each join fail with this code; `null` ends that. */
  refuseJoins(code: NetworkFailureCode | null): void;
  /**
   * Breaks the sockets bound to `port`, or all: each reports a failed receive and is useless afterwards. Returns their
   * number.
   */
  breakSockets(port?: number): number;
  /**
   * Ends all programs on the host, as `kill -9` does: sockets disappear without calling their owners, and connections
   * are reset. The pending timers of the host's clock never fire, and its nodes no longer reach their store, so other
   * nodes take over once the lease has run out. A new node can start on the host at once.
   *
   * Code that is running goes on until it waits for a timer, the network or the store. The same holds for calls that you
   * make on a killed node. That node's `stop()` waits for no work, and only frees resources.
   *
   * If the interface is down, peers don't notice, as after a power failure. Their connections are reset when they send
   * to the host and it is up again.
   */
  kill(): void;
}

/** Setting `up` or `down` after `deleted` creates a new interface. */
export type InterfaceState = "up" | "down" | "deleted";

/** An open socket. Until it is bound, the address and port are the requested ones. */
export interface OpenSocket extends Endpoint {
  /** Address of the socket's host. */
  readonly host: string;
}
