/**
 * The error for a message that exceeds its receiver's limits. It crosses nodes, so only its text identifies it.
 *
 * @module
 */

export function tooLargeText(
  what: "message" | "reply",
  from: string,
  to: string,
  why: string,
): string {
  return `A ${what} from ${from} is too large for ${to}: ${why}`;
}

export function isTooLarge(error: unknown): error is Error {
  return error instanceof Error &&
    /^A (message|reply) from \S+ is too large for /.test(error.message);
}
