/** Counts the statements that PostgreSQL gets for a call, and checks the condition that saves those for limits. */
import assert from "node:assert/strict";
import pg from "pg";
import { startNode } from "rookery";
import { type Append, type DurableStore, PostgresStore } from "rookery/durable";
import { createMachine, fromPromise } from "xstate";
import { openStore } from "../../src/durable/store/open_store.ts";
import { eventually } from "../support/eventually.ts";
import { needs } from "../support/needs.ts";
import { PostgresServer } from "../support/postgres.ts";
import { counter } from "./fleet.ts";

const ignore = needs("postgres");

let server: PostgresServer;
Deno.test.beforeAll(async () => {
  if (!ignore) server = await PostgresServer.start();
});
Deno.test.afterAll(async () => {
  await server?.[Symbol.asyncDispose]();
});

/** Starts a node, and collects the statements that name the key `counted`, or write a ledger. */
async function countingNode(stack: AsyncDisposableStack) {
  const connectionString = await server.newDatabase();
  const pool = stack.adopt(new pg.Pool({ connectionString }), (it) => it.end());
  const statements: string[] = [];
  pool.on("connect", (client: pg.Client) => {
    const query = client.query.bind(client) as (...all: unknown[]) => never;
    client.query = (...given: [{ text?: string; values?: unknown }]) => {
      const [{ text = given[0], values }, ...rest] = given;
      const whole = JSON.stringify([text, values, rest]);
      if (/\/counted|UPDATE durable_ledger/.test(whole)) statements.push(whole);
      return query(...given);
    };
  });
  const store = stack.use(new PostgresStore(pool));
  const node = await startNode({ topologies: {}, durable: { store } });
  return { node: stack.use(node), statements };
}

// A pause of a loaded machine unloads actors and ends reservations, so these tests take the first call without one.

Deno.test(
  "PostgreSQL: an ask with an id is one round trip",
  { ignore },
  async () => {
    await using stack = new AsyncDisposableStack();
    const { node, statements } = await countingNode(stack);
    node.host("counter", counter);
    const ask = (id: string) =>
      node.actor("counter", "counted").ask({ type: "add" }, { id });
    const first = await ask("first");
    await eventually(async () => {
      statements.length = 0;
      await ask(crypto.randomUUID());
      assert.equal(statements.length, 1);
    });
    assert.equal(await ask("first"), first);
  },
);

Deno.test(
  "PostgreSQL: a step of limited work is two round trips",
  { ignore },
  async () => {
    await using stack = new AsyncDisposableStack();
    const { node, statements } = await countingNode(stack);
    let finished = Promise.withResolvers<void>();
    const job = createMachine({
      initial: "idle",
      states: {
        idle: { on: { go: "working" } },
        working: {
          invoke: {
            src: "run",
            onDone: { target: "idle", actions: () => finished.resolve() },
          },
        },
      },
    }, { actors: { run: fromPromise(() => Promise.resolve()) } });
    node.host("job", job, { work: { run: { concurrency: 10 } } } as never);
    await eventually(async () => {
      statements.length = 0;
      finished = Promise.withResolvers();
      await node.actor("job", "counted").ask({ type: "go" });
      await finished.promise;
      assert.equal(statements.length, 2);
    });
  },
);

async function rejectsWhileOneWaits(store: DurableStore): Promise<void> {
  await store.takeLease!("a", "{}");
  const write = (id: string, seq: number, queue: string, order?: number) => {
    const lease = order === undefined ? "a" : null;
    const ticket = { work: "w", queue, key: "null", order: order ?? 0, lease };
    const commit = {
      lease: "a",
      stamp: `${id} ${seq}`,
      claims: lease !== null,
      tickets: [ticket],
      unqueued: lease ? [queue] : undefined,
    };
    const row = { state: "{}", status: "active", value: "x", writer: "a" };
    return { ...row, id, seq, dueAtMs: null, steps: [], commit } as Append;
  };
  // A ticket later in the same group, and one that runs, are no obstacle.
  const urgent = -4e15;
  assert.deepEqual(
    await store.append([
      write("j/1", 0, "j/a"),
      write("j/2", 0, "j/a", urgent),
    ]),
    [true, true],
  );
  assert.deepEqual(await store.append([write("j/3", 0, "j/b")]), [true]);
  assert.deepEqual(
    await store.append([
      write("j/1", 1, "j/a"),
      write("j/4", 0, "j/a"),
      write("j/5", 0, "j/b"),
    ]),
    [false, false, true],
  );
  assert.deepEqual(await store.append([write("j/4", 0, "j/a")]), [false]);
  assert.deepEqual(
    await store.findWaitingKeys!({ queue: "j/a", nowMs: 0, limit: 9 }, ""),
    [{ key: "null", order: urgent }],
  );
}

Deno.test(
  "PostgreSQL and SQLite reject an append with a reserved place while a ticket of its queue waits",
  { ignore },
  async () => {
    await using stack = new AsyncDisposableStack();
    const folder = stack.adopt(
      await Deno.makeTempDir(),
      (path) => Deno.remove(path, { recursive: true }),
    );
    for (const source of [await server.newDatabase(), `${folder}/store.db`]) {
      await rejectsWhileOneWaits(stack.use(await openStore(source)));
    }
  },
);
