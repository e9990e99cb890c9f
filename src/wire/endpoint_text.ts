/**
 * Writes an address with its port.
 *
 * @module
 */

/** `10.0.0.1:6666`, or `[::1]:6666`: without brackets, the port would look like a part of an IPv6 address. */
export function endpointText(host: string, port: number): string {
  return host.includes(":") ? `[${host}]:${port}` : `${host}:${port}`;
}
