/**
 * Finds the route and the source address of a datagram or segment.
 *
 * @module
 */

import type { Endpoint, UdpOptions } from "../ports/world.ts";
import { isAddress } from "../wire/address_syntax.ts";
import { isGroup, isLoopback, isUnspecified } from "../wire/addresses.ts";
import { isBroadcast, LOOPBACK_ADDRESS } from "./addresses.ts";
import type { InterfaceState } from "./host.ts";
import { isPort } from "../wire/gossiperl/kinds.ts";

export type Via = "loopback" | "interface";

export interface HostInterface {
  readonly address: string;
  readonly state: InterfaceState;
}

type RouteOptions = Pick<UdpOptions, "address" | "broadcast">;

/** The route of multicast datagrams for the interface that a socket chose; undefined if the host doesn't have it. */
export function groupsVia(
  host: HostInterface,
  interfaceAddress?: string,
): Via | undefined {
  const chosen = interfaceAddress ?? host.address;
  if (isLoopback(chosen) || chosen.endsWith("%lo")) return "loopback";
  if (host.state === "deleted") return undefined;
  const isOurs = chosen === host.address || isUnspecified(chosen) ||
    chosen.includes("%");
  return isOurs ? "interface" : undefined;
}

/** The route of a socket's datagram to `to`; undefined if there is none. */
export function route(
  host: HostInterface,
  options: RouteOptions,
  to: Endpoint,
  interfaceAddress?: string,
): Via | undefined {
  if (!isAddress(to.address) || !isPort(to.port)) return undefined;
  if (isLoopback(to.address)) return "loopback";
  if (to.address === host.address) {
    return host.state === "deleted" ? undefined : "loopback";
  }
  const isBarred = isLoopback(options.address) ||
    !options.broadcast && isBroadcast(to.address, host.address);
  const unicast = isBarred ? undefined : "interface";
  const way = isGroup(to.address) ? groupsVia(host, interfaceAddress) : unicast;
  return way === "interface" && host.state !== "up" ? undefined : way;
}

/** The source address that receivers see. */
export function sourceAddress(
  host: HostInterface,
  bound: string,
  to: string,
  via: Via,
): string {
  if (!isUnspecified(bound) && !isGroup(bound)) {
    return bound;
  }
  if (isLoopback(to)) return to;
  return via === "loopback" && to !== host.address
    ? LOOPBACK_ADDRESS
    : host.address;
}
