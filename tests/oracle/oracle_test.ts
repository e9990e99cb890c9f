/**
 * Random machines behave in Rookery as they do with `createActor`.
 *
 * `ROOKERY_MACHINES=1000` gives each test so many new machines instead of the usual ones, and `ROOKERY_SEED=7` runs only that one.
 */
import assert from "node:assert/strict";
import { forEachSeed } from "rookery/sim";
import { seedOf, tries } from "../support/sim_scenario.ts";
import { compareEdited } from "./edits.ts";
import { type Plan, planOf } from "./plans.ts";
import {
  allowedOf,
  compareSpawned,
  type Expected,
  expectedOf,
  Hosted,
} from "./runs.ts";

/** Seeds that once failed. */
const known = [2201555135, 1313477519, 3118714792];

function oracle(
  name: string,
  compare: (
    plan: Plan,
    expected: readonly Expected[],
    seed: number,
  ) => Promise<unknown>,
): void {
  const one = Deno.env.get("ROOKERY_SEED");
  const count = Deno.env.get("ROOKERY_MACHINES");
  // The soak divides its machines among several jobs.
  const part = Deno.env.get("ROOKERY_MACHINES_PART") ?? "1";
  const seeds = one !== undefined ? [Number(one)] : Array.from(
    { length: Number(count ?? tries(30)) },
    (_, at) => count === undefined ? at : seedOf(`${name} ${part} ${at}`),
  ).concat(known);
  Deno.test(name, () =>
    forEachSeed(
      seeds,
      async (seed) => {
        const plan = planOf(seed);
        await compare(plan, await expectedOf(plan), seed);
      },
      (seed) =>
        `ROOKERY_SEED=${seed} deno test -A tests/oracle --filter "${name}"`,
    ));
}

oracle("a spawned machine behaves as a plain one", compareSpawned);

oracle("a durable machine behaves as a plain one", async (plan, expected) => {
  await using hosted = new Hosted();
  await hosted.deploy(plan.machines);
  await hosted.compare(expected);
});

// The seeds are fixed, since differences.ts doesn't imitate all that follows from a throw.
for (
  const [thrower, seed] of [
    ["start", 26],
    ["start", 106],
    ["action", 23],
    ["action", 155],
  ] as const
) {
  Deno.test(`after a throw in a child's ${thrower}, a durable machine differs only as allowed (${seed})`, async () => {
    const plan = planOf(seed), expected = await allowedOf(plan);
    assert.match(
      expected.flatMap(({ seen }) => seen.lines).join("\n"),
      new RegExp(`xstate\\.error\\S+ ${thrower}$`, "m"),
    );
    await using hosted = new Hosted();
    await hosted.deploy(plan.machines);
    await hosted.compare(expected);
  });
}

oracle(
  "an edited machine continues or is reported, as the check says",
  (plan, expected, seed) => compareEdited(seed, plan, expected),
);
