/**
 * Runs each kind of work with n = 16 and n = 64. Prints the blocks of code whose cost grows faster than linearly, as JSON.
 * An ordinary run has a third of the kinds.
 *
 * @module
 */
import { Operations } from "./operations.ts";

const operations = await Operations.start();
const { copies, pairs, steps } = await import("./control.ts");
const { work } = await import("./work.ts");
const { behindBacklogs } = await import("./backlog.ts");
const { someOf } = await import("../support/sim_scenario.ts");
const thirds = someOf("linear work", [0, 1, 2]);
const due = Object.entries(work).filter((_, at) => thirds.includes(at % 3));
const all = {
  pairs: (n: number) => Promise.resolve(void pairs(n)),
  copies: (n: number) => Promise.resolve(void copies(n)),
  steps: (n: number) => Promise.resolve(void steps(n)),
  ...Object.fromEntries(due),
};
const growing: Record<string, readonly string[]> = {};
for (const [name, each] of Object.entries(all)) {
  growing[name] = await operations.growing(each, 16);
}
// The search for asks that come too late runs by the clock, and not with each commit.
growing["commits behind 16 times as many postponed asks"] =
  (await operations.growing(await behindBacklogs(16), 16))
    .filter((block) => !/\/(load_shedder|shedders|pace)\.ts/.test(block));
operations.stop();
console.log(JSON.stringify(growing));
