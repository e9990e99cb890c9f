/**
 * Lets commands take the names that `rookery top` prints.
 *
 * @module
 */

/** Returns `cart` for `cart/*`, and `mailer` for its children `mailer/* (render)`. Any other name stays as it is. */
export function withoutStar(name: string): string {
  return name.replace(/(?<=.)\/\*(\/.*| \(.*)?$/, "");
}
