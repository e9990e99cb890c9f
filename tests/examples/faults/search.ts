/**
 * The size of the searches in this folder.
 *
 * @module
 */
import assert from "node:assert/strict";
import { explore, type ExploreOptions, type StartCluster } from "rookery/sim";
import { isFullRun, seedOf } from "../../support/sim_scenario.ts";

export type Test = (start: StartCluster) => Promise<void>;

const size = isFullRun ? { runs: 200, seed: seedOf("manual") } : { runs: 2 };

export function search(
  test: Test,
  options: ExploreOptions = {},
): Promise<void> {
  return explore(test, { ...size, ...options });
}

/** Expects that the faults of `replay` fail the test with this message. */
export async function assertFails(
  test: Test,
  replay: string,
  message: string,
): Promise<void> {
  await assert.rejects(explore(test, { replay, runs: 1, limitMs: 10_000 }), {
    message: new RegExp(`^Failed after .*: ${message}`),
  });
}
