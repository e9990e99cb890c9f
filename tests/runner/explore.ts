/**
 * Runs seeded tests again and again with new seeds, for `deno task soak`.
 *
 * @module
 */
import { cores, type Result, sideBySide } from "./jobs.ts";
import { isTrial, type Job, type TestFile } from "./tiers.ts";

/** Marks the text of a file whose tests depend on the seeds. */
const usesSeeds = /\b(scenario|seedsOf|seedOf)\(|^import .* "fast-check"/m;

/** A job for each trial, each simulation, and each other file that uses seeds. */
export function seededJobs(files: readonly TestFile[]): readonly Job[] {
  return files
    .filter(({ path, text }) =>
      isTrial(path) || path.startsWith("tests/sim/") || usesSeeds.test(text)
    )
    .map(({ path }) => ({ name: path, tier: "rest", paths: [path] }));
}

/**
 * Runs the jobs in rounds, and starts no further job once the time is up. A round takes longer than a short soak, so the
 * order is random. No job is interrupted, because some start servers.
 *
 * @returns The report of the first failure, if any.
 */
export async function explore(
  jobs: readonly Job[],
  run: (job: Job, env: Readonly<Record<string, string>>) => Promise<Result>,
  hasTime: () => boolean,
): Promise<string | undefined> {
  const matching = new Set(jobs);
  let failure: string | undefined;
  const goesOn = (): boolean => failure === undefined && hasTime();
  for (let round = 1; matching.size > 0 && goesOn(); round++) {
    const env = {
      ROOKERY_SEEDS: "all",
      ROOKERY_SEEDS_FIXED: "none",
      ROOKERY_SEEDS_FROM: crypto.randomUUID(),
    };
    const seeds = Object.entries(env).map((pair) => pair.join("=")).join(" ");
    console.log(`Round ${round}: ${seeds}`);
    let passedFiles = 0;
    await sideBySide(shuffled([...matching]), async (job) => {
      if (!goesOn()) return;
      const { passed, failed, output } = await run(job, env);
      if (failed > 0) {
        failure ??=
          `${output}\nRound ${round} failed: ${seeds} deno test -A --no-check ${job.name}`;
      } else if (passed > 0) passedFiles++;
      // With a filter, most files have no test to run, and later rounds needn't load them.
      else matching.delete(job);
    }, cores);
    console.log(
      `Round ${round}: ${passedFiles} of ${matching.size} files ran and passed`,
    );
  }
  return failure;
}

function shuffled(jobs: readonly Job[]): readonly Job[] {
  return jobs.map((job) => ({ job, rank: Math.random() }))
    .sort((one, other) => one.rank - other.rank).map(({ job }) => job);
}
