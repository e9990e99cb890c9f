/**
 * Classifies addresses in a simulated network. For broadcasts, segments are /24 networks. Everything else is as in IPv4
 * and IPv6.
 *
 * @module
 */
import { isUnspecified } from "../wire/addresses.ts";

export const LOOPBACK_ADDRESS = "127.0.0.1";

/** Whether two addresses can't be bound to the same port. */
export function overlap(a: string, b: string): boolean {
  return a === b || isUnspecified(a) || isUnspecified(b);
}

/** Whether an address is a broadcast on the segment of `own`. */
export function isBroadcast(address: string, own: string): boolean {
  if (address === "255.255.255.255") return true;
  return !own.includes(":") && address === own.replace(/\.\d+$/, ".255");
}
