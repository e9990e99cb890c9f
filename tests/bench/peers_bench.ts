/**
 * Durable actors on PostgreSQL: at ten times the usual size, and beside plain SQL, DBOS and Restate. The programs in `peers/`
 * use the npm package, and print their own tables.
 *
 * Needs root, PostgreSQL, and a temporary folder on a disk. Variables: `NODE` (`node26`), `ONLY` (scenarios and systems, such as
 * `timers,plain,rookery:postgres`), `ROUNDS`, `MS` and `WARM_MS`, and `PARTITIONS` of Restate.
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
