/**
 * What the kept ids of durable actors leave in SQLite and PostgreSQL, and what many of them cost.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { DatabaseSync } from "node:sqlite";
import pg from "pg";
import { reply, startNode } from "rookery";
import { effectId, PostgresStore, SqliteStore } from "rookery/durable";
import { assign, createMachine } from "xstate";
import { eventually } from "../support/eventually.ts";
import { needs } from "../support/needs.ts";
import { patienceMs } from "../support/netns_process.ts";
import { PostgresServer, sql } from "../support/postgres.ts";
import { isFullRun } from "../support/sim_scenario.ts";
import { appendOf } from "./append_of.ts";
import { DAY_MS } from "./bank.ts";
import { addingCopies, receiptPagesOf } from "./many_copies.ts";

/** More than a deletion erases, and than one page of the cleaner. tests/bench/kept_ids_bench.ts has a million. */
const MANY = isFullRun ? 100_000 : 12_000;

const member = createMachine({
  context: { n: 0 },
  on: {
    add: {
      actions: [
        assign({ n: ({ context }) => context.n + 1 }),
        (reply as any)(({ context, event }: any) =>
          `secret ${context.n}`.padEnd(event.length)
        ),
      ],
    },
  },
});

class Database {
  readonly source: string;

  constructor(source: string) {
    this.source = source;
  }

  get #isPostgres(): boolean {
    return this.source.startsWith("postgres:");
  }

  /** Starts a node that hosts `member`. Its cleaner runs at the start, and then not for a minute. */
  async start(store: any = this.source): Promise<any> {
    const durable = { store };
    const node = await startNode({ topologies: {}, warnings: false, durable });
    node.host("member", member, { index: { n: ({ context }) => context.n } });
    return node;
  }

  newStore(): any {
    return new (this.#isPostgres ? PostgresStore : SqliteStore)(this.source);
  }

  /** Returns the first value of the result as a number. */
  async run(text: string): Promise<number> {
    if (this.#isPostgres) return Number((await sql(this.source, text))[0]?.[0]);
    using stack = new DisposableStack();
    const file = stack.adopt(new DatabaseSync(this.source), (it) => it.close());
    file.exec(`PRAGMA busy_timeout = ${patienceMs}`);
    return Number(Object.values(file.prepare(text).get() ?? {})[0]);
  }

  count(where: string, table = "durable_receipt"): Promise<number> {
    return this.run(`SELECT count(*) FROM ${table} WHERE ${where}`);
  }
}

function add(node: any, key: string, id: string, length = 0): Promise<string> {
  return node.actor("member", key)
    .ask({ type: "add", length }, { id, timeoutMs: patienceMs });
}

/** Sends requests in rounds, since those of one append count as equally old. */
async function addAll(
  node: any,
  key: string,
  ids: string[],
  length = 0,
): Promise<void> {
  for (let at = 0; at < ids.length; at += 20) {
    const round = ids.slice(at, at + 20);
    await Promise.all(round.map((id) => add(node, key, id, length)));
  }
}

const effectIds = (length: number) =>
  Array.from({ length }, () => effectId({}));
const secrets = "body LIKE '%secret%'", copies = "key LIKE 'kept %'";
const deleted = { code: "exit", message: /deleted/ };

async function idsLeave(database: Database): Promise<void> {
  {
    await using node = await database.start();
    for (const key of ["idle", "deleted"]) {
      await addAll(node, key, effectIds(500));
    }
    await node.actor("member", "deleted").delete();
    assert.equal(
      await database.count(`id = 'member/deleted' AND ${secrets}`),
      0,
    );
    assert.equal(await database.count(copies), 1_000);
  }
  // As if two days had passed.
  await database.run(
    `UPDATE durable_receipt SET expires = expires - ${
      2 * DAY_MS
    } WHERE ${copies}`,
  );
  await using _node = await database.start();
  await eventually(async () => assert.equal(await database.count(copies), 0));
  for (const key of ["idle", "deleted"]) {
    assert.ok(await database.count(`id = 'member/${key}'`) < 500, key);
  }
}

async function storesLittle(database: Database): Promise<void> {
  await using node = await database.start();
  const ids = effectIds(600);
  await addAll(node, "large", ids, 5_000);
  assert.ok(await database.count("length(body) > 1100") < 550);
  assert.equal(
    (await add(node, "large", ids[590]!, 5_000)).trim(),
    "secret 591",
  );
  await addAll(node, "other", Array.from(ids.keys(), (n) => `row ${n}`));
  assert.equal(await database.count(`id = 'member/other' AND ${copies}`), 600);
}

async function erasesLater(database: Database): Promise<void> {
  const [early, next] = effectIds(2) as [string, string];
  await using store = database.newStore();
  const removeExpired = store.removeExpired.bind(store);
  store.removeExpired = () => Promise.resolve();
  await using node = await database.start(store);
  await addAll(node, "busy", [early, ...effectIds(500)]);
  await add(node, "other", early);
  await database.run(addingCopies("member/busy", MANY));
  await database.run(
    "INSERT INTO durable_receipt VALUES ('member/busy', 'refused 1', 1, NULL, 'secret')",
  );
  await database.run(
    "INSERT INTO durable_ticket (id, work, queue, key, number, due) VALUES ('member/busy', 'w', 'q', '', 1, 0)",
  );
  await node.actor("member", "busy").delete();
  const ofBusy = "id = 'member/busy'";
  for (const table of ["history", "term", "ticket"]) {
    assert.equal(await database.count(ofBusy, `durable_${table}`), 0, table);
  }
  assert.equal(
    await database.count(`${ofBusy} AND ${secrets} AND NOT ${copies}`),
    0,
  );
  assert.equal(await database.count(`${ofBusy} AND ${secrets}`), MANY + 501);

  assert.equal(await add(node, "busy", next), "secret 1");
  await assert.rejects(add(node, "busy", early), deleted);
  await removeExpired(Date.now());
  assert.equal(
    await database.count(`${ofBusy} AND ${copies} AND body IS NOT NULL`),
    1,
  );
  assert.equal(await database.count("key = 'erase copies'"), 0);
  await addAll(node, "busy", effectIds(500));
  assert.equal(await add(node, "busy", next), "secret 1");
  await assert.rejects(add(node, "busy", early), deleted);
  assert.equal(
    await database.count(`id = 'member/other' AND ${secrets} AND ${copies}`),
    1,
  );
}

async function decidesEachAppend(database: Database): Promise<void> {
  await using store = database.newStore();
  await store.open();
  const ids = ["t/gone", "t/outdated", "t/small", "t/staying"];
  await store.append(ids.map((id) => appendOf(id)));
  for (const id of ids) {
    await database.run(addingCopies(id, id === "t/small" ? 1_000 : MANY));
  }
  const deletion = { status: "deleted", steps: [] } as const;
  const results = await store.append([
    appendOf("t/gone", { ...deletion, seq: 1 }),
    appendOf("t/outdated", { ...deletion, seq: 7 }),
    appendOf("t/small", { ...deletion, seq: 1 }),
    appendOf("t/staying", { seq: 1 }),
  ]);
  assert.deepEqual(results, [true, false, true, true]);
  assert.equal(await database.count(`id = 't/small' AND ${secrets}`), 0);
  assert.equal(
    await database.count(
      "id IN ('t/outdated', 't/staying')",
      "durable_history",
    ),
    3,
  );
  await store.removeExpired(Date.now());
  assert.equal(await database.count(secrets), 2 * MANY);
  await store.forget([{ id: "t/gone", seq: 2, receipt: "", lastSent: 0 }], 2);
  assert.equal(await database.count("id = 't/gone'"), 0);
}

/** PostgreSQL's statistics know only the young receipts, so they predict that none has expired. */
async function sweepsUnforeseen(database: Database): Promise<void> {
  await (await database.start()).stop();
  await database.run(
    "ALTER TABLE durable_receipt SET (autovacuum_enabled = false)",
  );
  await database.run(
    `${addingCopies("member/young", 100_000)}; ANALYZE durable_receipt`,
  );
  await database.run(addingCopies("member/old", 100_000, DAY_MS));
  await using _node = await database.start();
  await eventually(async () =>
    assert.equal(await database.count(`expires = ${DAY_MS}`), 0)
  );
}

/** PostgreSQL's statistics say that an actor has few receipts, as most do. */
async function readsNoCopies(database: Database): Promise<void> {
  await (await database.start()).stop();
  await database.run(
    `INSERT INTO durable_receipt SELECT 'other/' || n, 'id ' || n, 1, NULL, 'null' FROM generate_series(1, 20000) AS n;
    ANALYZE durable_receipt`,
  );
  const pagesFor = (key: string) =>
    receiptPagesOf(database.source, async () => {
      await using node = await database.start();
      const ids = effectIds(400);
      await addAll(node, key, [...ids, ...ids.slice(0, 100)]);
      await node.actor("member", key).delete();
    });
  await database.run(addingCopies("member/large", 50_000));
  const small = await pagesFor("small"), large = await pagesFor("large");
  // Reading each copy once would take 50,000 more.
  assert.ok(large < small + 25_000, `${large} pages, against ${small}`);
}

/** A new index would wait until the backup has ended. */
async function startsDuringBackup(database: Database): Promise<void> {
  await (await database.start()).stop();
  const indexes = await sql(
    database.source,
    "SELECT indexname FROM pg_indexes WHERE schemaname = current_schema() AND tablename = 'durable_receipt' ORDER BY 1",
  );
  const ofRelease = ["expires", "pkey", "sender"];
  assert.deepEqual(
    indexes.flat(),
    ofRelease.map((it) => `durable_receipt_${it}`),
  );
  await using stack = new AsyncDisposableStack();
  const backup = stack.adopt(new pg.Client(database.source), (it) => it.end());
  await backup.connect();
  await backup.query(
    "BEGIN ISOLATION LEVEL REPEATABLE READ; TABLE durable_receipt",
  );
  await using node = await database.start();
  assert.equal(await add(node, "1", effectId({})), "secret 1");
}

const onBoth = {
  "the ids of idle and deleted actors leave the store": idsLeave,
  "only the latest long replies are stored, and each id has a copy":
    storesLittle,
  "a deletion leaves many copies to the cleaner, and takes effect at once":
    erasesLater,
  "a batch with such a deletion decides each append, and forgetting removes all copies":
    decidesEachAppend,
};
const onPostgres = {
  "the cleaner removes 100,000 receipts that the statistics don't know":
    sweepsUnforeseen,
  "asks, their repeats and a deletion don't read all copies of an actor":
    readsNoCopies,
  "receipts need no new index, so a node starts during a backup":
    startsDuringBackup,
};

Deno.test("kept ids on SQLite", async (t) => {
  await using stack = new AsyncDisposableStack();
  const folder = stack.adopt(
    await Deno.makeTempDir(),
    (path) => Deno.remove(path, { recursive: true }),
  );
  for (const [name, test] of Object.entries(onBoth)) {
    await t.step(name, () => test(new Database(`${folder}/${test.name}.db`)));
  }
});

Deno.test(
  "kept ids on PostgreSQL",
  { ignore: needs("postgres") },
  async (t) => {
    await using server = await PostgresServer.start();
    for (const [name, test] of Object.entries({ ...onBoth, ...onPostgres })) {
      await t.step(
        name,
        async () => test(new Database(await server.newSchema())),
      );
    }
  },
);

Deno.test("on SQLite, other writes get many turns while the cleaner removes a day's ids", async () => {
  const folder = await Deno.makeTempDir();
  try {
    const database = new Database(`${folder}/a.db`);
    await using store = database.newStore();
    await store.open();
    await database.run(addingCopies("t/busy", 30_000, DAY_MS));
    let isDone = false, writes = 0;
    const cleaning = store.removeExpired(2 * DAY_MS)
      .finally(() => isDone = true);
    while (!isDone) await store.append([appendOf(`t/${writes++}`)]);
    await cleaning;
    assert.equal(await database.count("true"), 0);
    assert.ok(writes >= 20, `${writes} writes`);
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
});
