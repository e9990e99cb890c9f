/**
 * The CPU time for each event of a durable actor behind 10 and 1,000 callers, today and in the latest release. The load is that
 * of `burst_bench.ts`, and each version has a process of its own. Variables:
 *
 * - `COMMIT` names another commit to compare with.
 * - `ROUNDS` is the number of alternating rounds, of which the median counts. Default: 7.
 *
 * @module
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import process from "node:process";
import { createInterface } from "node:readline";
import { needsRelease, released, releaseFolder } from "../compat/checkout.ts";
import { root } from "./released.ts";
import { median, roundsOr, type Row } from "./table.ts";

/** In these rounds, V8 still compiles code. */
const warmUpRounds = 3;

/** A process that runs `burst/durable.ts` with one version of Rookery. */
interface Runner extends AsyncDisposable {
  /** Resolves to the CPU time for each event, in µs. */
  round(callers: number): Promise<number>;
}

export async function run(): Promise<readonly Row[]> {
  const commit = process.env["COMMIT"] ?? released, rounds = roundsOr(7);
  if (needsRelease(commit)) return [];
  await using today = start(root);
  await using earlier = start(`${releaseFolder(commit)}/`);
  const samples = [10, 1_000].map((callers) => ({
    callers,
    todayUs: [] as number[],
    earlierUs: [] as number[],
  }));
  for (let round = -warmUpRounds; round < rounds; round++) {
    for (const { callers, todayUs, earlierUs } of samples) {
      const sides = [[today, todayUs], [earlier, earlierUs]] as const;
      for (const [runner, times] of round % 2 ? sides.toReversed() : sides) {
        const us = await runner.round(callers);
        if (round >= 0) times.push(us);
      }
    }
  }
  return samples.flatMap(({ callers, todayUs, earlierUs }) => {
    const name = `backlog, ${callers.toLocaleString("en")} callers`;
    const ratios = todayUs.map((us, round) => us / earlierUs[round]!);
    return [
      { name: `${name}: today`, value: median(todayUs), unit: "µs" },
      { name: `${name}: ${commit}`, value: median(earlierUs), unit: "µs" },
      { name: `${name}: against ${commit}`, value: median(ratios), unit: "" },
    ];
  });
}

/** The configuration in `folder` decides what the program imports as Rookery. */
function start(folder: string): Runner {
  const program = `${root}tests/bench/burst/durable.ts`;
  const args = ["run", "-A", `--config=${folder}deno.json`, program];
  const child = spawn(Deno.execPath(), args, {
    stdio: ["pipe", "pipe", "inherit"],
  });
  const exited = once(child, "exit");
  const lines = createInterface({ input: child.stdout })
    [Symbol.asyncIterator]();
  return {
    async round(callers) {
      child.stdin.write(`${callers}\n`);
      const { done, value } = await lines.next();
      if (done) throw new Error(`The account has failed with ${folder}`);
      return Number(value);
    },
    async [Symbol.asyncDispose]() {
      child.kill("SIGKILL");
      await exited;
    },
  };
}
