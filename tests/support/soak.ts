/**
 * Leaves tests that start processes or pages to the soak, always or in turns.
 *
 * @module
 */
import { inFullRun, isFullRun, someOf } from "./sim_scenario.ts";
import type { Skippable } from "./skips.ts";

interface Options {
  readonly name: string;
  readonly ignore?: boolean;
}

/** `inFullRun` for a test that also needs other programs: `Deno.test(inSoak({ name, ignore }), fn)`. */
export function inSoak(
  { name, ignore = false }: Options,
  isDue: boolean = isFullRun,
): Skippable {
  const test = inFullRun(name, isDue);
  return { ...test, ignore: test.ignore || ignore };
}

/**
 * `someOf` for variants that are tests of their own. Of the tests whose options pass through the result, an ordinary run has
 * every `period`th. The group must have at least that many.
 */
export function takingTurns(
  group: string,
  period: number,
): (options: Options) => Skippable {
  const turns = someOf(group, Array.from({ length: period }, (_, at) => at));
  let count = 0;
  return (options) => inSoak(options, turns.includes(count++ % period));
}
