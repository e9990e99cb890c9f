/**
 * Runs the same machines on plain XState, as named actors and as actors with keys, and the same protocols on Erlang.
 * Reports CPU time as a ratio to plain XState, and how it grows with ten times the size. Variables:
 *
 * - `LOADS` selects some of the benchmarks in `savina/benchmarks.ts`.
 * - `ROUNDS` is the number of measured rounds, of which the median counts. Default: 3.
 *
 * @module
 */
import { fileURLToPath } from "node:url";
import { needs } from "../support/needs.ts";
import { benchmarks } from "./savina/benchmarks.ts";
import { deno, median, roundsOr, type Row, selected } from "./table.ts";

const erlang = fileURLToPath(new URL("savina/savina.erl", import.meta.url));

export async function run(): Promise<readonly Row[]> {
  const rounds = roundsOr(3);
  const rows: Row[] = [];
  for (const name of selected("LOADS", Object.keys(benchmarks))) {
    const add = (what: string, value: number, unit = ""): void =>
      void rows.push({ name: `${name}: ${what}`, value, unit });
    const floor = await measure("xstate", name, rounds);
    add("plain XState", floor.ms, "ms");
    for (const system of ["named", "keyed"]) {
      const { ms, growth } = await measure(system, name, rounds);
      add(`${system}, against XState`, ms / floor.ms);
      add(`${system}, against a tenth of the size`, growth);
    }
    if (needs("escript")) continue;
    const sizes = Array<number>(rounds).fill(benchmarks[name]!.size);
    const times = await timesOf(["escript", erlang, name], sizes);
    add("Erlang, against XState", median(times) / floor.ms);
  }
  return rows;
}

/** After the program's warm-up, each round runs a tenth of the size and then the whole. */
async function measure(
  system: string,
  name: string,
  rounds: number,
): Promise<{ ms: number; growth: number }> {
  const { size } = benchmarks[name]!;
  const sizes = Array.from({ length: rounds }, () => [size / 10, size]).flat();
  const command = [...deno("savina/program.ts"), system, name];
  const times = await timesOf(command, sizes);
  const msAt = (wanted: number): number =>
    median(times.filter((_, index) => sizes[index] === wanted));
  return { ms: msAt(size), growth: msAt(size) / msAt(size / 10) };
}

/** Runs all sizes in one new process, and returns their CPU times in ms. */
async function timesOf(
  [program, ...args]: readonly string[],
  sizes: readonly number[],
): Promise<readonly number[]> {
  const { success, stdout } = await new Deno.Command(program!, {
    args: [...args, ...sizes.map(String)],
    stderr: "inherit",
  }).output();
  const text = new TextDecoder().decode(stdout).trim();
  if (!success) throw new Error(`Failed: ${args.join(" ")}\n${text}`);
  return text.split("\n").map(Number);
}
