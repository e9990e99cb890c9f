/**
 * Tests that even the gate may skip. Their names give the reason, which the runner reports. Under `ROOKERY_REQUIRE=all`, any
 * other skipped test fails the run.
 *
 * @module
 */

/** Options for `Deno.test`. */
export interface Skippable {
  readonly name: string;
  readonly ignore: boolean;
}

export function skipWithout(
  what: string,
  isThere: boolean,
  name: string,
): Skippable {
  return { name: isThere ? name : `${name} [needs ${what}]`, ignore: !isThere };
}

/** What each such test has lacked, according to the output of `deno test`. */
export function lackedIn(output: string): readonly string[] {
  return output.match(/(?<= \[needs ).+(?=\] \.\.\. ignored)/g) ?? [];
}
