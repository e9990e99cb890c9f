/**
 * Measures an event for machines of a real size, beside plain XState. A figure is the CPU time of Node's main thread, from
 * each event's best round, which leaves out most compiling and garbage collection. Each round checks the last state of
 * each actor against plain XState's.
 *
 * Needs Node 26 (`node26`) and PostgreSQL. Variables:
 *
 * - `LOADS` selects some of the shapes in `real/machines.ts`. `order:rows=1000` changes the size of one.
 * - `SYSTEMS` selects some of `xstate`, `send`, `ask`, `viewer`, `xstate_postgres` and `durable`; see `real/systems.ts`.
 * - `ONLY` selects some of `today`, `frozen` (today with `freeze: true`) and `released`. They alternate, and each is
 *   compared with the release, or else with `today`. Default: `today,frozen`.
 * - `ROUNDS` is the number of measured rounds. Default: 5, and 40 for `toy`.
 *
 * @module
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { needsRelease, released } from "../compat/checkout.ts";
import { bundle } from "../runtimes/bundle.ts";
import { needs } from "../support/needs.ts";
import { PostgresServer } from "../support/postgres.ts";
import { shapes, sizeOf } from "./real/machines.ts";
import { systems } from "./real/systems.ts";
import { releasedCopy } from "./released.ts";
import { roundsOr, type Row, selected } from "./table.ts";

const program = "tests/bench/real/program";

/** With these, V8 compiles early, and a busy machine doesn't delay it. */
const v8Flags = [
  "--no-concurrent-recompilation",
  "--invocation-count-for-maglev=100",
];

/** A process that runs `real/program.ts` with one version of Rookery. */
interface Runner extends AsyncDisposable {
  /** Resolves to the µs of each event. */
  round(load: string, system: string): Promise<readonly number[]>;
}

export async function run(): Promise<readonly Row[]> {
  const loads = Deno.env.get("LOADS")?.split(",") ?? Object.keys(shapes);
  // A mistake shows before anything starts.
  loads.forEach(sizeOf);
  const names = selected("SYSTEMS", Object.keys(systems));
  const versions = selected(
    "ONLY",
    ["today", "frozen", "released"],
    ["today", "frozen"],
  );
  // A round of `toy` takes only milliseconds. After five, equal code can differ by a fifth.
  const usualRounds = roundsOr(5), toyRounds = roundsOr(40);
  if (needs("node26", "postgres")) return [];
  if (versions.includes("released") && needsRelease()) return [];

  await using stack = new AsyncDisposableStack();
  const server = stack.use(await PostgresServer.start());
  const runners = new Map<string, Runner>();
  for (const version of versions) {
    const copy = version === "released" &&
      stack.use(await releasedCopy("tests/bench/real"));
    const path = copy ? `${copy.folder}/${program}` : program;
    const { folder } = stack.use(await bundle([`${path}.ts`]));
    const options = version === "frozen" ? { freeze: true } : {};
    const url = await server.newDatabase();
    const runner = start(`${folder}/${path}.js`, url, options);
    runners.set(copy ? released : version, stack.use(runner));
  }

  const rows: Row[] = [];
  for (const load of loads) {
    const rounds = load === "toy" ? toyRounds : usualRounds;
    for (const system of names) {
      // Plain XState is the same in all versions.
      const chosen = system.startsWith("xstate")
        ? [...runners].slice(0, 1)
        : runners;
      const times = await bestTimes(new Map(chosen), rounds, load, system);
      for (const [version, value] of times) {
        rows.push({
          name: `${load}: ${system}, ${version}`,
          value,
          unit: "µs",
        });
      }
      const base = times.has(released) ? released : "today";
      for (const [version, us] of times) {
        if (version === base || !times.has(base)) continue;
        const name = `${load}: ${system}, ${version} against ${base}`;
        rows.push({ name, value: us / times.get(base)!, unit: "" });
      }
    }
  }
  return rows;
}

/** The versions take turns, after a round that lets V8 compile. Returns the mean of each event's best time. */
async function bestTimes(
  runners: ReadonlyMap<string, Runner>,
  rounds: number,
  load: string,
  system: string,
): Promise<ReadonlyMap<string, number>> {
  const best = new Map<string, readonly number[]>();
  for (let round = 0; round <= rounds; round++) {
    for (const [version, runner] of runners) {
      const times = await runner.round(load, system);
      const before = best.get(version) ?? times;
      if (round === 0) continue;
      best.set(version, times.map((us, at) => Math.min(us, before[at]!)));
    }
  }
  const mean = (times: readonly number[]): number =>
    times.reduce((sum, us) => sum + us) / times.length;
  return new Map([...best].map(([version, times]) => [version, mean(times)]));
}

function start(script: string, url: string, options: object): Runner {
  const args = [...v8Flags, script, url, JSON.stringify(options)];
  const child = spawn("node26", args, {
    stdio: ["pipe", "pipe", "inherit"],
  });
  const exited = once(child, "exit");
  const lines = createInterface({ input: child.stdout })
    [Symbol.asyncIterator]();
  return {
    async round(load, system) {
      child.stdin.write(`${load} ${system}\n`);
      const { done, value } = await lines.next();
      if (done) throw new Error(`Failed: ${load} on ${system}`);
      return JSON.parse(value);
    },
    async [Symbol.asyncDispose]() {
      child.kill("SIGKILL");
      await exited;
    },
  };
}
