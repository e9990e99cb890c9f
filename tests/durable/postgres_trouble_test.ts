import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import pg from "pg";
import { type Append, type PostgresPool, PostgresStore } from "rookery/durable";
import { abilitiesOf } from "../../src/durable/store/abilities.ts";
import { openStore } from "../../src/durable/store/open_store.ts";
import { queryWithin } from "../../src/durable/store/postgres/postgres_cancel.ts";
import { migrate } from "../../src/durable/store/postgres/postgres_migrate.ts";
import { explained } from "../../src/durable/store/postgres/postgres_errors.ts";
import { findTables } from "../../src/durable/store/postgres/postgres_tables.ts";
import { parseUrl } from "../../src/durable/store/postgres/postgres_url.ts";
import type { Addition } from "../../src/durable/store/sql/additions.ts";
import { StoreAccess } from "../../src/durable/store/store_access.ts";
import { eventually } from "../support/eventually.ts";
import { needs, whereIs } from "../support/needs.ts";
import { patienceMs } from "../support/netns_process.ts";
import { PostgresServer, sql, withPort } from "../support/postgres.ts";
import { TcpLink } from "../support/tcp_link.ts";
import { appendOf } from "./append_of.ts";

const ignore = needs("postgres", "pgbouncer");

let server: PostgresServer;
Deno.test.beforeAll(async () => {
  if (!ignore) server = await PostgresServer.start();
});
Deno.test.afterAll(async () => {
  await server?.[Symbol.asyncDispose]();
});

function test(
  name: string,
  fn: (url: string, stack: AsyncDisposableStack) => Promise<void>,
): void {
  Deno.test(`PostgreSQL: ${name}`, { ignore }, async () => {
    await using stack = new AsyncDisposableStack();
    await fn(await server.newDatabase(), stack);
  });
}

const waiting =
  "SELECT count(*)::int FROM pg_stat_activity WHERE wait_event_type = 'Lock'";

test(
  "statements that a store gives up end on the server, also with a pool, a pooler, and when it closes",
  async (url, stack) => {
    const pooler = stack.use(await server.pooler());
    const hasty = (url: string) => `${url}?query_timeout=1500`;
    const patient = stack.use(
      await openStore(`${url}?query_timeout=${patienceMs}`),
    );
    const stores = [];
    for (
      const source of [
        hasty(url),
        hasty(withPort(url, pooler.port)),
        poolOf(stack, url, { query_timeout: 1500 }),
      ]
    ) {
      stores.push(stack.use(await despiteTimeouts(() => openStore(source))));
    }
    await transaction(stack, url, "LOCK durable_history");
    const closed = assert.rejects(patient.history("a/1", { limit: 1 }));
    await Promise.all(
      stores.map((store) =>
        assert.rejects(store.history("a/1", { limit: 1 }), /timeout/)
      ),
    );
    await patient[Symbol.asyncDispose]();
    await closed;
    await eventually(async () =>
      assert.deepEqual(await sql(url, waiting), [[0]])
    );
    for (const store of stores) {
      assert.equal(await despiteTimeouts(() => store.load("a/1")), undefined);
    }
  },
);

for (const isWrite of [false, true]) {
  test(
    `a silent connection leaves the pool of an old pg, and a ${
      isWrite ? "write isn't" : "read is"
    } cancelled`,
    async (url, stack) => {
      /** Ignores the time limit of a statement, as `pg` does before 8.13. */
      class Client extends pg.Client {
        query(statement: object, ...rest: unknown[]) {
          return super.query({ ...statement, query_timeout: 0 }, ...rest);
        }
      }
      const link = stack.use(await TcpLink.to(server.port));
      const pool = poolOf(stack, withPort(url, link.port), { max: 1, Client });
      const query = (ms: number) =>
        queryWithin(pool, { text: "SELECT 1 AS n" }, { ms, isWrite });
      await query(patienceMs);
      link.swallow();
      link.target = server.port;
      await assert.rejects(query(50), /Query read timeout/);
      assert.equal(pool.totalCount, 0);
      assert.deepEqual(await query(patienceMs), [{ n: 1 }]);
      // A request to cancel has a connection of its own.
      assert.equal(link.accepted, isWrite ? 2 : 3);
    },
  );
}

test(
  "one row is one prepared statement, and behind a pooler the procedure takes over",
  async (url, stack) => {
    const pooler = stack.use(await server.pooler());
    for (
      const [id, port, expected] of [
        ["a/direct", server.port, "prepared prepared prepared prepared"],
        ["a/pooled", pooler.port, "prepared CALL CALL CALL CALL"],
      ] as const
    ) {
      const pool = poolOf(stack, withPort(url, port), { max: 1 });
      const sent: string[] = [];
      const store = stack.use(
        await openStore(
          watched(
            pool,
            ({ name, text }) => sent.push(name ? "prepared" : text.slice(0, 4)),
          ),
        ),
      );
      await store.append([byNode(id, 0)]);
      sent.length = 0;
      const accepted = [];
      for (const seq of [1, 1, 2, 3]) {
        accepted.push(...await store.append([byNode(id, seq)]));
      }
      assert.deepEqual(accepted, [true, false, true, true]);
      assert.equal(sent.join(" "), expected);
    }
  },
);

test(
  "a connection that hangs delays only the reads on it",
  async (url, stack) => {
    const pool = poolOf(stack, url);
    const hung: string[] = [];
    const store = stack.use(
      await openStore({
        ...watched(pool, () => {}),
        query: (query) => {
          if (!`${query.values}`.includes("a/hangs")) return pool.query(query);
          hung.push(query.text);
          return new Promise(() => {});
        },
      }),
    );
    const access = new StoreAccess(store, () => 0);
    const readAll = (
      id: string,
    ) => [
      access.load(id),
      access.head(id),
      access.inbox(id),
      access.receipt(id, "key"),
    ];
    const first = Promise.race(readAll("a/hangs")).catch(() => "given up");
    await eventually(() => Promise.resolve(assert.equal(hung.length, 4)));
    assert.deepEqual(await Promise.race([first, Promise.all(readAll("a/1"))]), [
      undefined,
      undefined,
      [],
      undefined,
    ]);
  },
);

test("a subclass with its own append is not trusted to check receipts", (url) => {
  class Own extends PostgresStore {
    override append = (batch: readonly Append[]) => super.append(batch);
  }
  assert.equal(abilitiesOf(new Own(url)).checksUnseen, false);
  return Promise.resolve();
});

test(
  "idle polls read no processed events while an old snapshot keeps them, and find those of a long transaction",
  async (url, stack) => {
    const pool = poolOf(stack, url, { max: 1 });
    const store = stack.use(await openStore(pool));
    await transaction(
      stack,
      url,
      "SET TRANSACTION ISOLATION LEVEL REPEATABLE READ; SELECT",
    );
    const add =
      "INSERT INTO durable_inbox (recipient, body) SELECT 'job/1', '' FROM generate_series";
    await sql(url, `${add}(1, 1000); DELETE FROM durable_inbox`);
    const slow = await transaction(stack, url, `${add}(1, 1)`);
    await store.takeLease!("a", "{}");
    let cursor: string | null = null;
    const poll = async () => {
      const query = {
        lease: "a",
        types: ["job"],
        wallMs: 1,
        after: "",
        limit: 9,
        isWatching: false,
      };
      const news = await store.pollNews!({ ...query, cursor });
      cursor = news.cursor;
      await pool.query("SELECT pg_stat_force_next_flush()");
      const { rows } = await pool.query(
        "SELECT sum(idx_tup_read)::int AS n FROM pg_stat_user_indexes WHERE relname = 'durable_inbox'",
      );
      return { found: news.inboxes, read: rows[0].n };
    };
    const { read } = await poll();
    assert.ok(read >= 1000);
    assert.ok((await poll()).read - read < 10);
    await slow.query("COMMIT");
    assert.deepEqual((await poll()).found, ["job/1"]);
  },
);

test("data alone can be restored into migrated tables", async (url, stack) => {
  await stack.use(await openStore(url)).append([appendOf("order/1")]);
  for (const format of [[], ["--inserts"]]) {
    const copy = await server.newDatabase();
    stack.use(await openStore(copy));
    execFileSync(whereIs("psql")!, ["--set=ON_ERROR_STOP=1", copy], {
      input: execFileSync(whereIs("pg_dump")!, ["--data-only", ...format, url]),
    });
    const store = stack.use(await openStore(copy));
    assert.equal((await store.history("order/1", { limit: 9 })).length, 1);
  }
});

test(
  "a store warns of default privileges for other roles, until they are revoked",
  async (url, stack) => {
    await sql(
      url,
      "CREATE ROLE guest; CREATE ROLE app LOGIN; ALTER DEFAULT PRIVILEGES GRANT ALL ON TABLES TO guest, app",
    );
    const warnings = async (url: string) =>
      `${stack.use(await openStore(url)).openWarnings}`;
    assert.match(await warnings(url), /given app, guest access/);
    const asApp = url.replace("test@", "app@");
    assert.match(await warnings(asApp), /given guest access/);
    await sql(url, "REVOKE ALL ON ALL TABLES IN SCHEMA public FROM guest");
    assert.equal(await warnings(asApp), "");
  },
);

test(
  "the web roles of providers lose the tables when these are created or migrated",
  async (url, stack) => {
    await sql(
      url,
      `CREATE ROLE anon; CREATE ROLE authenticated; CREATE ROLE web_anon LOGIN; CREATE ROLE reports;
      ALTER DEFAULT PRIVILEGES GRANT ALL ON TABLES TO anon, authenticated, web_anon, reports;
      CREATE TABLE products (id int)`,
    );
    const access = async () =>
      (await sql(
        url,
        `SELECT DISTINCT grantee || ' ' || split_part(table_name, '_', 1) FROM information_schema.table_privileges
        WHERE table_schema = 'public' AND grantee <> current_user ORDER BY 1`,
      )).flat();
    const expected = [
      "anon products",
      "authenticated products",
      "reports durable",
      "reports products",
      "web_anon durable",
      "web_anon products",
    ];
    stack.use(await openStore(url));
    assert.deepEqual(await access(), expected);

    await sql(
      url,
      "GRANT ALL ON ALL TABLES IN SCHEMA public TO anon; DELETE FROM durable_addition WHERE name = 'fence_lets_restores_pass'",
    );
    stack.use(await openStore(url));
    assert.deepEqual(await access(), expected);
  },
);

test(
  "a web role keeps tables with row security and the program's views, but gets no table that a migration adds",
  async (url, stack) => {
    stack.use(await openStore(url));
    await sql(
      url,
      `CREATE ROLE anonymous; ALTER TABLE durable_actor ENABLE ROW LEVEL SECURITY;
      CREATE VIEW durable_orders AS SELECT id FROM durable_actor;
      GRANT ALL ON durable_actor, durable_orders TO anonymous;
      DROP TABLE durable_mark; DELETE FROM durable_addition WHERE name = 'guarded_writes'`,
    );
    stack.use(await openStore(url));
    const tables = await sql(
      url,
      "SELECT DISTINCT table_name::text FROM information_schema.table_privileges WHERE grantee = 'anonymous' ORDER BY 1",
    );
    assert.deepEqual(tables.flat(), ["durable_actor", "durable_orders"]);
  },
);

test(
  "errors have the server's detail and hint, but no state",
  async (url, stack) => {
    const store = stack.use(await openStore(url));
    await sql(
      url,
      `ALTER TABLE durable_actor ADD CONSTRAINT unlucky CHECK (id <> 'a/13');
    CREATE FUNCTION no() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE 'no' USING DETAIL = 'Why.', HINT = 'What to do.'; END $$;
    CREATE TRIGGER no BEFORE INSERT ON durable_inbox EXECUTE FUNCTION no()`,
    );
    await assert.rejects(
      store.addLetter!({ to: "a/1", body: "" }),
      /: no\. Why\. What to do$/,
    );
    await assert.rejects(store.append([appendOf("a/13")]), /"unlucky"$/);
  },
);

test("connect_timeout limits the wait for a server", async (url, stack) => {
  const link = stack.use(await TcpLink.to(undefined));
  const silent = withPort(url, link.port);
  // It starts first, so it would also end first if both had the default limit.
  const patient = stack.use(
    new PostgresStore(`${silent}?connect_timeout=${patienceMs / 1_000}`),
  ).open().catch(() => "patient");
  await eventually(() => Promise.resolve(assert.equal(link.accepted, 1)));
  const hasty = openStore(`${silent}?connect_timeout=0.05`).catch(String);
  assert.match(`${await Promise.race([patient, hasty])}`, /connection timeout/);
  assert.equal(parseUrl(`${url}?connect_timeout=30`).connectMs, 30_000);
  stack.use(await openStore(`${url}?connect_timeout=0`));
  assert.throws(
    () => parseUrl(`${url}?connect_timeout=30s`),
    /number of seconds/,
  );
});

const addition: Addition = {
  name: "test",
  postgres:
    "CREATE TABLE durable_note (text text); ALTER TABLE durable_inbox ADD rank int;",
};

test(
  "an addition is made once, for all roles",
  async (url, stack) => {
    const store = stack.use(await openStore(url));
    await sql(
      url,
      "CREATE ROLE writer LOGIN; GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA public TO writer",
    );
    const asWriter = url.replace("test@", "writer@");
    const add = async (url: string) => {
      const pool = poolOf(stack, url);
      const execute: Parameters<typeof migrate>[0] = (statement) =>
        pool.query(statement).then(
          ({ rows }: { rows: never[] }) => rows,
          (error: Error) => Promise.reject(explained(error)),
        );
      await migrate(execute, await findTables(execute, undefined, [addition]), [
        addition,
      ]);
    };
    await assert.rejects(
      add(asWriter),
      /"rookery durable migrate" with a role that owns/,
    );

    assert.deepEqual(await store.append([appendOf("order/1")]), [true]);
    await Promise.all([add(url), add(url), add(url)]);
    await add(asWriter);
    await sql(asWriter, "INSERT INTO durable_note VALUES ('')");
    assert.deepEqual(
      await sql(
        url,
        "SELECT count(*)::int FROM durable_addition WHERE name = 'test'",
      ),
      [[1]],
    );
    // A version that doesn't know the addition still opens the tables.
    assert.equal(
      (await stack.use(await openStore(asWriter)).load("order/1"))?.seq,
      1,
    );
  },
);

/** Repeats a call of a store whose time limit is so short that a busy machine can exceed it. */
async function despiteTimeouts<T>(call: () => Promise<T>): Promise<T> {
  const giveUpAtMs = performance.now() + patienceMs;
  while (true) {
    try {
      return await call();
    } catch (error) {
      if (!/timeout/.test(`${error}`) || performance.now() > giveUpAtMs) {
        throw error;
      }
    }
  }
}

function byNode(id: string, seq: number): Append {
  return appendOf(id, {
    seq,
    commit: { lease: "a", stamp: `${seq}`, claims: false },
  });
}

function poolOf(
  stack: AsyncDisposableStack,
  connectionString: string,
  options = {},
) {
  return stack.adopt(
    new pg.Pool({ connectionString, ...options }),
    (pool) => pool.end(),
  );
}

function watched(
  pool: PostgresPool,
  see: (query: Parameters<PostgresPool["query"]>[0]) => void,
): PostgresPool {
  return {
    query: (query) => (see(query), pool.query(query)),
    on: () => {},
    removeListener: () => {},
  };
}

/** Begins a transaction that stays open. */
async function transaction(
  stack: AsyncDisposableStack,
  url: string,
  text: string,
) {
  const client = stack.adopt(new pg.Client(url), (client) => client.end());
  await client.connect();
  await client.query(`BEGIN; ${text}`);
  return client;
}
