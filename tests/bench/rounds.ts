/**
 * Compares the calls of several systems in alternating rounds, so that other programs on the machine affect each alike.
 *
 * @module
 */
import type { RunningProcess } from "../support/netns.ts";
import { median, type Row } from "./table.ts";
import { processorMs } from "./usage.ts";

const rounds = 9;
/** In these rounds, the runtimes still compile code. */
const warmUpRounds = 4;

/** Duration of one measurement, in ms. */
export const forMs = 600;

export interface Contender {
  readonly name: string;
  /** The caller and the callee. */
  readonly processes: readonly RunningProcess[];
  /** Measures calls per second, for `forMs`. */
  readonly rate: () => Promise<number>;
}

/** The result of one round. */
interface Sample {
  readonly perSecond: number;
  /** Processor time of both processes for each call, in µs. */
  readonly costUs: number;
}

/** Returns medians. Each comparison names two contenders, and is the median of their ratios within a round. */
export async function compare(
  contenders: readonly Contender[],
  comparisons: readonly (readonly [name: string, base: string])[],
): Promise<readonly Row[]> {
  const samples = new Map<string, Sample[]>();
  for (let round = -warmUpRounds; round < rounds; round++) {
    for (const contender of contenders) {
      const { name } = contender;
      const sample = await measured(contender);
      if (round >= 0) samples.set(name, [...samples.get(name) ?? [], sample]);
    }
  }
  return [
    ...[...samples].flatMap(([name, each]) => [
      row(name, each.map(({ perSecond }) => perSecond), "/s"),
      row(`${name}: processor`, each.map(({ costUs }) => costUs), "µs"),
    ]),
    ...comparisons.flatMap(([name, base]) => {
      const [own, bases] = [samples.get(name), samples.get(base)];
      if (!own || !bases) return [];
      const rates = own.map(({ perSecond }, round) =>
        perSecond / bases[round]!.perSecond
      );
      const costs = own.map(({ costUs }, round) =>
        bases[round]!.costUs / costUs
      );
      return [
        row(`${name}: times ${base}`, rates),
        row(`${name}: times ${base}, by processor time`, costs),
      ];
    }),
  ];
}

function row(name: string, values: readonly number[], unit = ""): Row {
  return { name: `calls, ${name}`, value: median(values), unit };
}

async function measured({ processes, rate }: Contender): Promise<Sample> {
  const spentMs = () =>
    processes.map(processorMs).reduce((sum, each) => sum + each);
  const before = spentMs();
  const perSecond = await rate();
  const calls = perSecond * forMs / 1_000;
  return { perSecond, costUs: (spentMs() - before) * 1_000 / calls };
}
