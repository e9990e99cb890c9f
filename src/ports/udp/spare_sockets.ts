/**
 * An overlay binds some addresses that it can do without. Such a spare socket gives way to an overlay that needs its port,
 * in any process of this host. The request is a datagram of one byte, from the socket's own address.
 *
 * @module
 */
import type { Endpoint, UdpOptions } from "../world.ts";

export interface YieldingOptions extends UdpOptions {
  /** Whether to ask for the port if it is in use. */
  readonly isNeeded?: boolean;
  /** Whether its owner waits for the port if that is in use. */
  readonly takesTurns?: boolean;
  /** Makes the socket a spare one. Called when another asks for its port. */
  readonly giveWay?: () => void;
}

/** The options of a spare socket on another address. */
export function spare(
  options: UdpOptions,
  address: string,
  giveWay: () => void,
): YieldingOptions {
  return { ...options, address, isNeeded: false, giveWay };
}

/** Whether a datagram is such a request. An overlay that needs the port ignores it, and doesn't count it as malformed. */
export function asksForPort(
  { address, isNeeded, giveWay }: YieldingOptions,
  bytes: Uint8Array,
  from: Endpoint,
): boolean {
  return bytes.length === 1 && from.address === address &&
    (isNeeded || giveWay !== undefined);
}
