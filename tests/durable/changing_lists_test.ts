/** Actors change between the statements of one list. */
import assert from "node:assert/strict";
import { startNode } from "rookery";
import {
  type DurableStore,
  MemoryStore,
  PostgresStore,
  SqliteStore,
} from "rookery/durable";
import { assign, createMachine } from "xstate";
import { needs } from "../support/needs.ts";
import { PostgresServer } from "../support/postgres.ts";
import { intercepted } from "../support/store_link.ts";

const task = createMachine({
  context: { owner: "José", title: "Zoë's" },
  initial: "open",
  on: { set: { actions: assign(({ event }) => event.fields) } },
  states: {
    open: {
      initial: "a",
      states: { a: { on: { next: "b" } }, b: { on: { next: "a" } } },
      on: { close: "closed" },
    },
    closed: {},
  },
});

/** `after` runs a change once, when the store has answered the next call of a method. */
async function setUp(store: DurableStore) {
  const changes = new Map<PropertyKey, () => Promise<unknown>>();
  const slow = intercepted(store, async (call, method) => {
    const result = await call(), change = changes.get(method);
    changes.delete(method);
    await change?.();
    return result;
  });
  const node = await startNode({ topologies: {}, durable: { store: slow } });
  node.host("task", task, {
    index: {
      owner: ({ context }) => context.owner,
      title: ({ context }) => context.title,
    },
  });
  const actor = node.actor("task", "1");
  await actor.create();
  const after = (method: string, event: { type: string; fields?: object }) =>
    changes.set(method, () => actor.ask(event));
  return { node, after, [Symbol.asyncDispose]: () => node.stop() };
}

const tests: Record<string, (store: DurableStore) => Promise<void>> = {
  async "a search by state follows an actor to a state value that no actor had"(
    store,
  ) {
    await using it = await setUp(store);
    for (const [type, count] of [["next", 1], ["close", 0]] as const) {
      it.after("findValues", { type });
      const { actors } = await it.node.list("task", { state: "open" });
      assert.equal(actors.length, count);
      await it.node.actor("task", "1").delete();
      await it.node.actor("task", "1").create();
      it.after("findValues", { type });
      assert.equal(await it.node.count("task", { state: "open" }), count);
    }
  },

  async "the fields of a row agree with the search, although the actor changes"(
    store,
  ) {
    await using it = await setUp(store);
    const listedAfter = async (fields: object) => {
      it.after("list", { type: "set", fields });
      const query = { where: { owner: "José" }, order: "newest" } as const;
      return (await it.node.list("task", { ...query, fields: true })).actors
        .map((row) => row.fields);
    };
    assert.deepEqual(await listedAfter({ title: "Ünal's" }), [
      { owner: "José", title: "Ünal's" },
    ]);
    assert.deepEqual(await listedAfter({ owner: "Zoë" }), []);
  },
};

const stores = {
  MemoryStore: () => new MemoryStore(),
  SQLite: () => new SqliteStore(":memory:"),
};

for (const [kind, open] of Object.entries(stores)) {
  for (const [name, test] of Object.entries(tests)) {
    Deno.test(`${kind}: ${name}`, async () => {
      await using store = open();
      await test(store);
    });
  }
}

Deno.test({
  name: "PostgreSQL: lists agree with actors that change",
  ignore: needs("postgres"),
  async fn(t) {
    await using server = await PostgresServer.start();
    for (const [name, test] of Object.entries(tests)) {
      await t.step(name, async () => {
        await using store = new PostgresStore(await server.newSchema());
        await test(store);
      });
    }
  },
});
