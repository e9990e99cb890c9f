import { PostgresStore } from "rookery/durable";
import { Cluster, storedKinds } from "../postpone/cluster.ts";
import { Database } from "../postpone/database.ts";
import { needs } from "../support/needs.ts";
import { PostgresServer } from "../support/postgres.ts";
import { isFullRun, sampleOf } from "../support/sim_scenario.ts";
import { cases } from "./cases.ts";

Deno.test({
  name: "the cases of handlers pass on PostgreSQL",
  ignore: needs("postgres"),
}, async (t) => {
  await using server = await PostgresServer.start();
  for (const kind of isFullRun ? storedKinds : ["durable"] as const) {
    for (
      const { kinds, sentence, run } of sampleOf(
        "handlers on PostgreSQL",
        cases,
        8,
      )
    ) {
      if (!kinds.includes(kind)) continue;
      await t.step(`${sentence} (${kind})`, async () => {
        const url = await server.newSchema();
        await using store = new PostgresStore(url);
        await store.open();
        await using database = new Database(url);
        await using cluster = new Cluster(kind, { database });
        await run(cluster, store);
      });
    }
  }
});
