/**
 * Plays the stories on SQLite and PostgreSQL. Each is a durable and a saved type, and one node makes a deployment of them all.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import { startNode } from "rookery";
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
          ask: (type, fields) => actor.ask({ type, ...fields }, patience),
          context: async () => (await actor.snapshot(patience)).context,
        }).catch((cause) => {
          throw new Error(`${name}: ${kind}, deployment ${round}`, { cause });
        });
      }
    }
  }
}

Deno.test("contexts fit their machines through deployments on SQLite", async () => {
  await using stack = new AsyncDisposableStack();
  const folder = await Deno.makeTempDir();
  stack.defer(() => Deno.remove(folder, { recursive: true }));
  await play(`${folder}/store.db`);
});

Deno.test(
  "contexts fit their machines through deployments on PostgreSQL",
  { ignore: needs("postgres") },
  async () => {
    await using server = await PostgresServer.start();
    await play(await server.newSchema());
  },
);
