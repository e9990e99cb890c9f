/**
 * A seeded trial of what callers are told, for each kind of actor and each transport, with faults of the network, the nodes
 * and the store:
 *
 * 1. No event counts twice, whether its client or its program repeats it.
 * 2. An acknowledged event counts, and gets its own answer. Only a saved actor whose host is lost may forget its latest steps.
 * 3. An event whose failure is certain doesn't count.
 * 4. A page's events keep their order, and its view ends up as the actor's state.
 * 5. A call that a child takes gets its answer or a definite error in time, also if that child throws or is stopped.
 *
 * `TRIAL_SEEDS=1-200` runs this range of seeds. `TRIAL_VERBOSE=1` tells the story of each.
 *
 * @module
 */
import assert from "node:assert/strict";
import { kinds } from "../postpone/cluster.ts";
import { inFullRun, isFullRun, sampleOf } from "../support/sim_scenario.ts";
import { runTrial } from "./trial_outcomes/run.ts";

const [from, to = from] = Deno.env.get("TRIAL_SEEDS")?.split("-").map(Number) ??
  [1, isFullRun ? 6 : 1];

for (const kind of sampleOf("kinds of outcomes", kinds, 2)) {
  for (let seed = from!; seed <= to!; seed++) {
    Deno.test(`each event counts once, as its caller was told (${kind}, seed ${seed})`, async () => {
      assert.deepEqual(await runTrial(kind, seed), []);
    });
  }
}

Deno.test({
  ...inFullRun(
    "a host that unloads an actor logs no failure if its caller has gone",
  ),
  fn: async () => assert.deepEqual(await runTrial("durable", 45), []),
});
