/**
 * What the parts of a trial share: its time, its chance, and the first rule that was broken.
 *
 * @module
 */
import { simulation } from "rookery/sim";
import type { Seeds } from "../../support/sim_scenario.ts";
import { randomOf } from "./values.ts";

/** The seeds of a range such as `1-100`, or else `count` in a full run. */
export function seedsIn(range: string | undefined, count: number): Seeds {
  if (range === undefined) return { count };
  const [first, last] = /^(\d+)-(\d+)$/.exec(range)?.slice(1).map(Number) ?? [];
  if (!(first! <= last!)) {
    throw new Error(`TRIAL_SEEDS=${range}: give a range, such as 1-100`);
  }
  const length = last! - first! + 1;
  return { count: 0, known: Array.from({ length }, (_, at) => first! + at) };
}

export type Trial = ReturnType<typeof trialOf>;

export function trialOf(seed: number) {
  const random = randomOf(seed), sim = simulation({ seed });
  const { clock } = sim.host("10.0.0.250");
  let broken: string | undefined;
  return {
    seed,
    sim,
    clock,
    random,
    isDurable: seed % 5 === 0,
    hasDeaths: seed % 2 === 1,
    /** The state has values that JSON lacks. */
    isExotic: seed % 3 === 0,
    /** The servers have limits that the pages reach. */
    isLimited: seed % 7 < 3,
    /** The network is neither slow nor faulty. */
    isCalm: false,
    chance: (percent: number) => random(100) < percent,
    sleep: (ms: number) => new Promise<void>((go) => clock.setTimeout(go, ms)),
    /** Doesn't throw, since Rookery would catch that in a view or an observer. */
    check: (holds: unknown, rule: string) => void (holds || (broken ??= rule)),
    /** @throws If a rule was broken. */
    async pass(ms: number): Promise<void> {
      await sim.advanceAsync(ms);
      if (broken) throw new Error(broken);
    },
  };
}
