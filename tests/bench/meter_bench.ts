/**
 * Counts the instructions of one operation with Callgrind, today and in the latest release. Unlike times, these counts
 * are repeatable on a busy machine, so they show a gain of 1 %. They leave out the kernel, PostgreSQL and V8's compilers.
 * Garbage collection is counted separately. That count covers only about three collections, so confirm a difference in a
 * longer run, with Node's `--trace-gc-nvp` and `--no-allocation-site-pretenuring`.
 *
 * Needs Valgrind, Node 26 (`node26`) and PostgreSQL. Each figure takes up to a minute. Variables:
 *
 * - `LOADS` selects some of `workflow`, `counter`, `named`, `fields`, `ignored`, `keyed`, `local`, `saved` and `spawn`; see `meter/loads.ts`.
 * - `ONLY` is `today` or `released`.
 * - `RECENT=1` switches recent events on, and `RECENT=details` their details too. Use the latter with `ONLY=today`.
 * - `TOP=1` counts today's code during a measurement of `rookery top`.
 * - `PROFILE` names a folder for profiles with the names of functions, which `callgrind_annotate` and KCachegrind read.
 *
 * @module
 */
import { needsRelease, released } from "../compat/checkout.ts";
import { bundle } from "../runtimes/bundle.ts";
import { freePort } from "../support/free_port.ts";
import { needs } from "../support/needs.ts";
import { PostgresServer } from "../support/postgres.ts";
import { count } from "./meter/callgrind.ts";
import { loads } from "./meter/loads.ts";
import { releasedCopy } from "./released.ts";
import { type Row, selected } from "./table.ts";

const program = "tests/bench/meter/program";

const today = Deno.env.get("TOP") ? "tests/bench/meter/during_top" : program;

export async function run(): Promise<readonly Row[]> {
  if (needs("valgrind", "vgdb", "node26", "postgres") || needsRelease()) {
    return [];
  }
  const names = selected("LOADS", Object.keys(loads));
  const versions = selected("ONLY", ["today", "released"]);
  await using copy = await releasedCopy("tests/bench/meter");
  await using stack = new AsyncDisposableStack();
  const scripts = new Map<string, string>();
  for (const version of versions) {
    const path = version === "today" ? today : `${copy.folder}/${program}`;
    const { folder } = stack.use(await bundle([`${path}.ts`]));
    scripts.set(version, `${folder}/${path}.js`);
  }
  const server = names.some((name) => loads[name]!.needs === "database")
    ? stack.use(await PostgresServer.start())
    : undefined;

  const rows: Row[] = [];
  for (const name of names) {
    const { needs, window } = loads[name]!;
    const counts = new Map<string, number>();
    for (const [version, script] of scripts) {
      const place = needs === "database"
        ? await server!.newDatabase()
        : String(freePort());
      const folder = Deno.env.get("PROFILE");
      const profile = folder && `${folder}/callgrind.${name}.${version}`;
      const counted = await count([script, name, place], profile);
      const label = `${name}, ${version === "today" ? version : released}`;
      const add = (what: string, total: number, unit: string): void =>
        void rows.push({
          name: `${label}: ${what}`,
          value: total / window,
          unit,
        });
      add("work", counted.instructions, "instructions");
      add("garbage collection", counted.garbage, "instructions");
      add("allocated", counted.allocatedBytes, "bytes");
      counts.set(version, counted.instructions);
    }
    if (counts.size < 2) continue;
    const saved = 1 - counts.get("today")! / counts.get("released")!;
    rows.push({ name: `${name}: saved`, value: 100 * saved, unit: "%" });
  }
  return rows;
}
