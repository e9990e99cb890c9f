/**
 * Selects the files that run on Node 26, with the runner's `--node`. tests/runtimes/exceptions.ts lists the tests that can't.
 *
 * @module
 */
import { folderOf, type TestFile } from "./tiers.ts";

/** The gate runs one of these on Node, through tests/runtimes/node_test.ts. The whole list may take about 100 CPU seconds. */
export const nodeSample: readonly string[] = [
  "tests/command/load_test.ts",
  "tests/command/start_test.ts",
  "tests/durable/sqlite_files_test.ts",
  "tests/explore/ordinary_code_test.ts",
  "tests/explore/pasted_replays_test.ts",
  "tests/hostile/descriptors_test.ts",
  "tests/hostile/durable_databases_test.ts",
  "tests/hostile/output_test.ts",
  "tests/interop/distribution_wire_test.ts",
  "tests/interop/pty_test.ts",
  "tests/recovery/senders_test.ts",
];

/** The folders with real processes, networks and faults. */
const hard = ["chaos", "command", "hostile", "interop", "recovery"];

/** Marks the path or the text of a file that opens SQLite or PostgreSQL. */
const opensStore =
  /(sqlite|postgres)\w*_test|PostgresServer|testDatabases|SqliteStore|\.db\b/;

/** The bundled unit tests leave it out, since they share one process. */
const measuresHeap = "tests/inspector/recent/memory_trial_test.ts";

/** Whether `--node` takes the file without paths, as the soak does. */
export function isDueOnNode({ path, text }: TestFile): boolean {
  return hard.includes(folderOf(path)) || opensStore.test(path + text) ||
    nodeSample.includes(path) || path === measuresHeap;
}
