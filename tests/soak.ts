/**
 * Runs the tests with fresh seeds, in rounds. A round runs each file with all its seeds and long forms, on Deno and, for real
 * stores, peers and faults, on Node.
 *
 *     deno task soak [PATH...] [--minutes N] [--resume] [--short] [--filter NAME]
 *
 * Paths select files and folders. Without `--minutes`, one round runs. With it, jobs and rounds start until the time is up.
 * `--resume` continues the last round: it takes its seeds, and leaves out the jobs that have passed on the same code.
 * `--short` runs only the files that depend on seeds, with as many as the gate has. It keeps no record.
 * `ROOKERY_SEEDS_FROM` gives the first round its seeds.
 *
 * @module
 */
import { createHash } from "node:crypto";
import { parseArgs } from "node:util";
import { root } from "./architecture/source.ts";
import { filesIn } from "./runner/files.ts";
import { type Result, runJob } from "./runner/jobs.ts";
import { counts, failureText, lackedBy } from "./runner/report.ts";
import { withRunFolder } from "./runner/run_folder.ts";
import { fullJobs, shortJobs } from "./runner/soak/jobs.ts";
import { type Passes, Progress } from "./runner/soak/progress.ts";
import { runRound } from "./runner/soak/round.ts";
import type { Job } from "./runner/tiers.ts";

const { values, positionals: places } = parseArgs({
  args: Deno.args,
  allowPositionals: true,
  options: {
    minutes: { type: "string" },
    resume: { type: "boolean" },
    short: { type: "boolean" },
    filter: { type: "string", default: "" },
  },
});
const durationMs = Number(values.minutes ?? Infinity) * 60_000;
if (!(durationMs > 0)) {
  refuse(`--minutes ${values.minutes}: give a number above 0`);
}
for (const place of places) {
  if (filesIn([place]).length === 0) refuse(`${place} has no test files`);
}
const progress = values.short ? undefined : new Progress(root, values.filter);
const resumed = values.resume ? progress?.lastSeeds() : undefined;
if (values.resume && resumed === undefined) {
  refuse("--resume needs an earlier soak, and doesn't work with --short");
}
// Left over from debugging, it would replace all other seeds.
Deno.env.delete("ROOKERY_SEED");

let endsAtMs: number | undefined;
/** The time counts from the first job, so that even a short soak on a busy machine runs one. */
const hasTime = (): boolean =>
  Date.now() < (endsAtMs ??= Date.now() + durationMs);
const isStrict = Deno.env.get("ROOKERY_REQUIRE") === "all";
const noRecord: Passes = { has: () => false, add: () => {} };
const results: Result[] = [];
let jobs = (values.short ? shortJobs : fullJobs)(filesIn(places));
let seeds = resumed ?? Deno.env.get("ROOKERY_SEEDS_FROM") ??
  crypto.randomUUID();
let hasPassedBefore = false;

await withRunFolder(async () => {
  do {
    await round();
    // Derived, so that a second attempt with the same first seeds repeats the later rounds too.
    seeds = createHash("sha256").update(seeds).digest("hex").slice(0, 32);
  } while (
    values.minutes !== undefined && hasTime() && jobs.length > 0 &&
    results.every(({ failed }) => failed === 0)
  );
});

const lacked = lackedBy(results);
if (lacked.length > 0) {
  console.log(`Skipped for lack of: ${lacked.join(", ")}.`);
}
console.log(counts(results));
if (results.some(({ failed }) => failed > 0)) Deno.exit(1);
if (!hasPassedBefore && results.every(({ passed }) => passed === 0)) {
  console.error("error: no test has run");
  Deno.exit(1);
}

async function round(): Promise<void> {
  const passes = progress?.roundWith(seeds) ?? noRecord;
  const earlier = jobs.filter(passes.has).length;
  hasPassedBefore ||= earlier > 0;
  console.log(`Round with ROOKERY_SEEDS_FROM=${seeds}`);
  const ended = await runRound(jobs, { seeds, passes, run, hasTime });
  const passed = earlier + ended.filter(({ failed }) => failed === 0).length;
  console.log(`Jobs that have passed: ${passed} of ${jobs.length}`);
  results.push(...ended);
  // With a filter, most files have no test to run, and later rounds needn't load them.
  jobs = jobs.filter(({ name }) =>
    !ended.some(({ job, passed }) => job.name === name && passed === 0)
  );
}

/** Prints a failure at once, since a soak may be interrupted before its end. */
async function run(job: Job): Promise<Result> {
  const result = await runJob(job, ["--filter", values.filter], isStrict);
  if (result.failed > 0) {
    const env = Object.entries(job.env ?? {}).map((pair) => pair.join("="));
    const args = [...job.paths, ...job.isOnNode ? ["--node"] : []];
    console.error(failureText(result));
    console.error(
      `Replay: ${env.join(" ")} deno task test:all ${args.join(" ")}`,
    );
  }
  return result;
}

function refuse(reason: string): never {
  console.error(`error: ${reason}`);
  Deno.exit(2);
}
