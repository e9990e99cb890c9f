import { PostgresStore, SqliteStore } from "rookery/durable";
import { Cluster, type Kind, storedKinds } from "../postpone/cluster.ts";
import { Database } from "../postpone/database.ts";
import { needs } from "../support/needs.ts";
import { PostgresServer } from "../support/postgres.ts";
import { isFullRun } from "../support/sim_scenario.ts";
import { cases } from "./cases.ts";

const kinds: readonly Kind[] = isFullRun ? storedKinds : ["durable"];

/** The first three write and read each form of a receipt. */
const chosen = isFullRun ? cases : cases.slice(0, 3);

async function runAll(
  t: Deno.TestContext,
  Store: typeof PostgresStore | typeof SqliteStore,
  newSource: () => Promise<string>,
): Promise<void> {
  for (const kind of kinds) {
    for (const each of chosen.filter(({ kinds }) => kinds.includes(kind))) {
      await t.step(`${each.sentence} (${kind})`, async () => {
        const source = await newSource();
        await using store = new Store(source);
        await store.open();
        await using database = new Database(() => new Store(source));
        await using cluster = new Cluster(kind, { database });
        await each.run(cluster);
      });
    }
  }
}

Deno.test("the cases of ids pass on SQLite", async (t) => {
  await using stack = new AsyncDisposableStack();
  const folder = await Deno.makeTempDir();
  stack.defer(() => Deno.remove(folder, { recursive: true }));
  let count = 0;
  await runAll(
    t,
    SqliteStore,
    () => Promise.resolve(`${folder}/${count++}.db`),
  );
});

Deno.test({
  name: "the cases of ids pass on PostgreSQL",
  ignore: needs("postgres"),
}, async (t) => {
  await using server = await PostgresServer.start();
  await runAll(t, PostgresStore, () => server.newSchema());
});
