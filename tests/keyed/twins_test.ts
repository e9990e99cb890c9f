/**
 * Unless its process dies, a saved actor gives the same results as the same machine hosted as durable. `twins/run.ts` runs many
 * seeds, and tells the story of one.
 *
 * A saved actor keeps the meaning that plain XState gives a step. So the comparison allows these differences, and no others:
 *
 * - Where the saved machine throws in a custom action, or prepares a value in one, its durable twin does that in an `assign`.
 * - A throw reaches the caller as the `cause` of an error with the code `exit`, and the id of that request is forgotten.
 * - Actions of a step that fails stay run. A key may have extra lines, but only from a moment in which it has reported a failure.
 * - Where the saved machine keeps a value that can't be stored, for longer than `idleMs`, its twin keeps a plain one.
 *
 * @module
 */
import assert from "node:assert/strict";
import { isFullRun, scenario } from "../support/sim_scenario.ts";
import { compareTwins } from "./twins/script.ts";

scenario("a saved actor does what its durable twin does", async (seed) => {
  assert.equal(await compareTwins(seed), undefined);
}, { count: isFullRun ? 64 : 32 });
