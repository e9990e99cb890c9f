/**
 * Durable actors on PostgreSQL: at ten times the usual size, and beside plain SQL, DBOS and Restate. The programs in `peers/`
 * use the npm package, and print their own tables.
 *
 * Needs root, PostgreSQL, and a temporary folder on a disk. The comparison takes about 15 minutes. Variables:
 *
 * - `SCALE=1` runs the scenarios at ten times the usual size instead.
 * - `ONLY` selects systems or scenarios, such as `plain,rookery:postgres` or `timers`, and `WORKS` some of `workflow`,
 *   `limited`, `steps` and `counter`.
 * - `ROUNDS` (5), `MS` of each measurement (800), `WARM_MS` of each kind of work (4000), `PAUSE_MS` (10000), and
 *   `LEAD_MS` of load before each steady measurement (2500).
 * - `ROUNDS=0` only counts the round trips to PostgreSQL, which every comparison begins with.
 * - `NODE` (`node26`), and `PARTITIONS` of Restate (1).
 *
 * @module
 */
import { execFileSync } from "node:child_process";
import { cp } from "node:fs/promises";
import { join } from "node:path";
import type { Row } from "./table.ts";

export async function run(): Promise<readonly Row[]> {
  const here = import.meta.dirname!;
  const folder = await Deno.makeTempDir();
  const call = (cwd: string, program: string, ...args: string[]) =>
    execFileSync(program, args, { cwd, stdio: "inherit" });
  try {
    call(here, Deno.execPath(), "task", "npm");
    await cp(join(here, "peers"), folder, { recursive: true });
    call(
      folder,
      "npm",
      "install",
      "--silent",
      "--ignore-scripts",
      "--install-links",
      join(here, "../../dist/npm"),
    );
    call(folder, "bash", "run.sh");
    return [];
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
}
