/**
 * Plays the stories on SQLite and PostgreSQL. Each is a durable and a saved type, and one node makes a deployment of them all.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import { startNode } from "rookery";
import { PostgresStore, SqliteStore } from "rookery/durable";
import { Cluster, storedKinds } from "../postpone/cluster.ts";
import { Database } from "../postpone/database.ts";
import { isFullRun } from "../support/sim_scenario.ts";
import { playTimers } from "./timers.ts";
import { needs } from "../support/needs.ts";
import { patienceMs } from "../support/netns_process.ts";
import { PostgresServer } from "../support/postgres.ts";
import { stories } from "./stories.ts";

const kinds = { durable: {}, saved: { store: { everyMs: 1_000 } } };
const patience = { timeoutMs: patienceMs };

async function play(store: string): Promise<void> {
  const all = Object.entries(stories);
  for (let round = 0; all.some(([, story]) => story[round]); round++) {
    const settings = { topologies: {}, warnings: false, durable: { store } };
    await using node: any = await startNode(settings);
    for (const [at, [name, story]] of all.entries()) {
      if (!story[round]) continue;
      const [machine, options, calls] = story[round]!;
      for (const [kind, own] of Object.entries(kinds)) {
        node.host(`${kind}${at}`, machine, { ...options, ...own });
        const actor = node.actor(`${kind}${at}`, "ann");
        await calls({
          kind,
          create: (input) => actor.create(input, patience),
          ask: (type, fields) => actor.ask({ type, ...fields }, patience),
          context: async () => (await actor.snapshot(patience)).context,
        }).catch((cause) => {
          throw new Error(`${name}: ${kind}, deployment ${round}`, { cause });
        });
      }
    }
  }
}

/** The gate leaves saved actors to the run in memory. */
async function playTimersOn(
  newSource: (kind: string) => Promise<() => PostgresStore | SqliteStore>,
): Promise<void> {
  for (const kind of isFullRun ? storedKinds : ["durable"] as const) {
    const open = await newSource(kind);
    await using store = open();
    await store.open();
    await using database = new Database(open);
    await using cluster = new Cluster(kind, { database });
    await playTimers(cluster, store);
  }
}

Deno.test("contexts and timers fit their machines through deployments on SQLite", async () => {
  await using stack = new AsyncDisposableStack();
  const folder = await Deno.makeTempDir();
  stack.defer(() => Deno.remove(folder, { recursive: true }));
  await play(`${folder}/store.db`);
  await playTimersOn((kind) =>
    Promise.resolve(() => new SqliteStore(`${folder}/${kind}.db`))
  );
});

Deno.test(
  "contexts and timers fit their machines through deployments on PostgreSQL",
  { ignore: needs("postgres") },
  async () => {
    await using server = await PostgresServer.start();
    await play(await server.newSchema());
    await playTimersOn(async () => {
      const url = await server.newSchema();
      return () => new PostgresStore(url);
    });
  },
);
