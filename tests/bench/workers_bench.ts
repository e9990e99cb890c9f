/**
 * How long three replicas on PostgreSQL take for 2,000 jobs of 10 ms under one `concurrency`, and how they share them. The
 * jobs either arrive while the replicas work, or wait in the queue before the clock starts. Needs Linux.
 *
 * It compares this checkout with the one in the folder `BASE`, or else with the latest release, in alternating rounds. `ROUNDS`,
 * `JOBS` and `CONCURRENCY` set other sizes.
 *
 * @module
 */
import process from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import pg from "pg";
import { needs } from "../support/needs.ts";
import { loneHost } from "../support/netns.ts";
import { PostgresServer } from "../support/postgres.ts";
import { releasedCopy, root } from "./released.ts";
import { deno, median, roundsOr, type Row, table } from "./table.ts";

const { BASE, JOBS = "2000", CONCURRENCY = "9" } = process.env;
const jobs = Number(JOBS), WARM_UP_JOBS = 300, LIMIT_MS = 300_000;

const variants = ["arriving", "waiting"] as const;

/** For each variant, the time and the jobs of each replica, the fewest first. */
type Result = Record<string, { ms: number; counts: number[] }>;

export async function run(): Promise<readonly Row[]> {
  if (needs("postgres", "ip")) return [];
  await using server = await PostgresServer.start();
  await using released = BASE ? undefined : await releasedCopy();
  const base: Result[] = [], now: Result[] = [];
  const sides = [[BASE ?? root + released!.folder, base], [root, now]] as const;
  for (let round = 0; round < roundsOr(5); round++) {
    for (const [folder, results] of round % 2 ? sides.toReversed() : sides) {
      results.push(
        await measure(await server.newSchema(server.folder), folder),
      );
    }
  }
  return variants.flatMap((variant) => {
    const row = (name: string, value: number, unit = "") => (
      { name: `${jobs} ${variant} jobs, ${name}`, value, unit }
    );
    const ratios = now.map((it, at) =>
      it[variant]!.ms / base[at]![variant]!.ms
    );
    const range = [Math.min(...ratios), Math.max(...ratios)]
      .map((it) => it.toFixed(2)).join(" to ");
    return [
      ...Object.entries({ base, now }).flatMap(([side, results]) => {
        const all = results.map((it) => it[variant]!);
        const shareOf = (at: number) =>
          all.map(({ counts }) => 100 * counts[at]! / jobs);
        return [
          row(side, median(all.map(({ ms }) => ms)), "ms"),
          ...["least busy", "middle", "busiest"].map((which, at) =>
            row(`${side}: the ${which} replica`, median(shareOf(at)), "%")
          ),
          row(
            `${side}: the lowest share of any round`,
            Math.min(...shareOf(0)),
            "%",
          ),
        ];
      }),
      row(`time now by time of base (${range})`, median(ratios)),
    ];
  });
}

/** The configuration of the checkout in `folder` decides which Rookery the replicas import. */
async function measure(url: string, folder: string): Promise<Result> {
  await using stack = new AsyncDisposableStack();
  const host = stack.use(await loneHost());
  const options = ["-A", "--frozen", `--config=${folder}/deno.json`];
  const command = [...deno(...options, "workers_node.ts"), url, CONCURRENCY]
    .filter((word) => word !== "--allow-net");
  const replicas = [1, 2, 3].map(() => host.spawn(command, { input: true }));
  const tell = (line: string) =>
    Promise.all(replicas.map((it) => it.writeLine(line)));
  await Promise.all(replicas.map((it) => it.waitFor(/^ready/)));
  const pool = new pg.Pool({ connectionString: url });
  stack.defer(() => pool.end());

  async function batch(name: string, length: number, isHeld: boolean) {
    if (isHeld) await tell("hold");
    let startMs = performance.now();
    await replicas[0]!.writeLine(`create ${name} ${length}`);
    await replicas[0]!.waitFor(/^created/, LIMIT_MS);
    if (isHeld) {
      await tell("release");
      startMs = performance.now();
    }
    while ((await pool.query("SELECT FROM durable_ticket LIMIT 1")).rowCount) {
      if (performance.now() > startMs + LIMIT_MS) {
        throw new Error("The jobs don't finish");
      }
      await sleep(25);
    }
    const ms = performance.now() - startMs;
    await tell("count");
    const lines = await Promise.all(replicas.map((it) => it.waitFor(/^ran/)));
    const counts = lines.map((line) => Number(line.slice(4))).sort((a, b) =>
      a - b
    );
    const sum = counts.reduce((sum, count) => sum + count);
    if (sum !== length) throw new Error(`${sum} of ${length} jobs have run`);
    return { ms, counts };
  }

  await batch("warm", WARM_UP_JOBS, false);
  const result: Result = {};
  for (const variant of variants) {
    result[variant] = await batch(variant, jobs, variant === "waiting");
  }
  return result;
}

if (import.meta.main) console.log(table(await run()));
