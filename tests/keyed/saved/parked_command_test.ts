// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { startNode } from "rookery";
import { PostgresStore, SqliteStore } from "rookery/durable";
import { ran } from "../../cli/client_world.ts";
import { eventually } from "../../support/eventually.ts";
import { needs } from "../../support/needs.ts";
import { PostgresServer } from "../../support/postgres.ts";
import { add } from "../room.ts";
import { closing } from "./closing.ts";

async function start(
  store: string,
  close: (key: string) => void,
): Promise<any> {
  const node = await startNode<any>({ topologies: {}, durable: { store } });
  node.host("room", closing(close), {
    store: { everyMs: 10 },
    index: { n: ({ context }: any) => context.n },
  });
  return node;
}

/** Leaves parked rooms. Ten attempts would take nine minutes, so the first failure is stored as the last. */
async function park(place: string, store: any, keys: string): Promise<void> {
  await store.open();
  {
    await using node = await start(place, () => assert.fail("no price"));
    for (const key of keys) {
      await node.actor("room", key).ask(add);
      node.actor("room", key).send({ type: "wait", key });
      await eventually(async () =>
        assert.match((await store.load(`room/${key}`)).state, /no price/)
      );
    }
  }
  for (const listed of await store.list({ limit: keys.length })) {
    const row = await store.load(listed.id);
    const state = row.state.replace(/"retryAtMs":[\d.]+/, '"retryAtMs":null');
    await store.append([{
      ...listed,
      state,
      dueAtMs: null,
      steps: [],
      commit: undefined,
    }]);
  }
}

async function retryIn(place: string, store: any): Promise<void> {
  const retry = (...args: string[]) =>
    ran(
      ["durable", "retry", ...args, "--json", "--store", place],
      () => Promise.reject(new Error("unexpected request")),
    );
  await park(place, store, "abc");
  const before = await store.list({ limit: 1 });
  assert.deepEqual((await retry("room/a")).out, ['["room/a"]']);
  const after = await store.list({ limit: 1 });
  assert.equal(after[0].changedAtMs, before[0].changedAtMs);
  assert.match((await retry("room/a")).err, /room\/a is not parked/);

  const closed: string[] = [];
  {
    await using node = await start(place, (key) => closed.push(key));
    await node.actor("room", "b").snapshot();
    await eventually(async () =>
      assert.ok((await store.load("room/b")).head.holder)
    );
    const named = await retry("room/b"), all = await retry("--all", "room");
    assert.deepEqual([named.code, all.code, all.out], [1, 0, ['["room/c"]']]);
    assert.match(named.err, /error: room\/b is parked in a host's memory/);
    assert.match(all.err, /warning: room\/b is parked in a host's memory/);
    assert.equal(await node.count("room", { where: { n: 1 } }), 3);
  }
  await using next = await start(place, (key) => closed.push(key));
  await eventually(async () =>
    assert.equal(await next.count("room", { state: "closed" }), 2)
  );
  assert.deepEqual(closed.toSorted(), ["a", "c"]);
}

Deno.test("the command retries parked saved actors in SQLite", async () => {
  const folder = await Deno.makeTempDir();
  try {
    await using store = new SqliteStore(`${folder}/rooms.db`);
    await retryIn(`${folder}/rooms.db`, store);
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
});

Deno.test("the command retries parked saved actors in PostgreSQL", {
  ignore: needs("postgres"),
}, async () => {
  await using server = await PostgresServer.start();
  const url = await server.newSchema();
  await using store = new PostgresStore(url);
  await retryIn(url, store);
});
