/**
 * Runs the bank for half a minute on each store, in a release and with the runner's `--node`.
 *
 * @module
 */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { needs } from "../support/needs.ts";
import { inFullRun, isFullRun, seedsOf } from "../support/sim_scenario.ts";

const program = fileURLToPath(new URL("run.ts", import.meta.url));
const isDue = isFullRun || !("Deno" in globalThis);

const stores = {
  PostgreSQL: { options: [], isMissing: needs("postgres") },
  SQLite: { options: ["--sqlite", "--connected"], isMissing: false },
};

for (const [store, { options, isMissing }] of Object.entries(stores)) {
  const { name, ignore } = inFullRun(
    `the bank on ${store} survives faults`,
    isDue,
  );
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
          "--seconds=30",
          ...options,
        ],
      },
    ).output();
    const output = [stdout, stderr].map((it) => new TextDecoder().decode(it));
    assert(success, output.join(""));
  });
}
