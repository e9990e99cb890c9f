/**
 * The jobs of one round of the soak.
 *
 * @module
 */
import { staysOnDeno } from "../../runtimes/exceptions.ts";
import { isDueOnNode } from "../on_node.ts";
import {
  folderOf,
  isTrial,
  type Job,
  jobsOf,
  type TestFile,
} from "../tiers.ts";

/** Marks the text of a file whose tests depend on the seeds. */
const usesSeeds = /\b(scenario|seedsOf|seedOf)\(|^import .* "fast-check"/m;

/** They compare random machines with the newest and the oldest XState. */
const oracles = ["tests/oracle/oracle_test.ts", "tests/npm/xstate_test.ts"];

/** Each of an oracle's three tests gets so many machines in each part: 100,000 in all. Parts let a round resume. */
const oracleParts = { count: 20, machines: 1_667 };

/** The variables that select a file's longest form, which runs only on Deno. */
const longestForms: Readonly<Record<string, Job["env"]>> = {
  "tests/browser/load_test.ts": { ROOKERY_LOAD_SECONDS: "600" },
  "tests/hostile/durable_kill_postgres_test.ts": { ROOKERY_KILL_SECONDS: "60" },
  "tests/hostile/durable_kill_sqlite_test.ts": { ROOKERY_KILL_SECONDS: "60" },
  "tests/hostile/durable_replicas_test.ts": { ROOKERY_ROLLING: "full" },
  "tests/runtimes/units_test.ts": { ROOKERY_RUNTIMES: "all" },
};

/** Every file with all its seeds and long forms, and those of on_node.ts also on Node. */
export function fullJobs(files: readonly TestFile[]): readonly Job[] {
  const onNode = files.filter((file) =>
    isDueOnNode(file) && !staysOnDeno(file.path)
  );
  const { longest = [], others = [] } = Object.groupBy(
    files,
    ({ path }) => path in longestForms ? "longest" : "others",
  );
  return [
    ...jobsOf(others, true),
    ...longest.flatMap((file) =>
      jobsOf([file]).map((job) => ({
        ...job,
        name: file.path,
        env: longestForms[file.path],
      }))
    ),
    ...files.filter(({ path }) => oracles.includes(path)).flatMap(partsOf),
    ...jobsOf(onNode, true).map((job) => ({
      ...job,
      name: `${job.name} on Node`,
      isOnNode: true,
    })),
  ].map((job: Job) => ({
    ...job,
    env: { ROOKERY_SEEDS: "all", ...job.env },
  }));
}

/** Only the files that depend on seeds, with as many seeds as the gate has. No such job takes long. */
export function shortJobs(files: readonly TestFile[]): readonly Job[] {
  return jobsOf(
    files.filter(({ path, text }) =>
      isTrial(path) || folderOf(path) === "sim" || usesSeeds.test(text)
    ),
  ).map((job) => ({ ...job, env: { ROOKERY_SEEDS: "" } }));
}

/** These check how long a fail-over takes, so nothing runs beside them. */
export function runsAlone({ name }: Job): boolean {
  return name.startsWith("tests/chaos/bank_test.ts");
}

function partsOf({ path }: TestFile): readonly Job[] {
  return Array.from({ length: oracleParts.count }, (_, at) => ({
    name: `${path} (part ${at + 1})`,
    tier: "rest",
    paths: [path],
    env: {
      // The file's other tests have a job with all seeds.
      ROOKERY_SEEDS: "",
      ROOKERY_MACHINES: `${oracleParts.machines}`,
      ROOKERY_MACHINES_PART: `${at + 1}`,
    },
  }));
}
