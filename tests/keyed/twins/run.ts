/**
 * Compares the twins of a range of seeds. For a single seed, it tells what happens.
 *
 *     deno run -A --no-check tests/keyed/twins/run.ts FIRST [LAST]
 *
 * @module
 */
import { story } from "./cluster.ts";
import { compareTwins } from "./script.ts";

const [first = 1, last = first] = Deno.args.map(Number);
if (first === last) story.log = console.log;
let passed = 0;
for (let seed = first; seed <= last; seed++) {
  const fault = await compareTwins(seed).catch((error) => error.stack);
  if (fault) console.log(`seed ${seed}: ${fault}`);
  else passed++;
}
console.log(`${passed} of ${last - first + 1} seeds pass`);
Deno.exit(passed > 0 && passed === last - first + 1 ? 0 : 1);
