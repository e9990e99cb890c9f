import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import pg from "pg";
import { PostgresStore } from "../../src/durable/store/postgres/postgres_store.ts";
import { migrations } from "../../src/durable/store/postgres/postgres_schema.ts";
import { needs } from "../support/needs.ts";
import { PostgresServer } from "../support/postgres.ts";
import { appendOf } from "./append_of.ts";
import { testStore } from "./store_conformance.ts";

const ignore = needs("postgres");

let server: PostgresServer;
Deno.test.beforeAll(async () => {
  if (!ignore) server = await PostgresServer.start();
});
Deno.test.afterAll(async () => {
  await server?.[Symbol.asyncDispose]();
});

testStore("PostgreSQL", async (options) => {
  const url = await server.newSchema();
  const one = new PostgresStore(url, options);
  const other = new PostgresStore(url, options);
  await Promise.all([one.open(), other.open()]);
  return {
    one,
    other,
    async [Symbol.asyncDispose]() {
      await one[Symbol.asyncDispose]();
      await other[Symbol.asyncDispose]();
    },
  };
}, ignore);

Deno.test({
  name:
    "PostgreSQL: a store works again after the server has crashed and restarted",
  ignore,
  async fn() {
    const pool = new pg.Pool({ connectionString: await server.newSchema() });
    await using store = new PostgresStore(pool);
    await store.open();
    assert.deepEqual(await store.append([appendOf("order/x")]), [true]);
    await server.stop();
    const next = appendOf("order/x", { seq: 1 });
    await assert.rejects(store.append([next]), /Cannot use PostgreSQL: \w/);
    await server.resume();
    assert.equal((await store.load("order/x"))?.seq, 1);
    assert.deepEqual(await store.append([next]), [true]);

    await store[Symbol.asyncDispose]();
    await assert.rejects(store.load("order/x"), /the store is closed/);
    await pool.query("SELECT 1");
    await pool.end();
  },
});

Deno.test({
  name: "PostgreSQL: tables of the first schema are migrated with their actors",
  ignore,
  async fn() {
    await using stack = new AsyncDisposableStack();
    const pool = new pg.Pool({ connectionString: await server.newSchema() });
    stack.defer(() => pool.end());
    await pool.query(`${migrations[0]}
      CREATE TABLE durable_schema AS SELECT 1 AS version;
      INSERT INTO durable_actor (id, seq, status, value, writer, changed, steps, state)
        VALUES ('order/x', 1, 'done', 'paid', 'a', 1, 0, '{}')`);

    const after = stack.use(new PostgresStore(pool));
    await after.open();
    const done = await after.done("order", Date.now() + 1, 9);
    assert.deepEqual(done.map(({ id }) => id), ["order/x"]);
  },
});

Deno.test({
  name: "PostgreSQL: a URL needs only --allow-net",
  ignore,
  async fn() {
    const url = await server.newSchema();
    const module = new URL(
      "../../src/durable/store/postgres/postgres_store.ts",
      import.meta.url,
    );
    const program = `
      import { PostgresStore } from "${module}";
      const store = new PostgresStore(Deno.args[0]);
      await store.open();
      console.log(await store.load("order/x"));
      await store[Symbol.asyncDispose]();`;
    const { stdout, stderr } = await new Deno.Command(Deno.execPath(), {
      args: [
        "run",
        "--no-check",
        "--no-prompt",
        "--allow-net",
        `--config=${
          fileURLToPath(new URL("../../deno.json", import.meta.url))
        }`,
        `data:text/javascript,${encodeURIComponent(program)}`,
        url,
      ],
    }).output();
    assert.equal(
      new TextDecoder().decode(stdout),
      "undefined\n",
      new TextDecoder().decode(stderr),
    );
  },
});

Deno.test({
  name:
    "PostgreSQL: an append reads only its own rows, also with a plan from when the table was tiny",
  ignore,
  async fn() {
    const connectionString = await server.newSchema();
    const pool = new pg.Pool({ connectionString, max: 1 });
    await using store = new PostgresStore(pool);
    await store.open();
    await store.append([appendOf("order/first")]);
    await pool.query(
      "ALTER TABLE durable_actor SET (autovacuum_enabled = false)",
    );
    await pool.query("VACUUM ANALYZE durable_actor");
    await store.append([appendOf("order/first", { seq: 1 })]);
    await store.append(
      Array.from({ length: 500 }, (_, n) => appendOf(`order/${n}`)),
    );
    const rowsRead = async () => {
      await pool.query("SELECT pg_stat_force_next_flush()");
      const { rows } = await pool.query(
        `SELECT seq_tup_read + idx_tup_fetch AS count FROM pg_stat_user_tables WHERE relid = 'durable_actor'::regclass`,
      );
      return Number(rows[0].count);
    };
    const before = await rowsRead();
    const batch = [1, 2, 3].map((n) => appendOf(`order/${n}`, { seq: 1 }));
    assert.deepEqual(await store.append(batch), [true, true, true]);
    assert.equal(await rowsRead() - before, 3);
    await pool.end();
  },
});

Deno.test({
  name:
    "PostgreSQL: batches that add and change the same actors never wait for each other in a circle",
  ignore,
  async fn() {
    const connectionString = await server.newDatabase();
    const pool = new pg.Pool({ connectionString });
    const failures: string[] = [];
    await using store = new PostgresStore({
      on: () => {},
      removeListener: () => {},
      query: (query) =>
        pool.query(query).catch((error: Error) => {
          failures.push(error.message);
          throw error;
        }),
    });
    await store.open();
    const ids = Array.from({ length: 200 }, (_, n) => `order/${n}`);
    await store.append(ids.map((id) => appendOf(id)));
    for (let seq = 1; seq <= 10; seq++) {
      // Each takes one half for new, and changes the other.
      const accepted = await Promise.all([0, 1].map((half) =>
        store.append(
          ids.map((id, n) => appendOf(id, { seq: n % 2 === half ? seq : 0 })),
        )
      ));
      assert.equal(accepted.flat().filter(Boolean).length, ids.length);
    }
    assert.deepEqual(failures, []);
    await pool.end();
  },
});
