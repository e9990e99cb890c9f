/**
 * The CPU time of each interface with small and large events, beside the least that the same job needs. Each part is a program
 * in `breadth/`, and runs in a network namespace of its own. Variables:
 *
 * - `ONLY` selects some of the parts.
 * - `ROUNDS` is the number of alternating rounds, of which the median counts. Default: 5.
 *
 * @module
 */
import { fileURLToPath } from "node:url";
import { loneHost } from "../support/netns.ts";
import { type Row, selected } from "./table.ts";

/** The program of each part. */
const programs: Readonly<Record<string, string>> = {
  calls: "calls",
  refusals: "calls",
  overlays: "overlays",
  web: "web",
  sqlite: "durable",
  postgres: "durable",
  workers: "workers",
  lists: "lists",
};

export async function run(): Promise<readonly Row[]> {
  const rows: Row[] = [];
  for (const part of selected("ONLY", Object.keys(programs))) {
    const file = `breadth/${programs[part]}.ts`;
    const script = fileURLToPath(new URL(file, import.meta.url));
    await using host = await loneHost();
    const output = await host.run([Deno.execPath(), "run", "-A", script, part]);
    const lines = output.split("\n").filter((line) => line.startsWith("{"));
    rows.push(...lines.map((line) => JSON.parse(line)));
  }
  return rows;
}
