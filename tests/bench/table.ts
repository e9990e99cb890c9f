/**
 * A table of benchmark results.
 *
 * @module
 */
import { fileURLToPath } from "node:url";

export interface Row {
  readonly name: string;
  readonly value: number;
  /** Empty for a ratio. */
  readonly unit: string;
}

/** Formats the rows as a Markdown table. */
export function table(rows: readonly Row[]): string {
  const lines = rows.map(({ name, value, unit }) =>
    `| ${name} | ${figure(value)} ${unit} |`
  );
  return ["| measured | |", "| --- | ---: |", ...lines].join("\n");
}

/** Rounds to three significant digits. */
function figure(value: number): string {
  return Number(value.toPrecision(3)).toLocaleString("en");
}

export function median(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[values.length >> 1]!;
}

/** The command that runs a script in this folder. Takes options for Deno, and then the script's name. */
export function deno(...args: readonly string[]): readonly string[] {
  const script = fileURLToPath(new URL(args.at(-1)!, import.meta.url));
  return [Deno.execPath(), "run", "--allow-net", ...args.slice(0, -1), script];
}

/** The names that an environment variable lists. */
export function selected(
  variable: string,
  all: readonly string[],
  byDefault = all,
): readonly string[] {
  const given = Deno.env.get(variable)?.split(",") ?? byDefault;
  if (given.every((name) => all.includes(name))) return given;
  throw new Error(`${variable}=${given}: choose from ${all.join(", ")}`);
}

/** The number of rounds that the variable `ROUNDS` asks for. */
export function roundsOr(byDefault: number): number {
  const rounds = Number(Deno.env.get("ROUNDS") ?? byDefault);
  if (Number.isInteger(rounds) && rounds >= 1) return rounds;
  throw new Error("ROUNDS must be a whole number of at least 1");
}
