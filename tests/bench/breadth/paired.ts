/**
 * What the programs of `breadth_bench.ts` have in common: their data, and how they measure.
 *
 * @module
 */
import process from "node:process";
import { reply } from "rookery";
import { type AnyStateMachine, assign, createMachine } from "xstate";
import { median, roundsOr } from "../table.ts";

/** In these rounds, V8 still compiles code. */
const warmUpRounds = 2;

export const secret = "32 random characters, not a word";

/** Does one operation. */
export type Side = () => unknown;

/** Prints a row for `breadth_bench.ts`. */
export function report(name: string, value: number, unit: string): void {
  console.log(JSON.stringify({ name: `breadth, ${name}`, value, unit }));
}

/**
 * Lets the sides take turns at `count` operations. Reports the CPU time of the whole process for one operation, and the median
 * of each side's ratios to the first side within a round.
 */
export async function paired(
  title: string,
  count: number,
  sides: Readonly<Record<string, Side>>,
): Promise<void> {
  const names = Object.keys(sides), rounds: number[][] = [];
  for (let round = -warmUpRounds; round < roundsOr(5); round++) {
    const spentUs: number[] = [];
    for (const side of Object.values(sides)) {
      const before = process.cpuUsage();
      for (let n = 0; n < count; n++) await side();
      const { user, system } = process.cpuUsage(before);
      spentUs.push((user + system) / count);
    }
    if (round >= 0) rounds.push(spentUs);
  }
  names.forEach((name, at) => {
    report(`${title}: ${name}`, median(rounds.map((us) => us[at]!)), "µs");
    if (at === 0) return;
    const ratio = median(rounds.map((us) => us[at]! / us[0]!));
    report(`${title}: ${name}, times ${names[0]}`, ratio, "");
  });
}

/** Counts `tell` and `put`, and answers `put`: through its field `done` if it is `plain`, and otherwise with `reply`. */
export function counter(kind: "plain" | "hosted"): AnyStateMachine {
  type Step = { context: { n: number }; event: { done?(n: number): void } };
  const count = assign(
    (({ context }: Step) => ({ n: context.n + 1 })) as never,
  );
  const answer = kind === "plain"
    ? ({ context, event }: Step) => event.done?.(context.n)
    : reply((({ context }: Step) => context.n) as never);
  return createMachine({
    context: { n: 0 },
    on: { tell: { actions: count }, put: { actions: [count, answer] } },
  } as never);
}

let seed = 1;

function below(end: number): number {
  seed = seed * 48_271 % 2_147_483_647;
  return seed % end;
}

function word(): string {
  const letter = (): string => "eeaaiioouttnnssrrhldcmfpgwybvk"[below(30)]!;
  return Array.from({ length: 3 + below(7) }, letter).join("");
}

/** Records of about 100 bytes of JSON each, which compress as real ones do. */
export function records(bytes: number): object[] {
  return Array.from({ length: Math.round(bytes / 100) }, () => ({
    id: below(2 ** 31).toString(16),
    at: 1.79e12 + below(1e8),
    isPaid: below(2) > 0,
    price: below(1e5) / 100,
    note: `${word()} ${word()} ${word()}`,
  }));
}

/** The first byte is 0, by which the floors tell bytes from JSON. */
export function bytesOf(length: number): Uint8Array {
  return Uint8Array.from({ length }, (_, at) => at && below(256));
}
