/** Counts the statements that PostgreSQL gets for a call, and checks the condition that saves those for limits. */
import assert from "node:assert/strict";
import pg from "pg";
import { startNode } from "rookery";
import { type Append, type DurableStore, PostgresStore } from "rookery/durable";
import { simulation } from "rookery/sim";
import { createMachine, fromPromise } from "xstate";
import { openStore } from "../../src/durable/store/open_store.ts";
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

/**
 * Starts a node, and collects the statements that name the key `counted`, or write a ledger. Its clock is virtual, so no pause of
 * a busy machine unloads an actor or ends a reservation.
 */
async function countingNode(stack: AsyncDisposableStack) {
  const connectionString = await server.newDatabase();
  const pool = stack.adopt(new pg.Pool({ connectionString }), (it) => it.end());
  const statements: string[] = [], running = new Set<Promise<unknown>>();
  const all = { count: 0 };
  const store = stack.use(
    new PostgresStore({
      query(statement) {
        all.count++;
        const whole = JSON.stringify(statement), result = pool.query(statement);
        if (/\/counted|UPDATE \S*durable_ledger/.test(whole)) {
          statements.push(whole);
        }
        running.add(result);
        return result.finally(() => running.delete(result));
      },
      on: (event, listener) => pool.on(event, listener),
      removeListener: (event, listener) => pool.removeListener(event, listener),
    }),
  );
  await store.open();
  const sim = simulation({ seed: 1 });
  /** Lets time pass only while the server has no statement. */
  async function settle<Value>(work: Promise<Value>): Promise<Value> {
    let isOver = false;
    void Promise.allSettled([work]).then(() => isOver = true);
    for (let ms = 0; ms < 10_000; ms++) {
      do {
        await Promise.allSettled(running);
        await new Promise(setImmediate);
      } while (running.size > 0);
      if (isOver) return await work;
      await sim.advanceAsync(1);
    }
    assert.fail("it doesn't end");
  }
  const node = await settle(
    startNode({ topologies: {}, durable: { store } }, sim.host("10.0.0.1")),
  );
  stack.defer(() => settle(node.stop()));
  return { node, statements, all, settle };
}

Deno.test(
  "PostgreSQL: an ask with an id is one round trip",
  { ignore },
  async () => {
    await using stack = new AsyncDisposableStack();
    const { node, statements, settle } = await countingNode(stack);
    node.host("counter", counter);
    const ask = (id: string) =>
      settle(node.actor("counter", "counted").ask({ type: "add" }, { id }));
    const first = await ask("first");
    statements.length = 0;
    await ask("second");
    assert.equal(statements.length, 1);
    assert.equal(await ask("first"), first);
  },
);

Deno.test(
  "PostgreSQL: an ask to a large actor is one round trip, also after a step of its own",
  { ignore },
  async () => {
    await using stack = new AsyncDisposableStack();
    const { node, statements, settle } = await countingNode(stack);
    const src = fromPromise(() => Promise.resolve());
    node.host(
      "cart",
      createMachine({
        context: { note: "x".repeat(50_000) },
        initial: "open",
        states: {
          open: { on: { add: "pricing" } },
          pricing: { invoke: { src, onDone: "open" } },
        },
      }),
    );
    const cart = node.actor("cart", "counted");
    for (let n = 0; n < 3; n++) {
      statements.length = 0;
      await settle(cart.ask({ type: "add" }));
      await settle(cart.waitFor(({ value }) => value === "open"));
    }
    // Nothing is read before the event is appended.
    assert.match(statements[0]!, /durable_append/);
  },
);

Deno.test(
  "PostgreSQL: a step of limited work is two round trips",
  { ignore },
  async () => {
    await using stack = new AsyncDisposableStack();
    const { node, statements, settle } = await countingNode(stack);
    let finished = Promise.withResolvers<void>();
    const job = createMachine(
      {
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
      },
      { actors: { run: fromPromise(() => Promise.resolve()) } },
    );
    node.host("job", job, { work: { run: { concurrency: 10 } } } as never);
    // The first steps make the node reserve places.
    for (let steps = 0; steps < 4; steps++) {
      statements.length = 0;
      finished = Promise.withResolvers();
      await settle(node.actor("job", "counted").ask({ type: "go" }));
      await settle(finished.promise);
    }
    assert.equal(statements.length, 2);
  },
);

async function statementsForJob(limits: number): Promise<number[]> {
  await using stack = new AsyncDisposableStack();
  const { node, all, settle } = await countingNode(stack);
  const job = createMachine(
    {
      initial: "working",
      states: {
        working: { invoke: { src: "run", onDone: "done" } },
        done: { type: "final" },
      },
    },
    { actors: { run: fromPromise(() => Promise.resolve()) } },
  );
  const work = { run: { rate: { count: 1_000, perMs: 1_000 } } };
  for (let n = 0; n < limits; n++) node.host(`job${n}`, job, { work } as never);
  const counts = [];
  for (let key = 0; key < 8; key++) {
    all.count = 0;
    await settle(node.actor("job0", `${key}`).create());
    await settle(node.actor("job0", `${key}`).result());
    counts.push(all.count);
  }
  // The first count includes the node's start.
  return counts.slice(1);
}

Deno.test(
  "PostgreSQL: a job takes no more statements with 20 limits than with one",
  { ignore },
  async () => {
    const one = await statementsForJob(1), many = await statementsForJob(20);
    // Depending on the order of its answers, a job takes one more round of the dispatcher.
    assert.ok(
      Math.min(...many) <= Math.min(...one) + 1,
      `${many} statements instead of ${one}`,
    );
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
