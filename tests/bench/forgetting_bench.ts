/**
 * Creates, finishes, deletes and forgets 100,000 actors on each store, and fails unless every table has the rows that it had
 * before. `ROOKERY_ACTORS` sets another number.
 *
 * @module
 */
import process from "node:process";
import { churnDatabase, churnMemory } from "../durable/churn.ts";
import { needs } from "../support/needs.ts";
import { PostgresServer } from "../support/postgres.ts";
import type { Row } from "./table.ts";

const ACTORS = Number(process.env.ROOKERY_ACTORS ?? 100_000);
const PATIENCE_MS = 1_200_000;

export async function run(): Promise<readonly Row[]> {
  await using stack = new AsyncDisposableStack();
  const folder = stack.adopt(
    await Deno.makeTempDir(),
    (path) => Deno.remove(path, { recursive: true }),
  );
  const runs: Record<string, () => Promise<void>> = {
    memory: () => churnMemory(ACTORS, PATIENCE_MS),
    SQLite: () => churnDatabase(`${folder}/store.db`, ACTORS, PATIENCE_MS),
  };
  if (!needs("postgres")) {
    const server = stack.use(await PostgresServer.start());
    const url = await server.newSchema();
    runs.PostgreSQL = () => churnDatabase(url, ACTORS, PATIENCE_MS);
  }
  const rows: Row[] = [];
  for (const [store, churn] of Object.entries(runs)) {
    const startMs = performance.now();
    await churn();
    rows.push({
      name: `${ACTORS} actors from creation until nothing is left, ${store}`,
      value: (performance.now() - startMs) / 1_000,
      unit: "s",
    });
  }
  return rows;
}
