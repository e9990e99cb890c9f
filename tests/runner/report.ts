/**
 * The parts of a report that the runner and the soak share.
 *
 * @module
 */
import { lackedIn } from "../support/skips.ts";
import { type Result, sum } from "./jobs.ts";

export function counts(results: readonly Result[]): string {
  const [passed, failed, skipped] = (["passed", "failed", "skipped"] as const)
    .map((kind) => sum(results.map((result) => result[kind])));
  return `${passed} passed, ${failed} failed` +
    (skipped === 0 ? "" : `, ${skipped} skipped`);
}

/** The output of a job, without the lines of the tests that have passed. */
export function failureText({ job, output }: Result): string {
  const passing = /^.*\.\.\. ok \(.*\n/gm;
  return `\nFAILED ${job.name}\n${output.replace(passing, "")}`;
}

/** What the skipped tests have lacked, except for Deno: those are exceptions on other runtimes. */
export function lackedBy(results: readonly Result[]): readonly string[] {
  const lacked = results.flatMap(({ output }) => [
    ...output.match(/(?<=^Skipping the tests that need ).*/gm) ?? [],
    ...lackedIn(output),
  ]);
  return [...new Set(lacked)].filter((what) => what !== "Deno").sort();
}
