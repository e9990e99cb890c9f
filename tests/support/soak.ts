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
  readonly fn?: Deno.TestDefinition["fn"];
}

/** `inFullRun` for a test that also needs other programs: `Deno.test(inSoak({ name, ignore }), fn)`. */
export function inSoak<Given extends Options>(
  options: Given,
  isDue: boolean = isFullRun,
): Given & Skippable {
  const { name, ignore } = inFullRun(options.name, isDue);
  return { ...options, name, ignore: ignore || (options.ignore ?? false) };
}

/**
 * `someOf` for variants that are tests of their own. Of the tests whose options pass through the result, an ordinary run has
 * every `period`th. The group must have at least that many.
 */
export function takingTurns(
  group: string,
  period: number,
): <Given extends Options>(options: Given) => Given & Skippable {
  const turns = someOf(group, Array.from({ length: period }, (_, at) => at));
  let count = 0;
  return (options) => inSoak(options, turns.includes(count++ % period));
}
