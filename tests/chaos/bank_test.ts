/**
 * Runs the bank in the soak, and with the runner's `--node`. On Node, it runs for half a minute on each store.
 *
 * @module
 */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { needs } from "../support/needs.ts";
import { inFullRun, isFullRun, seedsOf } from "../support/sim_scenario.ts";

const program = fileURLToPath(new URL("run.ts", import.meta.url));
const isOnNode = !("Deno" in globalThis);

const onPostgres = isOnNode ? [["--seconds=30"]] : [
  ["--seconds=120"],
  ["--seconds=120", "--connected", "--pooler", "--overlap"],
  // This run passes only if the checks notice the damage.
  ["--seconds=15", "--sabotage"],
];
const onSqlite = ["--seconds=30", "--sqlite", "--connected"];

for (const options of [...onPostgres, onSqlite]) {
  const { name, ignore } = inFullRun(
    `the bank passes its checks with ${options.join(" ")}`,
    isFullRun || isOnNode,
  );
  const isMissing = options !== onSqlite && needs("postgres", "pgbouncer");
  Deno.test(name, { ignore: ignore || isMissing }, async () => {
    const seed = 1 + seedsOf(name, {})[0]! % 1_000_000;
    const { success, stdout, stderr } = await new Deno.Command(
      Deno.execPath(),
      {
        args: [
          "run",
          "-A",
          program,
          `--seed=${seed}`,
          ...options,
        ],
      },
    ).output();
    const output = [stdout, stderr].map((it) => new TextDecoder().decode(it));
    assert(success, output.join(""));
  });
}
