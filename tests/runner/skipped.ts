/**
 * Lets one run make up for the tests that another has skipped.
 *
 * @module
 */
import { type Result, runJob } from "./jobs.ts";
import type { Job } from "./tiers.ts";

/** The names of the skipped tests of each job that has any. No names stand for all of its tests. */
export type Skipped = Readonly<Record<string, readonly string[]>>;

export function skippedIn(results: readonly Result[]): Skipped {
  return Object.fromEntries(
    results.filter(({ skipped }) => skipped > 0).map((result) => {
      const names =
        result.output.match(/^\S.*?(?=( \[needs .+\])? \.\.\. ignored)/gm) ??
          [];
      // The others are steps, which no filter selects.
      return [result.job.name, names.length === result.skipped ? names : []];
    }),
  );
}

/** Runs the tests with these names, or the whole job if the names don't select them all. */
export async function runSkipped(
  job: Job,
  names: readonly string[],
  isStrict: boolean,
): Promise<Result> {
  if (names.length > 0) {
    const filter = `/^(${names.map(RegExp.escape).join("|")})($| \\[needs )/`;
    const result = await runJob(job, ["--filter", filter], isStrict);
    const { passed, failed, skipped } = result;
    if (failed > 0 || passed + skipped >= names.length) return result;
  }
  return await runJob(job, [], isStrict);
}
