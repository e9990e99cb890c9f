import assert from "node:assert/strict";
import { alsoFrozen } from "../../freeze/also_frozen.ts";
import { type Kind, trial, worlds } from "./trial.ts";
import { sampleOf } from "../../support/sim_scenario.ts";

for (
  const [kind, what] of sampleOf("saved worlds", Object.entries(worlds), 2)
) {
  alsoFrozen(`saved actors keep their rules while ${what}`, async (seed) => {
    const { faults, counts } = await trial(kind as Kind, seed);
    const story =
      `Its story: deno run -A --no-check tests/keyed/saved/run.ts ${seed} ${kind}`;
    assert.deepEqual(faults, [], [...faults, story].join("\n"));
    assert.ok(counts.steps! > 5 && counts.pages! > 0, JSON.stringify(counts));
  }, { count: 4 });
}
