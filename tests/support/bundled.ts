/**
 * Bundles of the programs that tests start most often. A bundle starts in less than half the CPU time of its sources.
 *
 * @module
 */
import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { sharedFolder } from "./run_folder.ts";

const root = fileURLToPath(new URL("../../", import.meta.url));

/** None may import another one, whose `import.meta.main` would then be false. */
const programs = [
  "main.ts",
  "tests/chaos/replica.ts",
  "tests/hostile/children_node.ts",
  "tests/hostile/durable_databases_node.ts",
  "tests/hostile/durable_kill_node.ts",
  "tests/hostile/durable_replica.ts",
  "tests/interop/lan/box_program.ts",
  "tests/interop/listeners_node.ts",
  "tests/interop/overlay_script.ts",
  "tests/support/beam/driver.ts",
  "tests/support/browser/board_replica.ts",
  "tests/support/hosted_program.ts",
] as const;

const worker = "src/durable/store/sqlite/sqlite_worker";

/**
 * The file for `deno run`. All jobs of an ordinary run share one build. The soak, tests on Node, and tests without the runner
 * get the source.
 */
export function bundled(program: typeof programs[number]): string {
  const isWanted = Deno.env.get("ROOKERY_RUN_FOLDER") &&
    !Deno.env.get("ROOKERY_ON_NODE") && Deno.env.get("ROOKERY_SEEDS") !== "all";
  if (!isWanted) return root + program;
  return `${sharedFolder("bundled", build)}/${program.replace(/ts$/, "js")}`;
}

function build(folder: string): void {
  execFileSync(Deno.execPath(), [
    ...["bundle", "--quiet", "--code-splitting", "--keep-names"],
    ...["--outdir", folder, `${worker}.ts`, ...programs],
  ], { cwd: root });
  // The store looks for its worker beside its own chunk.
  writeFileSync(`${folder}/sqlite_worker.ts`, `import "./${worker}.js";\n`);
}
