/**
 * Validates IP addresses.
 *
 * @module
 */
import { isIP } from "node:net";

/** The name of an interface. `isIP` takes one of any length, but none with an underscore. */
const ZONE = /%[\w.-]{1,16}$/;

/** Whether a text is an IPv4 or IPv6 address. IPv6 may have a zone, as in `fe80::1%eth0`. */
export function isAddress(text: string): boolean {
  const address = text.includes(":") ? text.replace(ZONE, "") : text;
  return !address.includes("%") && isIP(address) !== 0;
}
