/**
 * Runs the trial with many seeds, and prints what has happened in them. A single seed tells its story.
 *
 *     deno run -A --no-check tests/keyed/saved/run.ts 1-1000 [WORLD]
 *
 * Without a world, the seed picks one.
 *
 * @module
 */
import { type Kind, trial, worlds } from "./trial.ts";

const kinds = Object.keys(worlds) as Kind[];
const [range = "1-100", given] = Deno.args;
const [first = 1, last = first] = range.split("-").map(Number);
const totals = new Map<string, number>();
let failed = 0;
for (let seed = first; seed <= last; seed++) {
  const kind = given as Kind ?? kinds[seed % kinds.length];
  const tell = first === last ? console.log : undefined;
  const { faults, counts } = await trial(kind, seed, tell);
  for (const [what, count] of Object.entries(counts)) {
    totals.set(what, (totals.get(what) ?? 0) + count);
  }
  if (faults.length > 0 && failed++ < 20) {
    console.log(`seed ${seed}: ${faults[0]}`);
  }
}
console.log([...totals].map((each) => each.join(" ")).join(", "));
console.log(`${last - first + 1 - failed} of ${last - first + 1} seeds pass`);
Deno.exit(failed === 0 ? 0 : 1);
