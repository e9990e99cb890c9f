/**
 * Lets nodes plan the steps of a machine from its first one. Few tests take enough steps to get plans otherwise:
 *
 *     deno test -A --no-check --preload tests/support/plan_at_once.ts tests/postpone
 *
 * @module
 */
import { isPlanningAllowed, planning } from "../../src/xstate/plans/mod.ts";

if (!await isPlanningAllowed) {
  throw new Error(
    "Steps aren't planned with this XState. Compare it, and add it to src/xstate/plans/versions.ts",
  );
}
planning.unplannedSteps = 0;
