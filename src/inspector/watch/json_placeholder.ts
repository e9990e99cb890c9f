/**
 * Placeholders for values that JSON doesn't have. `{"$": "undefined"}` stands for the value, while `"undefined"` is a string.
 * The server writes them, and the page shows them without quotes.
 *
 * An object whose only entry is a string named `$` looks the same, and is shown as that string.
 *
 * @module
 */
import type { Json } from "./frame.ts";

/** Longer strings are cut to this length, and get an ellipsis. */
export const textCharsMax = 1_000;

export function placeholder(text: string): Json {
  return { $: text };
}

/** The text of a placeholder; undefined for other values. */
export function wordsOf(value: Json): string | undefined {
  if (value === null || typeof value !== "object") return undefined;
  const [first, ...others] = Object.entries(value);
  if (!first || others.length > 0 || first[0] !== "$") return undefined;
  return typeof first[1] === "string" ? first[1] : undefined;
}
