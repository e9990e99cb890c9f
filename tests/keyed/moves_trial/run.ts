/**
 * Runs the trial of moves for a range of seeds, each with a comparison, a society and one scene. For a single seed, it
 * tells what happens. With `SAVED=1`, the keys are saved.
 *
 *     deno run -A --no-check tests/keyed/moves_trial/run.ts FIRST [LAST]
 *
 * @module
 */
import { story } from "./cluster.ts";
import { compare } from "./comparison.ts";
import { playScene, scenesFor } from "./scenes.ts";
import { Society } from "./society.ts";

const [first = 1, last = first] = Deno.args.map(Number);
if (first === last) story.log = console.log;
const isSaved = Deno.env.get("SAVED") === "1", all = scenesFor(isSaved);
let passed = 0;
for (let seed = first; seed <= last; seed++) {
  const faults = Object.entries({
    comparison: await compare(seed, isSaved),
    society: await new Society(seed, isSaved).play(),
    scene: await playScene(all[seed % all.length]![1], seed, isSaved),
  }).filter(([, fault]) => fault);
  for (const [part, fault] of faults) {
    console.log(`seed ${seed}: the ${part} breaks ${fault}`);
  }
  if (faults.length === 0) passed++;
}
console.log(`${passed} of ${last - first + 1} seeds pass`);
Deno.exit(passed > 0 && passed === last - first + 1 ? 0 : 1);
