import assert from "node:assert/strict";
import pg from "pg";
import { type NodeEvent, startNode } from "rookery";
import { type Append, PostgresStore } from "rookery/durable";
import { assign, createMachine } from "xstate";
import { openStore } from "../../src/durable/store/open_store.ts";
import { parseUrl } from "../../src/durable/store/postgres/postgres_url.ts";
import { eventually } from "../support/eventually.ts";
import { needs } from "../support/needs.ts";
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

/** One write of each kind. */
function writesOf(store: PostgresStore, key: string): Promise<unknown>[] {
  const id = `a/${key}`;
  const batch = { id, name: "log", bodies: ["1"], keep: 9, lease: "a" };
  return [
    store.append([byNode(id, 0)]),
    store.append([byNode(`${id}1`, 0), byNode(`${id}2`, 0)]),
    store.addLetter({ to: id, body: "" }),
    store.writeLogs([{ ...batch, generation: 1, offset: 0 } as never]),
    store.writeLedger(key, 0, ""),
    store.takeLease(key, "{}"),
    store.endLease(key),
  ];
}

test(
  "no write counts while its standby is silent, not at the close either",
  async (url, stack) => {
    const hasty = await open(stack, `${url}?query_timeout=1000`);
    const patient = await open(stack, url);
    for (const store of [hasty, patient]) {
      await eventually(async () =>
        void await Promise.all(writesOf(store, "0"))
      );
    }
    await sql(url, "ALTER SYSTEM SET synchronous_standby_names = 'silent'");
    stack.defer(async () => {
      await sql(url, "ALTER SYSTEM RESET synchronous_standby_names");
      await sql(url, "SELECT pg_reload_conf()");
    });
    await sql(url, "SELECT pg_reload_conf()");
    await eventually(async () => {
      // The setting takes a moment to reach the commits.
      const probe = await connect(stack, url);
      probe.query("SELECT txid_current(), lo_create(0)").catch(() => {});
      assert(await count(url, "wait_event = 'SyncRep'") > 0);
    });
    const first = [
      ...writesOf(hasty, "hasty"),
      ...writesOf(patient, "patient"),
    ];
    const settled = Promise.allSettled(first);
    await Promise.allSettled(first.slice(0, first.length / 2));
    await patient[Symbol.asyncDispose]();
    assert(!(await settled).some(({ status }) => status === "fulfilled"));
    assert.equal(await hasty.load("a/hasty"), undefined);
    await sql(url, "ALTER SYSTEM RESET synchronous_standby_names");
    await sql(url, "SELECT pg_reload_conf()");
    await eventually(async () => {
      await Promise.all(writesOf(hasty, "again"));
    });
  },
);

test(
  "the server ends each write that waits for a locked table, also behind a pooler and with stricter isolation",
  async (_, stack) => {
    const url = await server.newDatabase(
      "",
      "default_transaction_isolation = serializable",
    );
    const pooler = stack.use(await server.pooler());
    const stores = [
      await open(stack, `${url}?query_timeout=200`),
      await open(stack, `${withPort(url, pooler.port)}?query_timeout=200`),
    ];
    const client = await connect(stack, url);
    await client.query(`BEGIN; LOCK ${await tablesOf(url)}`);
    for (const store of stores) {
      await Promise.all(
        writesOf(store, "1").map((write) => assert.rejects(write, /timeout/)),
      );
    }
    await eventually(async () =>
      assert.equal(await count(url, "wait_event_type = 'Lock'"), 0)
    );
  },
);

test(
  "replicas behind a pooler notice a promotion that has lost one write, and keep what the new primary acknowledges",
  async (url, stack) => {
    const link = stack.use(await TcpLink.to(server.port));
    const pooler = stack.use(await server.pooler(link.port));
    const [a, b] = [
      await start(stack, withPort(url, pooler.port)),
      await start(stack, withPort(url, pooler.port)),
    ];
    await a.pay("kept");
    // A replica reports a loss only to the replicas that it has seen, and the first sees the second at its next renewal.
    await afterRenewals(url);
    const standby = stack.use(await server.standby());
    const promoted = withPort(url, standby.port);
    await standby.promote();
    await a.pay("lost");
    link.target = standby.port;
    link.reset();
    assert.deepEqual(await b.pay("new"), ["kept", "new"]);
    assert.deepEqual(await a.pay("later"), ["kept", "new", "later"]);
    await eventually(async () => {
      const leases = await sql(promoted, "SELECT about FROM durable_lease");
      assert.equal(leases.length, 2);
      assert.deepEqual([a.rewinds(), b.rewinds()], [1, 1]);
    });
    await Promise.all([a.stop(), b.stop()]);
  },
);

/** What the new primary gets before the second replica reads it. A newer state gives that replica no sign of the loss. */
const lateReads = [
  { state: "an older", added: [] },
  { state: "another", added: ["new"] },
  { state: "a newer", added: ["new", "later"] },
] as const;

for (const { state, added } of lateReads) {
  test(
    `a replica that starts just before a promotion shows its subscribers ${state} state in place of the lost one`,
    async (url, stack) => {
      const startPaused = async () => {
        const link = stack.use(await TcpLink.to(server.port));
        const store = stack.use(new PausingStore(withPort(url, link.port)));
        const replica = await start(stack, store, 120_000);
        const pause = stack.use(await store.pauseRenewals());
        const moveTo = ({ port }: PostgresServer): void => {
          link.target = port;
          link.reset();
          pause[Symbol.dispose]();
        };
        return { ...replica, moveTo };
      };
      // Without renewals, `a` doesn't see `b`, and `b` has no write of its own to lose.
      const a = await startPaused();
      await a.pay("kept");
      const b = await startPaused();
      const shown = b.subscribe();
      const shows = (paid: readonly string[]) =>
        eventually(() => assert.deepEqual(shown.at(-1), paid));
      const standby = stack.use(await server.standby());
      await standby.promote();
      await a.pay("lost");
      await shows(["kept", "lost"]);

      a.moveTo(standby);
      await eventually(() => assert.equal(a.rewinds(), 1));
      for (const id of added) await a.pay(id);
      b.moveTo(standby);
      await shows(["kept", ...added]);
      assert.deepEqual(await b.pay("last"), ["kept", ...added, "last"]);
      await afterRenewals(withPort(url, standby.port));
      assert.equal(a.rewinds(), 1);
      assert(b.rewinds() <= 1);
      await Promise.all([a.stop(), b.stop()]);
    },
  );
}

test(
  "a store notices any lost write of its own, and rejects appends that were read before a restore",
  async (url, stack) => {
    const store = await open(stack, url), reader = await open(stack, url);
    const lives: unknown[] = [], { signal } = new AbortController();
    await store.watchLives(
      (life, isRewound) => lives.push([life, isRewound]),
      signal,
    );
    await Promise.all(writesOf(store, "kept"));
    const copies = (await tablesOf(url)).map((name) =>
      `CREATE TABLE copy_${name} AS TABLE ${name}`
    );
    await sql(url, copies.join(";"));
    await store.addLetter({ to: "a/lost", body: "" });
    for (const name of ["mark", "inbox", "schema"]) {
      await sql(
        url,
        `DELETE FROM durable_${name} WHERE ${
          name === "inbox" ? "recipient = 'a/lost'" : "true"
        }`,
      );
      if (name === "inbox") continue;
      await sql(url, `INSERT INTO durable_${name} TABLE copy_durable_${name}`);
    }
    await assert.rejects(
      store.append([byNode("a/kept", 1, 0)]),
      /back in time/,
    );
    assert.deepEqual(lives, [[0, false], [1, true]]);
    // The reader has lost nothing of its own.
    for (const each of [reader, store]) {
      const outdated = [byNode("a/kept", 1, 0), byNode("a/kept1", 1, 0)];
      assert.deepEqual(await each.append(outdated.slice(0, 1)), [false]);
      assert.deepEqual(await each.append(outdated), [false, false]);
    }
    assert.deepEqual(
      await reader.append([byNode("a/kept", 1, 1), byNode("a/kept1", 1, 0)]),
      [true, false],
    );
    await Promise.all(writesOf(store, "later"));
    assert.equal(lives.length, 2);
  },
);

test(
  "a node's store answers no read from a standby that lags, and goes on once that is promoted",
  async (url, stack) => {
    const link = stack.use(await TcpLink.to(server.port));
    const store = await open(stack, withPort(url, link.port)),
      lives: boolean[] = [];
    await store.watchLives(
      (_, isRewound) => lives.push(isRewound),
      new AbortController().signal,
    );
    await Promise.all(writesOf(store, "1"));
    const standby = stack.use(await server.standby());
    const follower = withPort(url, standby.port);
    link.target = standby.port;
    link.reset();
    const page = {
      id: "a/1",
      name: "log",
      after: 0,
      before: 9,
      tail: 9,
      limit: 9,
    };
    const reads = [
      () => store.load("a/1"),
      () => store.readHeads(["a/1"]),
      () => store.readInboxes(["a/1"], 9),
      () => store.readReceipts([["a/1", "none"]]),
      () => store.readLogs([page as never]),
      () => store.readQueue("a/work", 0),
    ];
    // The first attempt may get a connection that was reset.
    for (const read of reads) {
      await eventually(() => assert.rejects(read, /read-only/));
    }
    assert.equal((await (await open(stack, follower)).load("a/1"))?.seq, 1);
    await standby.promote();
    for (const read of reads) await read();
    assert.deepEqual(lives, [false, false]);
  },
);

test(
  "a node's ledgers, deletions and forgetting are not repeated in a new life",
  async (url, stack) => {
    const store = await open(stack, url);
    await store.watchLives(() => {}, new AbortController().signal);
    await Promise.all(writesOf(store, "1"));
    const nextLife = () =>
      sql(url, "UPDATE durable_schema SET version = version");
    await nextLife();
    assert.equal(await store.writeLedger("1", 1, "new"), false);
    await nextLife();
    assert.deepEqual(
      await store.append([appendOf("a/1", { seq: 1, status: "deleted" })]),
      [false],
    );
    await nextLife();
    await assert.rejects(
      store.forget([{ id: "a/1", seq: 1, receipt: "", lastSent: 0 }], 9),
      /restarted or replaced/,
    );
    assert.equal((await store.load("a/1"))?.seq, 1);
    assert.equal(await store.writeLedger("1", 1, "new"), true);
  },
);

test(
  "marks are removed, and overlapping writes raise no false alarm",
  async (url, stack) => {
    const store = await open(stack, url);
    await Promise.all(Array.from({ length: 12 }, async (_, at) => {
      for (let seq = 0; seq < 50; seq++) {
        assert.deepEqual(await store.append([byNode(`a/${at}`, seq, 0)]), [
          true,
        ]);
      }
    }));
    const marks = async () => (await sql(url, "TABLE durable_mark")).length;
    for (let n = 0; n < 64; n++) await store.addLetter({ to: "a/1", body: "" });
    assert(await marks() <= 66, `${await marks()} marks`);
    await sql(url, "UPDATE durable_mark SET at = at - interval '25 hours'");
    const other = await open(stack, url);
    await other.removeExpired(0);
    assert(await marks() <= 3);
  },
);

test(
  "a publication of all tables refuses no change of any table",
  async (url, stack) => {
    await open(stack, url);
    await sql(url, "CREATE PUBLICATION everything FOR ALL TABLES");
    const tables = await tablesOf(url);
    assert(tables.includes("durable_floor"));
    for (const name of tables) await sql(url, `DELETE FROM ${name}`);
  },
);

test(
  "a migration waits for the vacuum of any table before it blocks a query",
  async (url, stack) => {
    await open(stack, url);
    const vacuum = await connect(stack, url);
    for (const name of await tablesOf(url)) {
      if (/^durable_(schema|addition)$/.test(name)) continue;
      await sql(
        url,
        "DELETE FROM durable_addition WHERE name = 'replica_identities'",
      );
      await vacuum.query(`BEGIN; LOCK ${name} IN SHARE UPDATE EXCLUSIVE MODE`);
      const opened = open(stack, url);
      await eventually(async () =>
        assert.deepEqual(
          await sql(
            url,
            `SELECT relation::regclass::text, mode FROM pg_locks WHERE locktype = 'relation'
            AND (NOT granted OR mode ~ '^(AccessExclusive|ShareRow)')`,
          ),
          [[name, "ShareUpdateExclusiveLock"]],
        )
      );
      await vacuum.query("COMMIT");
      await (await opened)[Symbol.asyncDispose]();
    }
  },
);

Deno.test("a URL with several hosts is refused with advice, and a comma elsewhere is not", () => {
  for (
    const hosts of [
      "app:secret@one:5432,two:5432/db?target_session_attrs=read-write",
      "one,two/db",
      "app@one,two",
      "[::1]:5432,[::2]:5432/db",
      "one%2Ctwo/db",
      "/db?host=one,two&port=5432,5433",
      "/db?host=one&host=two",
      "one,two/db?application_name=a@b",
    ]
  ) {
    assert.throws(
      () => parseUrl(`postgres://${hosts}`),
      /several hosts.*one name that always leads to the primary/,
      hosts,
    );
  }
  for (const rest of ["app:a,b@one/db", "one/a,b?options=-csearch_path=a,b"]) {
    assert.equal(parseUrl(`postgres://${rest}`).address, "one:5432");
  }
});

const account = createMachine({
  context: { paid: [] as string[] },
  on: {
    pay: {
      actions: assign({
        paid: ({ context, event }) => [...context.paid, event.id],
      }),
    },
  },
});

/** A store whose replica can be kept from renewing its lease, and so from reading the other leases. */
class PausingStore extends PostgresStore {
  #pause: (() => Promise<void>) | undefined;

  /** Resolves once the next renewal waits, so none is under way. */
  pauseRenewals(): Promise<Disposable> {
    return new Promise((paused) => {
      const { promise, resolve } = Promise.withResolvers<void>();
      this.#pause = () => {
        paused({ [Symbol.dispose]: resolve });
        return promise;
      };
    });
  }

  override async renewLease(id: string, about: string) {
    await this.#pause?.();
    return await super.renewLease(id, about);
  }
}

/** Waits until each of two replicas has read the leases again. Its second renewal proves that it has finished the first. */
async function afterRenewals(url: string): Promise<void> {
  const firstCounts = new Map<unknown, number>();
  await eventually(async () => {
    const leases = await sql(url, "SELECT id, renewals FROM durable_lease");
    const renewed = leases.filter(([id, count]) => {
      if (!firstCounts.has(id)) firstCounts.set(id, Number(count));
      return Number(count) >= firstCounts.get(id)! + 2;
    });
    assert.equal(renewed.length, 2);
  });
}

async function start(
  stack: AsyncDisposableStack,
  store: string | PostgresStore,
  lease_ms = 5_000,
) {
  const events: NodeEvent[] = [];
  const node = stack.use(
    await startNode(
      { topologies: {}, warnings: false, durable: { store, lease_ms } },
      undefined,
      (event) => events.push(event),
    ),
  );
  node.host("account", account);
  const handle = node.actor("account", "1"), patience = { timeoutMs: 60_000 };
  return {
    stop: () => node.stop(),
    pay: async (id: string) =>
      (await handle.ask({ type: "pay", id }, patience)).context.paid,
    /** Returns a list that gets the payments of each snapshot. */
    subscribe: () => {
      const shown: string[][] = [];
      const subscription = handle.subscribe(({ context }) =>
        shown.push(context.paid)
      );
      stack.defer(() => subscription.unsubscribe());
      return shown;
    },
    rewinds: () => events.filter(({ type }) => type === "store_rewound").length,
  };
}

async function open(stack: AsyncDisposableStack, url: string) {
  return stack.use(await openStore(url)) as PostgresStore;
}

async function connect(stack: AsyncDisposableStack, url: string) {
  const client = stack.adopt(new pg.Client(url), (client) => client.end());
  await client.connect();
  return client;
}

async function count(url: string, condition: string): Promise<number> {
  const text = `SELECT FROM pg_stat_activity WHERE ${condition}`;
  return (await sql(url, text)).length;
}

async function tablesOf(url: string): Promise<string[]> {
  const text = "SELECT tablename FROM pg_tables WHERE tablename ~ '^durable_'";
  return (await sql(url, text)).map(String);
}

function byNode(id: string, seq: number, life?: number): Append {
  const commit = { lease: "a", stamp: `${seq}`, claims: false, life };
  return appendOf(id, { seq, commit });
}
