/**
 * While no node dies and the network holds, a key behaves as the same machine does in plain XState, however often nodes
 * join and stop. `moves_trial/run.ts` runs many seeds, and tells the story of one.
 *
 * @module
 */
import assert from "node:assert/strict";
import { scenario } from "../support/sim_scenario.ts";
import { compare } from "./moves_trial/comparison.ts";
import { playScene, scenes } from "./moves_trial/scenes.ts";
import { Society } from "./moves_trial/society.ts";

scenario(
  "a random machine that moves does what plain XState does",
  async (seed) => {
    assert.equal(await compare(seed), undefined);
  },
  { count: 120 },
);

scenario(
  "keys that call each other lose nothing while hosts come and go",
  async (seed) => {
    assert.equal(await new Society(seed).play(), undefined);
  },
  { count: 32 },
);

for (const [name, scene] of Object.entries(scenes)) {
  scenario(name, async (seed) => {
    assert.equal(await playScene(scene, seed), undefined);
  }, { count: 16 });
}
