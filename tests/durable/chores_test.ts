/** The forgetter, the indexer and the dispatcher, on stores that the tests answer for. */
import assert from "node:assert/strict";
import type { Append } from "rookery/durable";
import { newBookkeeping } from "../../src/durable/format/record.ts";
import { Dispatcher } from "../../src/durable/host/dispatcher.ts";
import { forgetDeleted } from "../../src/durable/host/forgetter.ts";
import { Indexer } from "../../src/durable/host/indexer.ts";
import { VirtualClock } from "../../src/sim/mod.ts";

Deno.test("only rows that are still deleted, old and without an outbox are forgotten, and undated ones get a date", async () => {
  const deleted = (
    sinceUs: number | undefined,
    dueAtMs: number | null = null,
  ) => {
    const record = { bookkeeping: newBookkeeping("1"), lastNumber: 0, sinceUs };
    return { seq: 1, dueAtMs, state: JSON.stringify(record) };
  };
  const machine = { snapshot: {} }, bookkeeping = newBookkeeping("1");
  const rows: Record<string, object | undefined> = {
    gone: undefined,
    sending: deleted(1, 0),
    back: { dueAtMs: null, state: JSON.stringify({ machine, bookkeeping }) },
    undated: deleted(undefined),
    rewritten: deleted(9_000),
    old: deleted(1),
  };
  const log: string[] = [];
  const store = {
    readFloor: () => Promise.resolve(0),
    findDeleted: () => Object.keys(rows).map((id) => ({ id })),
    load: (id: string) => rows[id],
    append: (batch: Append[]) =>
      log.push(`dated ${batch.map(({ id, sinceUs }) => `${id} ${sinceUs}`)}`),
    forget: (all: Append[]) => log.push(`forgot ${all.map(({ id }) => id)}`),
  };
  const wanted = { type: "m", value: "", beforeUs: 5_000 };
  await forgetDeleted(store as never, [wanted], 10, () => false);
  assert.deepEqual(log, ["dated undated 10000", "forgot old"]);
});

/** An indexer for the field `a` of a type without actors. */
function setUp() {
  const world = { isLosing: false, passes: 0, reads: 0 };
  let text: string | undefined;
  const store = {
    list: () => (world.passes++, []),
    readLedger: () => (world.reads++, { text }),
    writeLedger: (_name: string, _version: unknown, given: string) =>
      !world.isLosing && (text = given),
  };
  const indexer = new Indexer({
    ...{ store, clock: new VirtualClock(), access: {}, changed: () => {} },
    lease: { others: [], isHeld: true },
    host: { isTaking: true },
  } as never);
  indexer.add("m", { index: { a: () => 1 } } as never);
  return { world, indexer };
}

Deno.test("a field doesn't count as filled in while the store hasn't recorded it", async () => {
  const { world, indexer } = setUp();
  world.isLosing = true;
  assert.ok(await indexer.continue() <= 1_000);
  assert.equal(await indexer.isFilled("m", "a"), false);
  world.isLosing = false;
  await indexer.continue();
  assert.equal(await indexer.isFilled("m", "a"), true);
  await indexer.continue();
  assert.equal(world.passes, 2);
});

Deno.test("a pass that a new life of the database interrupts fills no field in", async () => {
  const { world, indexer } = setUp(), round = indexer.continue();
  indexer.interrupt();
  await round;
  assert.equal(await indexer.isFilled("m", "a"), false);
  await indexer.continue();
  indexer.interrupt();
  await indexer.continue();
  assert.deepEqual([await indexer.isFilled("m", "a"), world.passes], [true, 1]);
});

Deno.test("a round that a new life of the database interrupts writes no ledger", async () => {
  let writes = 0;
  const grants = [{ id: "m/1", work: "w", key: "null", lease: "gone" }];
  const state = {
    nowMs: 0,
    leases: [],
    running: new Map(),
    text: JSON.stringify({ grants }),
  };
  const store = {
    findQueues: () => [],
    readQueue: () => (isInterrupted && dispatcher.interrupt(), state),
    writeLedger: () => ++writes,
  };
  const dispatcher: Dispatcher = new Dispatcher({
    clock: new VirtualClock(),
    store: store as never,
    lease: { id: "a.1", others: [], isSure: true },
    host: { isTaking: true } as never,
    hurry: () => {},
  });
  dispatcher.add("m", { pay: { concurrency: 1 } });
  let isInterrupted = true;
  assert.deepEqual([await dispatcher.dispatch(300), writes], [0, 0]);
  isInterrupted = false;
  await dispatcher.dispatch(300);
  assert.equal(writes, 1);
});

/** A dispatcher on a store in which nothing waits, and which has the queue `m/former`. */
function dispatcherOf() {
  const log: string[] = [];
  const store = {
    findQueues: () => (log.push("search"), ["m/former"]),
    readQueue(name: string) {
      log.push(name);
      return { hasWaiting: false, nowMs: 0, leases: [], running: new Map() };
    },
  };
  const dispatcher = new Dispatcher({
    clock: new VirtualClock(),
    store: store as never,
    lease: { id: "a.1", others: [], isSure: true },
    host: { isTaking: true } as never,
    hurry: () => log.push("hurry"),
  });
  return { log, dispatcher };
}

Deno.test("only limited work has a queue, and a former one is searched for once and left when it is empty", async () => {
  const { log, dispatcher } = dispatcherOf();
  assert.ok(await dispatcher.dispatch(300) > 300);
  dispatcher.add("m", { send: { concurrency: 1 }, other: { attempts: 2 } });
  assert.deepEqual(dispatcher.about.limited, ["m/send"]);
  for (const _ of [1, 2]) await dispatcher.dispatch(300);
  assert.deepEqual(log, ["search", "m/send", "m/former", "m/send"]);
});

Deno.test("an append with a place isn't written while a ticket of its queue waits, or if the queue is gone", () => {
  const { dispatcher } = dispatcherOf(), answers: boolean[] = [];
  const ask = (queue: string) =>
    dispatcher.whenClear([queue], (mayWrite) => answers.push(mayWrite));
  const deploy = () => dispatcher.add("m", { send: { concurrency: 1 } });
  deploy();
  ask("m/send");
  ask("m/gone");
  const tickets = [{ queue: "m/send", lease: null }];
  dispatcher.stored("m/1", { tickets } as never);
  // What the replica knows of the queue outlasts a deployment.
  deploy();
  ask("m/send");
  assert.deepEqual(answers, [true, false, false]);
});

Deno.test("the indexer reads the record of a filled field once, and ends with its pass", async () => {
  const { world, indexer } = setUp();
  await indexer.continue();
  await indexer.isFilled("m", "a");
  const { reads } = world;
  await indexer.continue();
  assert.deepEqual(
    [await indexer.isFilled("m", "a"), world.reads],
    [true, reads],
  );
});
