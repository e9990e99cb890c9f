/**
 * Copies a store with the CLI, from SQLite to PostgreSQL and back. Each actor has a random key, a state of 500 bytes and a row
 * of history. `ACTORS` is the larger number of them (default 1,000,000), and the smaller is a tenth of that. Needs Linux.
 *
 * @module
 */
import assert from "node:assert/strict";
import { DatabaseSync } from "node:sqlite";
import { migrate } from "../../src/durable/store/sqlite/sqlite_schema.ts";
import { needs } from "../support/needs.ts";
import { PostgresServer } from "../support/postgres.ts";
import type { Row } from "./table.ts";

const printPeak =
  `addEventListener("unload", () => console.log(Deno.readTextFileSync("/proc/self/status")));`;

export async function run(): Promise<readonly Row[]> {
  if (needs("postgres")) return [];
  const most = Number(Deno.env.get("ACTORS") ?? 1_000_000), rows: Row[] = [];
  for (const count of [most / 10, most]) {
    await using server = await PostgresServer.start("on");
    const { folder } = server, url = await server.newSchema();
    await Deno.writeTextFile(`${folder}/peak.js`, printPeak);
    fill(`${folder}/first.db`, count);
    for (
      const [target, from, to] of [
        ["PostgreSQL", `${folder}/first.db`, url],
        ["SQLite", url, `${folder}/second.db`],
      ] as const
    ) {
      const startMs = performance.now();
      const { success, stdout, stderr } = await new Deno.Command(
        Deno.execPath(),
        {
          args: [
            ...["run", "-A", `--preload=${folder}/peak.js`, "main.ts"],
            ...["durable", "copy", "--from", from, "--to", to],
          ],
          cwd: new URL("../../", import.meta.url),
        },
      ).output();
      assert(success, new TextDecoder().decode(stderr));
      const name = `${count} actors to ${target}`;
      const [, kB] = /VmHWM:\s*(\d+)/.exec(new TextDecoder().decode(stdout))!;
      rows.push(
        { name, value: (performance.now() - startMs) / 1_000, unit: "s" },
        { name: `${name}, peak memory`, value: Number(kB) / 1_000, unit: "MB" },
      );
    }
  }
  return rows;
}

function fill(file: string, count: number): void {
  using database = new DatabaseSync(file);
  migrate(database);
  database.exec(`PRAGMA cache_size = -400000;
    WITH RECURSIVE numbers (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM numbers WHERE n < ${count})
    INSERT INTO durable_actor (id, seq, status, value, writer, changed, steps, since, state)
      SELECT 'order/' || hex(randomblob(8)), 1, 'active', 'open', 'bench', n, 1, n, hex(randomblob(250)) FROM numbers;
    INSERT INTO durable_history SELECT id, 1, '[[1,"{}","open"]]' FROM durable_actor ORDER BY id`);
}
