/**
 * Keeps the passwords of databases out of messages.
 *
 * @module
 */

/**
 * Hides what may be a password in a URL or after `password=`. Mistyped URLs have any character in theirs, so it rather hides
 * too much.
 */
export function withoutPassword(text: string): string {
  return text
    .replace(/((?:password|pwd)\s*=).*/gi, "$1***")
    .replace(/(:\/\/[^:/\s]*:|[^\s:]{2}:(?!\/\/|\s)).*@/g, "$1***@");
}
