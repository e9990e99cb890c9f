/**
 * Groups addresses that one host can use, for limits per sender.
 *
 * @module
 */
import { canonical } from "../wire/addresses.ts";

/** An IPv4 address, or the first 64 bits of an IPv6 address: hosts choose the rest freely. */
export function subnetOf(address: string): string {
  return canonical(address).split("%")[0]!.split(":").slice(0, 4).join(":");
}
