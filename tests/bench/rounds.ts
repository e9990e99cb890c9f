/**
 * Compares the calls of several systems in alternating rounds, so that other programs on the machine affect each alike.
 *
 * @module
 */
import type { RunningProcess } from "../support/netns.ts";
import { median, roundsOr, type Row } from "./table.ts";
import { processorStopwatch } from "./usage.ts";

/** Until a contender has had this much processor time, its runtime still compiles code. */
const warmUpUs = 1_200_000;

/** Ends the warm-up of a contender that mostly waits. */
const warmUpRoundsMax = 50;

export interface Contender {
  readonly name: string;
  /** The names of the contenders to compare it with. */
  readonly bases: readonly string[];
  /** The caller and the callee. */
  readonly processes: readonly RunningProcess[];
  /** Makes calls for one round. */
  call(): Promise<{ readonly calls: number; readonly perSecond: number }>;
}

/** The result of one round. */
interface Sample {
  readonly calls: number;
  readonly perSecond: number;
  /** Processor time of all processes for each call, in µs. */
  readonly costUs: number;
}

/** Returns medians. A comparison is the median of the ratios within a round. */
export async function compare(
  contenders: readonly Contender[],
): Promise<readonly Row[]> {
  for (const contender of contenders) await warmUp(contender);
  const rounds: Record<string, Sample>[] = [];
  while (rounds.length < roundsOr(9)) {
    const samples: Record<string, Sample> = {};
    const inTurn = rounds.length % 2 ? contenders.toReversed() : contenders;
    for (const each of inTurn) samples[each.name] = await measured(each);
    rounds.push(samples);
  }
  const figures = [
    ["CPU time", "costUs", "µs"],
    ["rate", "perSecond", "/s"],
  ] as const;
  return contenders.flatMap(({ name, bases }) =>
    figures.flatMap(([figure, key, unit]) => [
      {
        name: `${name}: ${figure}`,
        value: median(rounds.map((all) => all[name]![key])),
        unit,
      },
      ...bases.map((base) => ({
        name: `${name}: ${figure}, times ${base}`,
        value: median(rounds.map((all) => all[name]![key] / all[base]![key])),
        unit: "",
      })),
    ])
  );
}

async function warmUp(contender: Contender): Promise<void> {
  // The first round also starts the actors.
  await contender.call();
  for (let n = 0, us = 0; n < warmUpRoundsMax && us < warmUpUs; n++) {
    const { calls, costUs } = await measured(contender);
    us += calls * costUs;
  }
}

async function measured({ processes, call }: Contender): Promise<Sample> {
  const spentNs = processorStopwatch(processes);
  const { calls, perSecond } = await call();
  return { calls, perSecond, costUs: spentNs() / 1_000 / calls };
}
