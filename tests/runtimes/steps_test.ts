/**
 * A function from `fromSteps` in real processes of each runtime, on PostgreSQL.
 *
 * @module
 */
import assert from "node:assert/strict";
import { PostgresStore } from "rookery/durable";
import { needs, whereIs } from "../support/needs.ts";
import { PostgresServer } from "../support/postgres.ts";
import { someOf } from "../support/sim_scenario.ts";
import { bundle } from "./bundle.ts";

const program = "tests/runtimes/steps_program";

Deno.test({
  name:
    "a function continues after a kill, fails for good, and unwinds after a deletion, on Deno, Node or Bun",
  ignore: needs("postgres", "node26", "bun"),
}, async () => {
  await using server = await PostgresServer.start();
  await using bundles = await bundle([`${program}.ts`]);
  const bundled = `${bundles.folder}/${program}.js`;
  for (
    const [runtime, ...args] of someOf("steps", [
      [Deno.execPath(), "run", "-A", "--no-check", `${program}.ts`],
      [whereIs("node26")!, bundled],
      [whereIs("bun")!, "--no-install", bundled],
    ])
  ) {
    const url = await server.newSchema();
    const run = async (task: string) => {
      const { stdout, stderr, signal, code } = await new Deno.Command(
        runtime!,
        {
          args: [...args, url, task],
          cwd: new URL("../../", import.meta.url),
          signal: AbortSignal.timeout(180_000),
        },
      ).output();
      const [out, err] = [stdout, stderr].map((it) =>
        new TextDecoder().decode(it)
      );
      return {
        lines: out!.trim().split("\n"),
        err: `${runtime}: ${err}`,
        end: signal ?? code,
      };
    };
    const killed = await run("die");
    assert.equal(killed.end, "SIGKILL", killed.err);
    assert.deepEqual(
      killed.lines.map((line) => line.split(" ")[0]),
      ["slow", "fast", "book-fast", "card", "refund", "mail"],
    );
    await endLeases(url);
    const { lines, end, err } = await run("finish");
    assert.deepEqual(
      [lines, end],
      [[killed.lines.at(-1), "result fast"], 0],
      err,
    );

    const failed = await run("fail");
    assert.deepEqual(
      [failed.lines, failed.end],
      [["sold out", "refunded", "parked", "parked"], 0],
      failed.err,
    );

    const deleted = await run("delete");
    assert.deepEqual(
      [deleted.lines, deleted.end],
      [["unwound", "alive"], 1],
      deleted.err,
    );
    assert.match(deleted.err, /the program's own/);
  }
});

/** Saves the wait for the lease of the killed process. */
async function endLeases(url: string) {
  await using store = new PostgresStore(url);
  await store.open();
  for (const { id, renewals } of await store.renewLease("", "")) {
    await store.endLease(id, renewals);
  }
}
