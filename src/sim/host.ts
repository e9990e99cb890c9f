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
  /** The host's TCP network. TLS isn't simulated, so connections that ask for it are refused. */
  readonly tcp: TcpNetwork;
  readonly address: string;
  /**
   * The name of the host's network segment. Broadcasts reach only hosts on that segment, as do multicast datagrams with a
   * TTL of 1.
   */
  readonly segment: string;
  /** Open UDP sockets, listeners and connections. */
  readonly openSockets: readonly OpenSocket[];
  setInterface(state: InterfaceState): void;
  /**
   * Silently removes the host's sockets from their multicast groups, as some switches and drivers do. A socket receives
   * from its groups again after its `rejoin()`.
   */
  deafen(): void;
  /**
   * Makes TCP listeners stop accepting without an error, as Deno's do when the process runs out of file descriptors. To
   * recover, a program must close its listener and listen again.
   */
  deafenListeners(): void;
  /** Makes every attempt to bind a UDP or TCP socket on this host fail with `code`. Pass `null` to allow binding again. */
  refuseBinds(code: NetworkFailureCode | null): void;
  /** Makes every attempt to join a multicast group on this host fail with `code`. Pass `null` to allow joining again. */
  refuseJoins(code: NetworkFailureCode | null): void;
  /**
   * Breaks the host's UDP sockets that are bound to `port`, or all of them if you omit `port`. Each socket reports a
   * failed receive, and is unusable afterwards. Returns the number of sockets that it broke.
   */
  breakSockets(port?: number): number;
  /**
   * Ends all programs on the host, as `kill -9` does. A new node can start on the host at once.
   *
   * - The host's sockets close without calling their handlers, and its connections are reset.
   * - The pending timers of the host's clock never fire.
   * - The host's nodes can no longer write to their store, so other nodes take over their durable work after `lease_ms`.
   * - A call of the store that is under way may still take effect, but its node gets no answer. Only `list`, `count`
   *   and reads of logs still work, so that a test can use them.
   *
   * The simulation can't interrupt JavaScript, so running code continues until it waits for a timer, the network or the
   * store. A call that you make on a killed node times out if it needs such a wait. So does a call by one of its actors,
   * whose error handler then runs. A killed node's `stop()` only frees resources, and doesn't wait for running work.
   *
   * To simulate a power failure, call `setInterface("down")` first, so that peers don't notice the kill. Once the
   * interface is up again, a peer's connection is reset when the peer sends data.
   */
  kill(): void;
}

/**
 * The state of a simulated host's network interface. An interface that is `down` keeps its multicast memberships, and a
 * `deleted` one loses them. Setting `up` or `down` after `deleted` creates a new interface.
 */
export type InterfaceState = "up" | "down" | "deleted";

/** An open socket of a simulated host. Until it is bound, `address` and `port` are those that the program asked for. */
export interface OpenSocket extends Endpoint {
  /** Address of the socket's host. */
  readonly host: string;
}
