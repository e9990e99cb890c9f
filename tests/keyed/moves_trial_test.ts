/**
 * While no node dies and the network holds, a key behaves as the same machine does in plain XState, however often nodes
 * join and stop. `moves_trial/run.ts` runs many seeds, and tells the story of one.
 *
 * @module
 */
import assert from "node:assert/strict";
import { isFullRun, scenario, someOf } from "../support/sim_scenario.ts";
import { compare } from "./moves_trial/comparison.ts";
import { playScene, scenesFor } from "./moves_trial/scenes.ts";
import { Society } from "./moves_trial/society.ts";

/** Whether the actors are saved. One scene has no form for saved actors. */
function kindsOf(name: string): boolean[] {
  const isIn = (isSaved: boolean) =>
    scenesFor(isSaved).some(([it]) => it === name);
  return isIn(false) && !isIn(true) ? [false] : [false, true];
}

for (const isSaved of [false, true]) {
  const check = (
    name: string,
    count: number,
    play: (seed: number) => Promise<string | undefined>,
    known: number[] = [],
  ): void => {
    if (!someOf(name, kindsOf(name)).includes(isSaved)) return;
    scenario(
      isSaved ? `saved: ${name}` : name,
      async (seed) => assert.equal(await play(seed), undefined),
      { known, count: isSaved ? count / 2 : count },
    );
  };
  check(
    "a random machine that moves does what plain XState does",
    isFullRun ? 120 : 32,
    (seed) => compare(seed, isSaved),
    [4113789478],
  );
  check(
    "keys that call each other lose nothing while hosts come and go",
    32,
    (seed) => new Society(seed, isSaved).play(),
    [625021062],
  );
  for (const [name, scene] of scenesFor(isSaved)) {
    check(name, 16, (seed) => playScene(scene, seed, isSaved));
  }
}
