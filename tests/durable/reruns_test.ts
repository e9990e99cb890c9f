import { PostgresStore, SqliteStore } from "rookery/durable";
import { Cluster } from "../postpone/cluster.ts";
import { Database } from "../postpone/database.ts";
import { needs } from "../support/needs.ts";
import { PostgresServer } from "../support/postgres.ts";
import { sampleOf } from "../support/sim_scenario.ts";
import { cases, Stage } from "./rerun_cases.ts";

const all = Object.entries(cases);

for (const [sentence, run] of all) {
  Deno.test(sentence, async () => {
    await using cluster = new Cluster("durable");
    await run(new Stage(cluster));
  });
}

/** `newSource` resolves to what opens an empty database. */
async function runSample(
  t: Deno.TestContext,
  newSource: () => Promise<() => PostgresStore | SqliteStore>,
  hasRealTime = false,
) {
  for (const [sentence, run] of sampleOf(t.name, all, 2)) {
    await t.step(sentence, async () => {
      await using database = new Database(await newSource());
      await using cluster = new Cluster("durable", { database });
      await run(new Stage(cluster, hasRealTime));
    });
  }
}

Deno.test("the cases of reruns pass on SQLite", async (t) => {
  await using stack = new AsyncDisposableStack();
  await runSample(t, async () => {
    const folder = await Deno.makeTempDir();
    stack.defer(() => Deno.remove(folder, { recursive: true }));
    return () => new SqliteStore(`${folder}/actors.db`);
  });
});

Deno.test("the cases of reruns pass on PostgreSQL", {
  ignore: needs("postgres"),
}, async (t) => {
  await using server = await PostgresServer.start();
  await runSample(t, async () => {
    const url = await server.newSchema();
    return () => new PostgresStore(url);
  }, true);
});
