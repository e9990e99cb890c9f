/**
 * What the search and the story treat as repetition.
 *
 * @module
 */

/** Something that happens at least this often is a tick. */
export const ticksMin = 6;

/** Removes the keys of actors and all numbers, so that the same thing reads alike for each customer. */
export function withoutIds(text: string): string {
  return text.replace(/\/\S+|\d+/g, "");
}
