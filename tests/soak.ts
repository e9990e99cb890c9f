/**
 * Kills and replaces nodes of durable actors for some minutes, and runs the bank of tests/chaos for about seven. Then it runs all
 * trials, simulations and properties under new random seeds until their time is up or one fails:
 * `deno task soak --minutes 30`, and `--filter overlay` for some of them. Meanwhile, a browser watches a busy
 * program. At the end, the oracle compares 100,000 machines, or `--machines N`, however long that takes.
 *
 * @module
 */
import { parseArgs } from "node:util";
import { explore, seededJobs } from "./runner/explore.ts";
import { testFiles } from "./runner/files.ts";
import { runJob } from "./runner/jobs.ts";

const { values } = parseArgs({
  args: Deno.args,
  options: {
    minutes: { type: "string", default: "10" },
    machines: { type: "string", default: "100000" },
    filter: { type: "string", default: "" },
  },
});
const durationMs = Number(values.minutes) * 60_000;
if (!(durationMs > 0)) {
  console.error(`--minutes ${values.minutes}: give a number above 0`);
  Deno.exit(2);
}

if (!/^\d+$/.test(values.machines)) {
  console.error(`--machines ${values.machines}: give a whole number`);
  Deno.exit(2);
}

// Not interrupted when the time is up, because these tests start servers.
const killing = test({ ROOKERY_KILL_SECONDS: "60", ROOKERY_ROLLING: "full" }, [
  "tests/hostile/durable_kill_sqlite_test.ts",
  "tests/hostile/durable_kill_postgres_test.ts",
  "tests/hostile/durable_replicas_test.ts",
]);
if (!(await killing.status).success) Deno.exit(1);

// One at a time, because they check how long a fail-over takes. A filter asks only for tests.
const chaos = [
  ["--sabotage", "--seconds=15"],
  ["--seconds=120"],
  ["--seconds=120", "--connected", "--pooler", "--overlap"],
  ["--seconds=30", "--sqlite", "--connected"],
];
for (const args of values.filter ? [] : chaos) {
  const { success } = await new Deno.Command(Deno.execPath(), {
    args: ["run", "--allow-all", "tests/chaos/run.ts", ...args],
  }).spawn().status;
  if (!success) Deno.exit(1);
}

// The gate leaves these out unless the model has changed.
const mutations = test({ ROOKERY_SEEDS: "all" }, [
  "tests/durable/model_mutations_test.ts",
]);
if (!(await mutations.status).success) Deno.exit(1);

const endsAtMs = Date.now() + durationMs;
const seconds = Math.ceil(durationMs / 1_000);
const watching = test({ ROOKERY_LOAD_SECONDS: `${seconds}` }, [
  "tests/browser/load_test.ts",
]).status;

const failure = await explore(
  seededJobs(testFiles()),
  (job, env) => runJob(job, ["--filter", values.filter], false, env),
  () => Date.now() < endsAtMs,
);
if (failure !== undefined) {
  console.error(failure);
  Deno.exit(1);
}

if (!(await watching).success) Deno.exit(1);

// Each of the oracle's three tests has its own machines, and runs with the newest and the oldest XState.
const share = {
  ROOKERY_MACHINES: `${Math.ceil(Number(values.machines) / 3)}`,
  ROOKERY_SEEDS: "all",
  ROOKERY_SEEDS_FROM: crypto.randomUUID(),
};
if (
  !(await test(share, [
    "tests/oracle/oracle_test.ts",
    "tests/npm/xstate_test.ts",
  ]).status).success
) Deno.exit(1);

function test(
  env: Readonly<Record<string, string>>,
  files: readonly string[],
): Deno.ChildProcess {
  return new Deno.Command(Deno.execPath(), {
    args: [
      "test",
      "--quiet",
      "--no-check",
      "--parallel",
      "--allow-all",
      "--reporter=dot",
      "--filter",
      values.filter,
      ...files,
    ],
    env: { DENO_JOBS: "2", ...env },
  }).spawn();
}
