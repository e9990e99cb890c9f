/**
 * Refused events and their command, on real databases.
 *
 * @module
 */
import assert from "node:assert/strict";
import { DatabaseSync } from "node:sqlite";
import pg from "pg";
import { startNode } from "rookery";
import { PostgresStore, SqliteStore } from "rookery/durable";
import { ran } from "../cli/client_world.ts";
import { dayMs, worldAt } from "../compat/stored/bank.ts";
import { eventually } from "../support/eventually.ts";
import { needs } from "../support/needs.ts";
import { patienceMs } from "../support/netns_process.ts";
import { PostgresServer, sql } from "../support/postgres.ts";
import { hostInvoices } from "./refused_shop.ts";
import { someOf } from "../support/sim_scenario.ts";

const patient = { timeoutMs: patienceMs };

/** The nodes live years before the command, as with an old backup. */
const dateMs = Date.UTC(2020, 0, 1, 12);

let folder: string;
let server: PostgresServer | undefined;
Deno.test.beforeAll(async () => {
  folder = await Deno.makeTempDir();
});
Deno.test.afterAll(async () => {
  await server?.[Symbol.asyncDispose]();
  await Deno.remove(folder, { recursive: true });
});

function command(place: string, ...words: string[]) {
  return ran(["durable", ...words, "--store", place], () => assert.fail());
}

async function openShop(
  kind: string,
  { history = 100, isSealed = false } = {},
) {
  const isFile = kind === "SQLite";
  const place = isFile
    ? `${folder}/${crypto.randomUUID()}.db`
    : await (server ??= await PostgresServer.start()).newSchema();
  const store = new (isFile ? SqliteStore : PostgresStore)(place, { history });
  if (isSealed) Object.assign(store, { sealText: btoa, unsealText: atob });
  const durable = { store, lease_ms: patienceMs }, world = worldAt(dateMs);
  // The database has the node's date too, or expiries would count from the real one.
  if (!isFile) {
    Object.assign(store, {
      readDate: () => Promise.resolve(world.clock.wallMs()),
    });
  }
  const node = await startNode(
    { topologies: {}, warnings: false, durable },
    world,
  );
  let hasBug = true;
  hostInvoices(node, () => hasBug);
  const query = async (text: string) => {
    if (!isFile) return await sql(place, text);
    using db = new DatabaseSync(place, { readOnly: true });
    return db.prepare(text).all().map(Object.values);
  };
  const drained = () =>
    eventually(async () =>
      assert.deepEqual(await query("SELECT body FROM durable_inbox"), [])
    );
  const refused = async (...words: string[]) => {
    await drained();
    const { code, out, err } = await command(
      place,
      "refused",
      ...words,
      "--json",
    );
    assert.equal(code, 0, err);
    await drained();
    return JSON.parse(out.join(""));
  };
  const invoice = (key: string) => node.actor("invoice", key);
  return {
    ...{ place, store, node, query, drained, refused, invoice },
    fix: () => hasBug = false,
    /** Sends from a durable actor, whose events no caller checks. */
    pass: (key: string, type: string, n = 1, from = "order") =>
      node.actor(from, "1").ask(
        { type: "pass", key, event: { type, n } },
        patient,
      ),
    seen: async (key: string) =>
      Object((await invoice(key).snapshot(patient)).context).seen,
    listed: async (...words: string[]): Promise<string[]> =>
      (await refused(...words)).map((it: Record<string, string>) =>
        `${it.id} ${it.error}`
      ),
    async [Symbol.asyncDispose]() {
      await node.stop();
      await store[Symbol.asyncDispose]();
    },
  };
}

const kinds = ["SQLite", "PostgreSQL"];

for (const kind of kinds) {
  const ignore = kind !== "SQLite" && needs("postgres");
  const test = (name: string, fn: () => Promise<void>) => {
    if (!someOf(name, kinds).includes(kind)) return;
    Deno.test(`${kind}: ${name}`, { ignore }, fn);
  };

  test("without a name the command counts by type, and only a misspelt type is an error", async () => {
    await using shop = await openShop(kind);
    const run = (...words: string[]) =>
      command(shop.place, "refused", ...words);
    assert.deepEqual((await run()).out, ["Refused: 0"]);
    for (const key of "ab") {
      await shop.invoice(key).enqueue({ type: "book", n: 1 });
    }
    const counts = [{ type: "invoice", count: 2 }];
    assert.deepEqual(await shop.refused(), counts);
    assert.deepEqual(await shop.refused("--error", "no price"), counts);
    assert.deepEqual(await shop.refused("--error", "other"), []);
    assert.deepEqual(await shop.refused("--since", "2021-01-01"), []);
    // These are hosted, and have no actors.
    for (const type of ["part", "board"]) {
      await eventually(async () => assert.equal((await run(type)).err, ""));
    }
    await shop.node.actor("order", "1").create(undefined, patient);
    await shop.node.actor("order", "1").delete(patient);
    await shop.node.stop();
    assert.deepEqual(await shop.refused("order", "--retry", "--all"), {
      count: 0,
    });
    const unused = await run("part", "--retry", "--all");
    assert.deepEqual([unused.code, unused.out], [0, ["Enqueued again: 0"]]);
    assert.match(unused.err, /^warning: This store has no type "part"/);
    for (const name of ["invoic", "invoic/a", "Orders", ""]) {
      const { code, err } = await run(name, "--discard", "--all");
      assert.equal(code, 2);
      assert.match(err, /has no type "\w*". It has: invoice, order/);
    }
    assert.match((await run("--discard", "--all")).err, /need a type/);
    assert.match((await run()).out.join("\n"), /^invoice +2$/m);
  });

  test("each kind of stored event comes back once and in order, with two operators at once", async () => {
    await using shop = await openShop(kind);
    const many = Array.from({ length: 250 }, (_, n) => n);
    for (const n of many) {
      await shop.invoice("many").enqueue({ type: "book", n });
    }
    await shop.invoice("many").enqueue({ type: "note", n: -1 });
    await shop.invoice("parent").enqueue({ type: "split" });
    await shop.pass("absent", "renamed");
    await shop.pass("saved", "book", 1, "board");
    await assert.rejects(
      shop.invoice("asked").ask({ type: "book" }, patient),
      /no price/,
    );
    await eventually(async () =>
      assert.equal((await shop.listed("invoice")).length, 253)
    );
    const { actors } = await shop.node.list("invoice");
    assert(!actors.some(({ key }) => key === "absent"));

    // The bug is still there.
    assert.deepEqual(await shop.refused("invoice", "--retry", "--all"), {
      count: 253,
    });
    shop.fix();
    const page = { name: "invoice", after: { id: "", key: "" }, limit: 100 };
    const keys = await shop.store.findRefused(page);
    const [next] = await shop.store.findRefused({ ...page, after: keys[50]! });
    assert.deepEqual(next, keys[51]);
    const counts = await Promise.all(
      [keys, keys].map((it) => shop.store.redeliver(it)),
    );
    assert.deepEqual(counts.sort(), [0, 100]);
    assert.deepEqual(await shop.refused("invoice", "--retry", "--all"), {
      count: 153,
    });
    assert.deepEqual(
      await Promise.all(
        ["many", "parent", "absent", "saved", "asked"].map(shop.seen),
      ),
      [[-1, ...many], [1], [1], [1], []],
    );
    assert.deepEqual(await shop.listed("invoice"), []);
  });

  test("the stored format stays, and a row expires after 14 to 15 days", async () => {
    await using shop = await openShop(kind);
    await shop.invoice("1").enqueue({ type: "book", n: 7 });
    const [listed] = await shop.refused("invoice");
    const [row] = await shop.query("SELECT * FROM durable_receipt");
    assert.deepEqual(Object(row).map(String), [
      "invoice/1",
      "refused 0000000000000000 0000000000000000 TypeError event",
      `${listed.at_ms}`,
      `${Date.UTC(2020, 0, 16) + 1}`,
      '@"no price"\n!{"type":"book","n":7}',
    ]);
    assert.deepEqual({
      ...listed,
      at_ms: Math.round(listed.at_ms / 3_600_000) * 3_600_000,
    }, {
      id: "invoice/1",
      at_ms: dateMs,
      error: "TypeError: no price",
      event: { type: "book", n: 7 },
    });
    for (const [days, left] of [[14, 1], [15, 0]] as const) {
      await shop.store.removeExpired(dateMs + days * dayMs);
      assert.equal((await shop.listed("invoice")).length, left);
    }
  });

  test("name, time and error choose events, whose text stays text", async () => {
    await using shop = await openShop(kind);
    const text = "<b>'%\x1b[2J\u202e\0";
    await shop.pass("1", "book");
    await shop.invoice("10").enqueue({ type: "withdraw", text });
    for (
      const [count, ...words] of [
        [2, "invoice"],
        [1, "invoice/1"],
        [2, "invoice", "--since", "2020-01-01"],
        [2, "invoice", "--since", "2020-01-01T13:00+02:00"],
        [0, "invoice", "--since", "2020-01-01T13:00Z"],
        [1, "invoice", "--error", "%"],
      ] as const
    ) assert.equal((await shop.listed(...words)).length, count, `${words}`);
    assert.equal((await shop.refused("invoice/10"))[0].event.text, text);
    const { out } = await command(shop.place, "refused", "invoice/10");
    const escaped = String.raw`<b>'%\u001b[2J\u202e\u0000`;
    assert.deepEqual(
      [out[0]!.slice(26), out[1]],
      [
        `invoice/10  Frozen: ${escaped}  {"type":"withdraw","text":"${escaped}"}`,
        "Refused: 1",
      ],
    );
    const erased = await command(
      shop.place,
      "refused",
      "invoice",
      "--discard",
      "--error",
      escaped,
    );
    assert.deepEqual(erased.out, ["Erased: 1"]);
    assert.deepEqual(await shop.listed("invoice"), [
      "invoice/1 TypeError: no price",
    ]);
  });

  test("a deletion erases them, also if the actor never existed", async () => {
    await using shop = await openShop(kind);
    for (const type of ["book", "renamed"]) {
      for (const way of ["call", "command"]) {
        await shop.pass(`${type} ${way}`, type);
      }
      assert.equal((await shop.listed("invoice")).length, 2);
      await shop.invoice(`${type} call`).delete(patient);
      await command(shop.place, "delete", `invoice/${type} command`);
      assert.deepEqual(await shop.listed("invoice"), []);
    }
    assert.deepEqual(
      await shop.query("SELECT id FROM durable_receipt WHERE body LIKE '@%'"),
      [],
    );
  });

  test("an ignored event is kept only if it was redelivered", async () => {
    await using shop = await openShop(kind);
    for (const end of ["close", "lock"]) {
      for (const type of ["book", end, "note"]) await shop.pass(end, type);
    }
    await shop.drained();
    shop.fix();
    await shop.refused("invoice", "--retry", "--all");
    assert.deepEqual(await shop.listed("invoice"), [
      "invoice/close Ignored: its actor is absent or done",
      "invoice/lock Ignored: it had no effect",
    ]);
  });

  test("the occurrences of a schedule become one event, and none after `unschedule`", async () => {
    await using shop = await openShop(kind);
    const event = { type: "book", n: 1 }, keys = ["stays", "leaves"];
    for (const key of keys) {
      await shop.invoice(key).schedule("rent", { cron: "* * * * * *" }, event);
    }
    const times = new Set();
    await eventually(async () => {
      for (const { at_ms } of await shop.refused("invoice/leaves")) {
        times.add(at_ms);
      }
      assert(times.size >= 2);
    });
    await shop.invoice("stays").schedule("rent", { cron: "0 0 1 6 *" }, event);
    await shop.invoice("leaves").unschedule("rent");
    await shop.drained();
    shop.fix();
    assert.deepEqual(await shop.refused("invoice", "--retry", "--all"), {
      count: 2,
    });
    assert.deepEqual(await Promise.all(keys.map(shop.seen)), [[1], []]);
    assert.deepEqual(await shop.listed("invoice"), []);
  });

  test("in a sealed store, the error's class chooses", async () => {
    await using shop = await openShop(kind, { isSealed: true });
    for (const type of ["book", "withdraw"]) await shop.pass("1", type);
    assert.equal((await shop.refused("invoice"))[0].event, null);
    shop.fix();
    assert.deepEqual(
      await shop.refused("invoice", "--retry", "--error", "TypeError"),
      { count: 1 },
    );
    assert.deepEqual(await shop.seen("1"), [1]);
    assert.deepEqual(await shop.listed("invoice"), [
      "invoice/1 Frozen: (sealed)",
    ]);
  });

  test("a store without a history keeps none", async () => {
    await using shop = await openShop(kind, { history: 0 });
    await shop.invoice("1").enqueue({ type: "book" });
    await shop.drained();
    assert.deepEqual(await shop.query("SELECT id FROM durable_receipt"), []);
  });
}

Deno.test(
  "a creation from a transaction comes back, unless its actor exists by then",
  { ignore: needs("postgres") },
  async () => {
    await using shop = await openShop("PostgreSQL");
    const transaction = new pg.Client(shop.place);
    await transaction.connect();
    await transaction.query("BEGIN");
    for (const key of ["absent", "late"]) {
      await shop.invoice(key).create({ n: 1 }, { transaction });
    }
    await transaction.query("COMMIT");
    await transaction.end();
    await shop.pass("late", "note", 2);
    await shop.drained();
    shop.fix();
    await shop.refused("invoice", "--retry", "--all");
    assert.deepEqual(await shop.seen("absent"), [1]);
    assert.deepEqual(await shop.listed("invoice"), [
      "invoice/late Ignored: its actor exists",
    ]);
  },
);

Deno.test("invoice/* stands for the type, unless the key * has a refused event or an actor", async () => {
  await using shop = await openShop("SQLite");
  const refusedKeys = async () =>
    (await shop.refused("invoice/*")).map(({ id }: { id: string }) => id);
  await shop.pass("a", "renamed");
  await eventually(async () =>
    assert.deepEqual(await refusedKeys(), ["invoice/a"])
  );
  await shop.pass("*", "renamed");
  await eventually(async () =>
    assert.deepEqual(await refusedKeys(), ["invoice/*"])
  );
  assert.deepEqual(await shop.refused("invoice/*", "--discard", "--all"), {
    count: 1,
  });
  await shop.invoice("*").create(undefined, patient);
  assert.deepEqual(await refusedKeys(), []);
});

Deno.test("a wrong choice says what to write", async () => {
  for (
    const [words, advice] of [
      ["--retry", /--error TEXT, or give --all/],
      ["--discard --since 2020-01-01", /--error TEXT, or give --all/],
      ["--retry --discard --all", /--retry or --discard/],
      ["--all --error x", /--error or --all/],
      ["--since 2020-13-01", /--since takes/],
      ["--since 2020-01-01T10:00", /with a zone/],
    ] as const
  ) {
    const { code, err } = await command(
      "a.db",
      "refused",
      "invoice",
      ...words.split(" "),
    );
    assert.equal(code, 2);
    assert.match(err, advice);
  }
});
