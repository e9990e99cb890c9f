/**
 * Runs a test of durable actors on each kind of store. The gate takes memory and one of the databases.
 *
 * @module
 */
import { SqliteStore } from "rookery/durable";
import { needs } from "../support/needs.ts";
import { PostgresServer } from "../support/postgres.ts";
import { Cluster, type ClusterOptions } from "./cluster.ts";
import { Database } from "./database.ts";
import { someOf } from "../support/sim_scenario.ts";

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
  for (const name of someOf(sentence, ["SQLite", "PostgreSQL"])) {
    const ignore = name === "PostgreSQL" && needs("postgres");
    Deno.test(`${sentence} (${name})`, { ignore }, async () => {
      await using made = new AsyncDisposableStack();
      const source = name === "PostgreSQL"
        ? await made.use(await PostgresServer.start()).newSchema()
        : `${
          made.adopt(
            await Deno.makeTempDir(),
            (folder) => Deno.remove(folder, { recursive: true }),
          )
        }/actors.db`;
      await using database = new Database(
        name === "PostgreSQL" ? source : () => new SqliteStore(source),
      );
      await using cluster = new Cluster("durable", { ...options, database });
      await test(cluster, source);
    });
  }
}
