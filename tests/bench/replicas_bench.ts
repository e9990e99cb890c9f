/**
 * What the same work costs PostgreSQL with 3 and 30 replicas, and what it costs each server with one and three shards. Needs Linux.
 *
 * The replicas share this process, and one pool for each server. The servers run without `fsync`. Work arrives at a fixed, low
 * rate, and its figures leave out what idling costs meanwhile. `REPLICAS=3,10` chooses other sizes, and `MODES=unconnected`
 * replicas without connections.
 *
 * @module
 */
import { setTimeout as sleep } from "node:timers/promises";
import { type Node, startNode, waitForNodes } from "rookery";
import { PostgresStore } from "rookery/durable";
import { createMachine } from "xstate";
import { hostedType } from "../../src/durable/actor/hosted_type.ts";
import { ledgerOf, marksOf } from "../../src/durable/host/marks.ts";
import { patient, StoreCluster } from "../durable/store_cluster.ts";
import { MeteredServer } from "./replicas/metered_server.ts";
import { counter, job, paced, timer } from "./replicas/work.ts";
import { type Row, selected, table } from "./table.ts";

/** Long enough that no replica loses its lease while the others keep this process busy. */
const lease_ms = 60_000;

export async function run(): Promise<readonly Row[]> {
  const rows: Row[] = [];
  for (
    const mode of selected("MODES", ["connected", "unconnected"], ["connected"])
  ) {
    for (const size of selected("REPLICAS", ["3", "10", "30"], ["3", "30"])) {
      rows.push(...await withReplicas(Number(size), mode));
    }
  }
  return [...rows, ...await withShards(1), ...await withShards(3)];
}

async function withReplicas(
  size: number,
  mode: string,
): Promise<readonly Row[]> {
  await using stack = new AsyncDisposableStack();
  const server = stack.use(
    await MeteredServer.start(`${size} ${mode} replicas`),
  );
  const cluster = stack.use(new StoreCluster()), nodes: Node[] = [];
  const stores = Array.from(
    { length: size },
    () => new PostgresStore(server.pool),
  );
  for (const store of stores) {
    const durable = { store, lease_ms };
    const node = mode === "connected"
      ? await cluster.start(durable)
      : stack.use(await startNode({ topologies: {}, durable }));
    node.host("counter", counter);
    node.host("timer", timer);
    node.host("rate", job, {
      work: { pay: { rate: { count: 2, perMs: 100 } } },
    });
    const perKey = {
      key: ({ input }: { input: unknown }) => `${input}`,
      concurrency: 2,
    };
    node.host("perKey", job, { work: { pay: { perKey } } });
    nodes.push(node);
  }
  if (mode === "connected") await waitForNodes(nodes.at(-1)!, size, patient);
  const at = (type: string, n: number) => nodes[n % size]!.actor(type, `${n}`);
  const ask = (n: number) =>
    at("counter", n % 300).ask({ type: "add" }, patient);
  await paced(300, 3, ask);
  const rows = [...await server.idle(size)];
  const measure = async (name: string, ...work: Parameters<typeof paced>) => {
    const end = await server.begin(name, work[0]);
    await paced(...work);
    rows.push(...await end());
  };
  await measure("an ask", 600, 7, ask);
  await measure(
    "setting and firing a timer",
    400,
    7,
    (n) => at("timer", n).ask({ type: "set" }, patient),
  );
  await measure(
    "a job with rate",
    100,
    10,
    (n) => at("rate", n).ask({ type: "go", n }, patient),
  );
  await measure(
    "a job with perKey",
    100,
    40,
    (n) => at("perKey", n).ask({ type: "go", n }, patient),
  );
  await measure(
    "an enqueue",
    200,
    25,
    (n) => at("counter", n).enqueue({ type: "add" }),
  );
  return [...rows, ...await rollout(server, nodes, stores)];
}

/** Each replica begins to host a type, and finds that all of its 20,000 actors are already indexed. */
async function rollout(
  server: MeteredServer,
  nodes: readonly Node[],
  stores: readonly PostgresStore[],
): Promise<readonly Row[]> {
  await server.pool.query({
    text:
      `INSERT INTO durable_actor (id, seq, state, status, value, writer, changed, steps)
        SELECT 'order/' || n, 1, repeat(' ', 300), 'active', '{}', '', 0, 0 FROM generate_series(1, 20000) AS n;
      INSERT INTO durable_term SELECT 'order/' || n, 'customer', '7', 'active', '{}' FROM generate_series(1, 20000) AS n;
      ANALYZE durable_actor, durable_term`,
  });
  const options = { index: { customer: () => "7" } };
  const marks = marksOf(hostedType("order", createMachine({}), options));
  const ledger = JSON.stringify(["customer", marks]);
  await stores[0]!.writeLedger(ledgerOf("order"), 0, ledger);
  // Polls stay frequent for a moment after the previous work.
  await sleep(1_500);
  const end = await server.begin("a rollout, for 1,000 indexed actors", 20);
  const passes = stores.map(indexPassOf);
  for (const node of nodes) {
    node.host("order", createMachine({}), options);
  }
  await Promise.all(passes);
  return await end();
}

/** Resolves when the store's replica has read the last page of its next pass. */
function indexPassOf(store: PostgresStore): Promise<void> {
  const find = store.findUnindexed.bind(store);
  return new Promise((resolve, reject) => {
    store.findUnindexed = async (...given) => {
      const page = await find(...given);
      if (page.ids.length > 0) reject(new Error("Some actors aren't indexed"));
      if (page.last === undefined) resolve();
      return page;
    };
  });
}

/** Three replicas in all. A server's figures are divided by the work of the whole cluster. */
async function withShards(count: number): Promise<readonly Row[]> {
  await using stack = new AsyncDisposableStack();
  const servers: MeteredServer[] = [], nodes: Node[] = [];
  for (let n = 1; n <= count; n++) {
    servers.push(
      stack.use(await MeteredServer.start(`shard ${n} of ${count}`)),
    );
  }
  const cluster = stack.use(new StoreCluster());
  const typeOf = (n: number) => `account-${n % count}`;
  for (const n of [0, 1, 2]) {
    const store = new PostgresStore(servers[n % count]!.pool);
    nodes.push(await cluster.start({ store, lease_ms }));
    nodes[n]!.host(typeOf(n), counter);
  }
  const at = (n: number) => nodes[0]!.actor(typeOf(n), `${n % 300}`);
  const ask = (n: number) => at(n).ask({ type: "add" }, patient);
  const transfer = (n: number) => {
    // With three shards, two of three transfers go to another one, as with random keys.
    const to = (n + 1 + Math.floor(n / 3) % 3) % 300;
    return at(n).ask({ type: "transfer", to: [typeOf(to), `${to}`] }, patient);
  };
  await paced(300, 3, transfer);
  const rows = await Promise.all(
    servers.map((server) => server.idle(3 / count)),
  );
  for (
    const [name, call] of Object.entries({
      "an ask": ask,
      "a transfer": transfer,
    })
  ) {
    const ends = await Promise.all(
      servers.map((server) => server.begin(name, 450)),
    );
    await paced(450, 7, call);
    for (const end of ends) rows.push(await end());
  }
  return rows.flat();
}

if (import.meta.main) console.log(table(await run()));
