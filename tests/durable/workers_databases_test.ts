/** The cases of `workers_cases.ts` on SQLite and PostgreSQL, in real time. */
import assert from "node:assert/strict";
import { DatabaseSync } from "node:sqlite";
import { setTimeout as sleep } from "node:timers/promises";
import { startNode } from "rookery";
import { type DurableStore, PostgresStore, SqliteStore } from "rookery/durable";
import { deleteDone } from "../../src/durable/operate/delete.ts";
import { needs } from "../support/needs.ts";
import { PostgresServer } from "../support/postgres.ts";
import { sampleOf } from "../support/sim_scenario.ts";
import { failure, intercepted } from "../support/store_link.ts";
import { build, cases, type Pool, repo, until } from "./workers_cases.ts";

async function onPool(
  newStore: () => SqliteStore | PostgresStore,
  check: (pool: Pool, store: DurableStore) => Promise<void>,
): Promise<void> {
  await using stack = new AsyncDisposableStack();
  let count = 0;
  async function open(): Promise<DurableStore> {
    const store = stack.use(newStore());
    await store.open();
    return store;
  }
  async function start() {
    let isCut = false;
    const store = intercepted(
      await open(),
      (call) => isCut ? failure() : call(),
    );
    const durable = { store, lease_ms: 3_000 }, name = `n${++count}@test`;
    const node = stack.use(
      await startNode({
        topologies: {},
        warnings: false,
        name,
        durable,
        drain_ms: 0,
      }),
    );
    stack.defer(() => void (isCut = false));
    return Object.assign(node, { cut: () => void (isCut = true) });
  }
  await check({ start, sleep, jobMs: 300 }, await open());
}

async function onSqlite(check: Parameters<typeof onPool>[1]): Promise<void> {
  const folder = await Deno.makeTempDir();
  await onPool(
    () => new SqliteStore(`${folder}/store.db`),
    check,
  );
  await Deno.remove(folder, { recursive: true });
}

Deno.test("workers on SQLite", async (t) => {
  for (const [name, check] of sampleOf(t.name, Object.entries(cases), 2)) {
    await t.step(name, () => onSqlite(check));
  }
});

Deno.test({
  name: "workers on PostgreSQL",
  ignore: needs("postgres"),
  async fn(t) {
    await using server = await PostgresServer.start();
    for (const [name, check] of sampleOf(t.name, Object.entries(cases), 3)) {
      const url = await server.newSchema();
      await t.step(name, () => onPool(() => new PostgresStore(url), check));
    }
  },
});

Deno.test("on SQLite, a creation that was void doesn't void a later one", () =>
  onSqlite(async (pool, store) => {
    const first = await pool.start();
    first.host("build", build);
    await first.actor("build", "1").create({ sha: "old" });
    await first.actor("build", "1").ask({ type: "go" });
    await first.stop();
    for (const _ of [1, 2, 3]) {
      await store.addLetter!({ to: "rookery.create:build/1", body: "void" });
    }
    await deleteDone(
      store,
      "build",
      Date.now() + 1_000,
      "",
      () => false,
      Date.now(),
    );

    const node = await pool.start();
    node.host("repo", repo);
    node.host("build", build, { requireCreate: true });
    await until(
      pool,
      async () =>
        (await store.readInboxes(["rookery.create:build/1"], 1))[0]!.length ===
        0,
    );
    await node.actor("repo", "web").ask({ type: "push", key: "1", sha: "new" });
    assert.equal(
      (await node.actor("build", "1").snapshot()).context.sha,
      "new",
    );
  }));

Deno.test("on SQLite, the numbers of creations grow although the clock goes back", async () => {
  const folder = await Deno.makeTempDir(), file = `${folder}/store.db`;
  const onFile = (check: Parameters<typeof onPool>[1]) =>
    onPool(() => new SqliteStore(file), check);
  const change = (statement: string) => {
    using db = new DatabaseSync(file);
    return db.prepare(statement).all();
  };
  const push = () =>
    onFile(async (pool) => {
      const [node, agent] = [await pool.start(), await pool.start()];
      agent.host("build", build);
      node.host("repo", repo);
      await pool.sleep(1_100);
      await agent.stop();
      await node.actor("repo", "web").ask({ type: "push", key: "1", sha: "a" });
    });
  const takeNumber = () =>
    change("DELETE FROM durable_inbox RETURNING number, recipient")
      .find(({ recipient }) => recipient === "rookery.create:build/1")!.number!;
  await onFile(async () => {});
  // From a time when the clock was an hour ahead.
  change(
    `INSERT INTO durable_inbox (number, recipient, body)
    VALUES ((unixepoch() + 3600) * 1000000, 'other/1', '')`,
  );
  await push();
  const first = takeNumber();
  await push();
  assert.ok(takeNumber() > first);
  await Deno.remove(folder, { recursive: true });
});
