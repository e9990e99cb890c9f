/**
 * Finds the numbers of a JSON text that parsing would change, such as a 64-bit id. A number is unchanged if JavaScript
 * prints the same digits for it, so all that `JSON.stringify` writes is.
 *
 * @module
 */

/** Whether JavaScript changes the number that is written like this. */
export function isRounded(written: string): boolean {
  return digitsOf(written) !== digitsOf(String(Number(written)));
}

/** Like {@linkcode isRounded}, but false for a fraction. Other languages print 0.1 as 0.10000000000000001. */
export function isRoundedInteger(written: string): boolean {
  return /^-?\d+(\.0+)?$/.test(written)
    ? isRounded(written)
    : !Number.isFinite(Number(written));
}

/**
 * Integers of up to 15 digits are exact, and only a long exponent overflows. The delimiter rules out fractions, and
 * hexadecimal ids such as `"550e8400"`.
 */
const longNumbers = /(?:^|[\s:,[])(-?\d(?:\d{15}|[\d.]*e\+?\d{3})[\d.e+-]*)/gi;

/** `json` must be valid. */
export function hasRoundedInteger(json: string): boolean {
  if (json.search(longNumbers) < 0) return false;
  const withoutStrings = json.replace(/\\./g, "").replace(/"[^"]*"/g, "");
  return [...withoutStrings.matchAll(longNumbers)]
    .some(([, number]) => isRoundedInteger(number!));
}

/** The significant digits of a number: `15` for both `-0.0150` and `1.5e21`. */
function digitsOf(number: string): string {
  const digits = number.replace(/e.*|[-.]/gi, "");
  return /[^0](.*[^0])?/.exec(digits)?.[0] ?? "";
}
