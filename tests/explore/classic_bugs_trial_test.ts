/**
 * The gate searches for five of the classic bugs, and tries their corrected twins briefly. A full run takes all of them.
 *
 * @module
 */
import assert from "node:assert/strict";
import { inFullRun, isFullRun, sampleOf } from "../support/sim_scenario.ts";
import { bugs, faultsByBug } from "./classic_bugs.ts";
import { failureOf, outputOf } from "./shop.ts";

const inGate = sampleOf("classic bugs", [
  "random_key",
  "ask_without_id",
  "refund_twice",
  "webhook_order",
  "future_token",
], 2);

for (const [name, program] of Object.entries(bugs)) {
  const title = `explore finds ${name}, and passes its corrected twin`;
  Deno.test(inFullRun(title, isFullRun || inGate.includes(name)), async () => {
    const faults = faultsByBug[name];
    const message = await failureOf((start) => program(start, false), {
      faults,
      runs: 200,
    });
    assert.match(message, /^Failed after/);
    assert.doesNotMatch(message, /doesn't repeat/);
    const replay = JSON.parse(/replay: (".*")/.exec(message)![1]!);
    await outputOf((start) => program(start, true), {
      faults,
      replay,
      runs: isFullRun ? 100 : 3,
    });
  });
}
