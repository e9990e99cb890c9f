/**
 * One round of the soak: each job once, with seeds that are derived from one text.
 *
 * @module
 */
import { createHash } from "node:crypto";
import { cores, type Result, sideBySide } from "../jobs.ts";
import { lackedBy } from "../report.ts";
import type { Job } from "../tiers.ts";
import { runsAlone } from "./jobs.ts";
import type { Passes } from "./progress.ts";

export interface Round {
  readonly seeds: string;
  readonly passes: Passes;
  readonly run: (job: Job) => Promise<Result>;
  readonly hasTime: () => boolean;
}

/**
 * Runs the jobs that haven't passed yet, and starts no further one once the time is up. No job is interrupted, because some
 * start servers, and a failure stops no other job. A round can take longer than the time given, so the seeds also decide the
 * order: each soak then begins with other jobs, and a second attempt reaches the job that has failed.
 */
export async function runRound(
  jobs: readonly Job[],
  { seeds, passes, run, hasTime }: Round,
): Promise<readonly Result[]> {
  const env = { ROOKERY_SEEDS_FIXED: "none", ROOKERY_SEEDS_FROM: seeds };
  const rankOf = ({ name }: Job): number =>
    createHash("sha256").update(seeds + name).digest().readUInt32BE();
  const due = jobs.filter((job) => !passes.has(job))
    .sort((one, other) => rankOf(one) - rankOf(other));
  const results: Result[] = [];
  const runIfInTime = async (job: Job): Promise<void> => {
    if (!hasTime()) return;
    const result = await run({ ...job, env: { ...job.env, ...env } });
    results.push(result);
    // A test that was skipped for lack of a program must run once that is there.
    const isWhole = lackedBy([result]).every((it) =>
      it === "ROOKERY_SEEDS=all"
    );
    if (result.failed === 0 && isWhole) passes.add(job);
  };
  for (const job of due.filter(runsAlone)) await runIfInTime(job);
  await sideBySide(due.filter((job) => !runsAlone(job)), runIfInTime, cores);
  return results;
}
