/**
 * Names of steps in messages.
 *
 * @module
 */

/** How many steps a message lists. */
const NAMES_MAX = 20;

/** `"a", "b" and 3 more`. `others` is the number of further steps, whose names are unknown. */
export function listOf(names: readonly string[], others = 0): string {
  const list = names.slice(0, NAMES_MAX).map((name) => JSON.stringify(name));
  const rest = names.length - list.length + others;
  return list.join(", ") + (rest > 0 ? ` and ${rest} more` : "");
}
