/**
 * Support for networks that programs wrote before failures had a destination.
 *
 * @module
 */

/** The `address:port` in the message of a failed send, or an empty string. */
export function destinationIn(message: string): string {
  return / to (\S+:\d+)/.exec(message)?.[1] ?? "";
}
