/**
 * Compares workflows on PostgreSQL with those of the latest release, in alternating rounds: without ids, and with an
 * `effectId` in each step. `ROUNDS` and `ROOKERY_WORKFLOWS` set other sizes.
 *
 * @module
 */
import { execFile } from "node:child_process";
import process from "node:process";
import { promisify } from "node:util";
import { needs } from "../support/needs.ts";
import { PostgresServer, sql } from "../support/postgres.ts";
import { releasedCopy, root } from "./released.ts";
import { median, roundsOr, type Row } from "./table.ts";

const WORKFLOWS = Number(process.env.ROOKERY_WORKFLOWS ?? 1_500);
const PROGRAM = "tests/bench/workflows";

const units = {
  rate: "workflows/s",
  cpuUs: "µs of the node's CPU time each",
  statements: "statements each",
  walBytes: "bytes of WAL each",
};

type Result = Record<keyof typeof units, number>;

export async function run(): Promise<readonly Row[]> {
  if (needs("postgres")) return [];
  await using server = await PostgresServer.start();
  await using released = await releasedCopy(PROGRAM);
  const rows: Row[] = [];
  for (const variant of ["no ids", "ids"]) {
    const old: Result[] = [], now: Result[] = [];
    const sides = [[`${root}${released.folder}/`, old], [root, now]] as const;
    for (let round = 0; round < roundsOr(3); round++) {
      for (const [folder, results] of round % 2 ? sides.toReversed() : sides) {
        results.push(await measure(await server.newSchema(), folder, variant));
      }
    }
    for (
      const [field, unit] of Object.entries(units) as [keyof Result, string][]
    ) {
      const middle = (all: Result[]) => median(all.map((it) => it[field]));
      const ratios = now.map((it, at) => it[field] / old[at]![field]);
      const range = [Math.min(...ratios), Math.max(...ratios)]
        .map((it) => it.toFixed(2)).join(" to ");
      rows.push(
        { name: `${variant}, the release`, value: middle(old), unit },
        { name: `${variant}, now`, value: middle(now), unit },
        {
          name: `${variant}, ratio in a pair (${range})`,
          value: median(ratios),
          unit: "",
        },
      );
    }
  }
  return rows;
}

async function measure(
  url: string,
  folder: string,
  variant: string,
): Promise<Result> {
  const position = async () =>
    Number(
      (await sql(url, "SELECT pg_current_wal_insert_lsn() - '0/0'"))[0]![0],
    );
  const before = await position();
  const { stdout } = await promisify(execFile)(Deno.execPath(), [
    ...["run", "--allow-all", "--no-check", `--config=${folder}deno.json`],
    ...[`${folder}${PROGRAM}/node.ts`, url, `${WORKFLOWS}`, variant],
  ]);
  // The program warms up with half as many again.
  const walBytes = (await position() - before) / (1.5 * WORKFLOWS);
  return { ...JSON.parse(stdout), walBytes };
}
