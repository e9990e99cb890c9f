/**
 * Distinguishes datagrams of local clients from those of other nodes.
 *
 * gossiperl's clients may send to the overlay's own port, where a multicast overlay also receives datagrams of the
 * group. Nodes always send from that port, and clients from a loopback address and another port.
 *
 * @module
 */
import type { Endpoint } from "../../ports/world.ts";
import { isLoopback } from "../../wire/addresses.ts";
import type { MemberKind } from "./member.ts";

/** The socket that received a datagram, or `overlay_port` for a client's datagram on the group's socket. */
export type Side = "bridge" | "group" | "unicast" | "overlay_port";

/** Recognises clients on the group's socket. `port` is the overlay's port. */
export function sideOf(socket: Side, from: Endpoint, port: number): Side {
  const isClient = isLoopback(from.address) && from.port !== port;
  return socket === "group" && isClient ? "overlay_port" : socket;
}

/** The kind of member that sends such datagrams. */
export function kindOf(side: Side, { address }: Endpoint): MemberKind {
  if (side === "unicast") return isLoopback(address) ? "local" : "remote";
  return side === "group" ? "remote" : "local";
}
