/**
 * Runs a sample of tests on Node 26, as the runner's `--node` does with all that the soak runs there. The gate runs
 * one file of the sample, which depends on the version.
 *
 * @module
 */
import assert from "node:assert/strict";
import { runJob } from "../runner/jobs.ts";
import { nodeSample } from "../runner/on_node.ts";
import { needs } from "../support/needs.ts";
import { someOf } from "../support/sim_scenario.ts";

const isStrict = Deno.env.get("ROOKERY_REQUIRE") === "all";

/** The other seeds have run on Deno. */
const env = { ROOKERY_SEEDS: "1" };

for (const path of someOf("node sample", nodeSample)) {
  Deno.test(`${path} passes on Node`, { ignore: needs("node26") }, async () => {
    const { passed, failed, output } = await runJob(
      { name: path, tier: "rest", paths: [path], isOnNode: true, env },
      [],
      isStrict,
    );
    assert(passed > 0 && failed === 0, output);
  });
}
