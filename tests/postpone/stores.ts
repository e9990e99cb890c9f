/**
 * Runs a test of durable actors on each kind of store.
 *
 * @module
 */
import { SqliteStore } from "rookery/durable";
import { needs } from "../support/needs.ts";
import { PostgresServer } from "../support/postgres.ts";
import { Cluster, type ClusterOptions } from "./cluster.ts";
import { Database } from "./database.ts";

/** `source` is the path or the URL of the database, unless that is in memory. */
export function testStores(
  sentence: string,
  test: (cluster: Cluster, source?: string) => Promise<void>,
  options: ClusterOptions = {},
): void {
  Deno.test(`${sentence} (memory)`, async () => {
    await using cluster = new Cluster("durable", options);
    await test(cluster);
  });
  Deno.test(`${sentence} (SQLite)`, async () => {
    const folder = await Deno.makeTempDir();
    try {
      const file = `${folder}/actors.db`;
      await using database = new Database(() => new SqliteStore(file));
      await using cluster = new Cluster("durable", { ...options, database });
      await test(cluster, file);
    } finally {
      await Deno.remove(folder, { recursive: true });
    }
  });
  const ignore = needs("postgres");
  Deno.test(`${sentence} (PostgreSQL)`, { ignore }, async () => {
    await using server = await PostgresServer.start();
    const url = await server.newSchema();
    await using database = new Database(url);
    await using cluster = new Cluster("durable", { ...options, database });
    await test(cluster, url);
  });
}
