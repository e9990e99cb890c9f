import assert from "node:assert/strict";
import { scenario } from "../support/sim_scenario.ts";
import { trial } from "./trial/trial.ts";
import { type Kind, worlds } from "./trial/world.ts";

for (const [kind, what] of Object.entries(worlds)) {
  scenario(`keyed actors keep their rules while ${what}`, async (seed) => {
    const { faults, counts } = await trial(kind as Kind, seed);
    const story =
      `Its story: deno run -A --no-check tests/keyed/trial/run.ts ${seed} ${kind}`;
    assert.deepEqual(faults, [], [...faults, story].join("\n"));
    assert.ok(counts.asks! > 50 && counts.sends! > 20, JSON.stringify(counts));
  }, { count: 4 });
}
