/**
 * Runs each kind of work with n = 16 and n = 64. Prints the blocks of code whose cost grows faster than linearly, as JSON.
 *
 * @module
 */
import { Operations } from "./operations.ts";

const operations = await Operations.start();
const { copies, pairs, steps } = await import("./control.ts");
const { work } = await import("./work.ts");
const { behindBacklogs } = await import("./backlog.ts");
const all = {
  pairs: (n: number) => Promise.resolve(void pairs(n)),
  copies: (n: number) => Promise.resolve(void copies(n)),
  steps: (n: number) => Promise.resolve(void steps(n)),
  ...work,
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
