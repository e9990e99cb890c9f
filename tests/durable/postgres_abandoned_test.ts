/** Writes that a store has given up, for a role that may not see what the server does. */
import assert from "node:assert/strict";
import pg from "pg";
import type { PostgresStore } from "rookery/durable";
import { openStore } from "../../src/durable/store/open_store.ts";
import { eventually } from "../support/eventually.ts";
import { needs } from "../support/needs.ts";
import { PostgresServer, sql, withPort } from "../support/postgres.ts";
import { appendOf } from "./append_of.ts";

const ignore = needs("postgres", "pgbouncer");

let server: PostgresServer;
Deno.test.beforeAll(async () => {
  if (ignore) return;
  server = await PostgresServer.start();
  await sql(await server.newDatabase(), "CREATE ROLE app LOGIN");
});
Deno.test.afterAll(async () => {
  await server?.[Symbol.asyncDispose]();
});

async function setUp(stack: AsyncDisposableStack, ...settings: string[]) {
  const admin = await server.newDatabase("", ...settings);
  await sql(
    admin,
    "GRANT ALL ON SCHEMA public TO app; REVOKE SELECT ON pg_stat_activity FROM PUBLIC",
  );
  const url = admin.replace("test@", "app@");
  const open = async (url: string) =>
    stack.use(await openStore(url)) as PostgresStore;
  await open(url);
  const count = async (condition: string) =>
    (await sql(
      admin,
      `SELECT FROM pg_stat_activity WHERE datname = current_database() AND ${condition}`,
    )).length;
  return { admin, url, open, count };
}

let keys = 0;

/** More writes than both queues of a store have places. */
function burst(store: PostgresStore): Promise<unknown>[] {
  const commit = { lease: "a", stamp: "1", claims: false };
  return Array.from({ length: 6 }, () => [
    store.append([appendOf(`a/${++keys}`, { commit })]),
    store.addLetter({ to: "a/0", body: "" }),
    store.takeLease(`${keys}`, "{}"),
  ]).flat();
}

const works = (store: PostgresStore) =>
  eventually(async () => void await Promise.all(burst(store)));

const refuses = (store: PostgresStore) =>
  eventually(async () => {
    for (const result of await Promise.allSettled(burst(store))) {
      assert.match(`${"reason" in result && result.reason}`, /still wait/);
    }
  });

for (const way of ["directly", "through a pooler that gives up first"]) {
  Deno.test(
    `PostgreSQL: 11 commits wait for a silent standby, and one for all restarts, ${way}`,
    { ignore },
    async () => {
      await using stack = new AsyncDisposableStack();
      const { admin, url, open, count } = await setUp(stack);
      const pooler = way === "directly" ? undefined : stack.use(
        await server.pooler(
          server.port,
          "query_timeout = 1",
          "default_pool_size = 40",
        ),
      );
      const hasty = `${url}?query_timeout=500`;
      const store = await open(pooler ? withPort(url, pooler.port) : hasty);
      await works(store);
      const standbys = async (names: string) => {
        await sql(
          admin,
          `ALTER SYSTEM SET synchronous_standby_names = '${names}'`,
        );
        await sql(admin, "SELECT pg_reload_conf()");
      };
      stack.defer(() => standbys(""));
      await standbys("silent");
      await refuses(store);
      assert.equal(await count("wait_event = 'SyncRep'"), 11);
      await eventually(async () =>
        assert.equal(await store.load("a/0"), undefined)
      );
      for (let restarts = 0; restarts < 2; restarts++) {
        const next = await open(hasty);
        await eventually(() =>
          assert.rejects(next.takeLease("next", "{}"), /synchronous standby/)
        );
      }
      assert.equal(await count("wait_event = 'SyncRep'"), 12);
      await standbys("");
      await works(store);
    },
  );
}

Deno.test(
  "PostgreSQL: writes that wait for a lock for longer than the store does stop neither leases nor other replicas",
  { ignore },
  async () => {
    await using stack = new AsyncDisposableStack();
    const { admin, url, open, count } = await setUp(
      stack,
      "lock_timeout = '1h'",
      "default_transaction_isolation = serializable",
    );
    const store = await open(`${url}?query_timeout=300`);
    await works(store);
    const blocker = stack.adopt(new pg.Client(admin), (client) => client.end());
    await blocker.connect();
    await blocker.query("BEGIN; LOCK durable_inbox");
    const add = () => store.addLetter({ to: "a/0", body: "" });
    await eventually(async () => {
      await Promise.allSettled(Array.from({ length: 12 }, add));
      await assert.rejects(add, /still wait/);
    });
    assert.equal(await count("wait_event = 'relation'"), 8);
    await eventually(() => store.takeLease("own", "{}"));
    assert.deepEqual(await (await open(url)).append([appendOf("b/1")]), [true]);
    await blocker.query("COMMIT");
    await works(store);
  },
);

Deno.test(
  "PostgreSQL: statements that the server has received only in part lock nobody out",
  { ignore },
  async () => {
    await using stack = new AsyncDisposableStack();
    const { url, open, count } = await setUp(stack);
    for (let left = 12; left > 0; left--) {
      const client = new pg.Client(url).on("error", () => {});
      await client.connect();
      stack.defer(() => client.connection.stream.destroy());
      client.connection.parse({
        text: "CALL public.durable_end_lease($1, $2, NULL, NULL)",
      });
    }
    await eventually(async () =>
      assert.equal(await count("state = 'active' AND query ~ '^CALL'"), 12)
    );
    await works(await open(`${url}?query_timeout=300`));
  },
);
