/**
 * Runs the SQL with which docs/examples/bank/README.md moves a type to another store, and rescues stranded events.
 *
 * @module
 */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import pg from "pg";
import { type Node, waitForNodes } from "rookery";
import { append, refTo } from "rookery/durable";
import { type AnyEventObject, assign, createMachine, sendTo } from "xstate";
import { eventually } from "../support/eventually.ts";
import { needs, whereIs } from "../support/needs.ts";
import { PostgresServer, sql } from "../support/postgres.ts";
import { copy, patient, StoreCluster } from "./store_cluster.ts";

const manual = Deno.readTextFileSync(
  new URL("../../docs/examples/bank/README.md", import.meta.url),
);

function scriptUnder(heading: string): string {
  return /```sql\n([^`]*)```/.exec(manual.split(`## ${heading}\n`)[1]!)![1]!;
}

const ledger = createMachine({
  types: { events: {} as AnyEventObject },
  context: { all: [] as unknown[] },
  on: {
    book: {
      actions: [
        assign({ all: ({ context, event }) => [...context.all, event.n] }),
        append("bookings", () => "booked"),
        sendTo(
          refTo("shop.customer", "1"),
          ({ event }) => ({ type: "receipt", n: event.n }),
        ),
      ],
    },
  },
});

const indexed = { index: { size: () => 1 } };

/** Values that the scripts must not damage. */
const awkward = {
  text: 'a "quote", \0, \t, \n, é and \\',
  map: new Map([[1, 2n]]),
  inboxTypes: ["ledger"],
};

const customer = createMachine({
  types: { events: {} as AnyEventObject },
  context: { awkward, all: [] as unknown[] },
  on: {
    pay: {
      actions: sendTo(
        refTo("ledger", "main"),
        ({ event }) => ({ type: "book", n: event.n }),
      ),
    },
    receipt: {
      actions: assign({
        all: ({ context, event }) => [...context.all, event.n],
      }),
    },
  },
});

/** Its customer stays in the old store, and its ledger moves to the new one. They send to each other. */
class Shop {
  readonly paid: string[] = [];
  readonly folder: string;
  readonly oldUrl: string;
  readonly newUrl: string;

  constructor(folder: string, oldUrl: string, newUrl: string) {
    this.folder = folder;
    this.oldUrl = oldUrl;
    this.newUrl = newUrl;
  }

  /** Starts both hosts, makes ten payments, runs `use` with the customer's host, and stops. */
  async day(
    ledgerUrl: string,
    use: (node: Node) => Promise<void>,
  ): Promise<void> {
    await using cluster = new StoreCluster();
    const shop = await cluster.start({ store: this.oldUrl });
    const books = await cluster.start({ store: ledgerUrl });
    for (const node of ledgerUrl === this.oldUrl ? [shop, books] : [shop]) {
      node.host("shop.customer", customer);
    }
    for (const node of ledgerUrl === this.oldUrl ? [shop, books] : [books]) {
      node.host("ledger", ledger, indexed);
    }
    await waitForNodes(shop, 2, patient);
    for (let count = 0; count < 10; count++) {
      await shop.actor("shop.customer", "1").ask({
        type: "pay",
        n: this.nextPayment(),
      }, patient);
    }
    await use(shop);
  }

  nextPayment(): string {
    this.paid.push(`${this.paid.length} ${awkward.text}`);
    return this.paid.at(-1)!;
  }

  /** Waits until each payment has its booking and its receipt, once and in order. */
  readonly settled = (node: Node): Promise<void> =>
    eventually(async () => {
      const all = this.paid;
      assert.deepEqual(await contextOf(node, "ledger", "main"), { all });
      assert.deepEqual(await contextOf(node, "shop.customer", "1"), {
        awkward,
        all,
      });
    });

  /** Step 3 of the move. No table may keep a row of the other store's type. */
  async separate(): Promise<void> {
    const places = { ledger: this.oldUrl, "shop.customer": this.newUrl };
    for (const [type, url] of Object.entries(places)) {
      this.#psql(url, scriptUnder("Move a type to another store"), type);
      const columns = await sql(
        url,
        `SELECT table_name, column_name FROM information_schema.columns
          WHERE table_schema = 'public' AND column_name IN ('id', 'recipient')`,
      );
      assert.ok(columns.length > 10);
      const left = columns.map(([table, column]) =>
        `SELECT '${table}' FROM ${table} WHERE ${column} LIKE '%${type}/%'`
      );
      assert.deepEqual(await sql(url, left.join(" UNION ")), []);
    }
  }

  /** The first half of step 4: the hosts empty their inboxes while no event can come from the other store. */
  async drain(): Promise<void> {
    for (const store of [this.oldUrl, this.newUrl]) {
      await using cluster = new StoreCluster();
      const node = await cluster.start({ store });
      if (store === this.oldUrl) node.host("shop.customer", customer);
      else node.host("ledger", ledger, indexed);
      await eventually(async () =>
        assert.deepEqual(await sql(store, "TABLE durable_inbox"), [])
      );
    }
  }

  rescue(type: string, from: string, to: string): void {
    const [save, load] = scriptUnder("Events in the wrong store").split(
      "-- On the new store",
    );
    this.#psql(from, save!, type);
    this.#psql(to, load!, type);
  }

  #psql(url: string, script: string, type: string): void {
    Deno.writeTextFileSync(
      `${this.folder}/script.sql`,
      script.replaceAll("ledger", type),
    );
    execFileSync(whereIs("psql")!, [
      "-X",
      "-vON_ERROR_STOP=1",
      "-fscript.sql",
      url,
    ], { cwd: this.folder });
  }
}

async function contextOf(
  node: Node,
  type: string,
  key: string,
): Promise<unknown> {
  return Reflect.get(
    Object(await node.actor(type, key).snapshot(patient)),
    "context",
  );
}

function test(name: string, run: (shop: Shop) => Promise<void>): void {
  Deno.test(name, { ignore: needs("postgres") }, async () => {
    await using server = await PostgresServer.start();
    await run(
      new Shop(
        server.folder,
        await server.newDatabase(),
        await server.newDatabase(),
      ),
    );
  });
}

test("the manual's steps move a type, with a waiting event and the leases of killed nodes", async (shop) => {
  const { oldUrl, newUrl } = shop;
  await shop.day(oldUrl, async (node) => {
    await shop.settled(node);
    const leases = "SELECT * FROM durable_lease WHERE about LIKE '%ledger%'";
    await eventually(async () =>
      assert.equal((await sql(oldUrl, leases)).length, 2)
    );
    await sql(
      oldUrl,
      `CREATE SCHEMA kept; CREATE TABLE kept.lease AS ${leases}`,
    );
  });
  {
    await using cluster = new StoreCluster();
    const web = await cluster.start({ store: oldUrl });
    await web.actor("ledger", "main").enqueue({
      type: "book",
      n: shop.nextPayment(),
    });
  }
  // A killed node leaves its lease, from which senders would learn again that both types share the store.
  await sql(oldUrl, "INSERT INTO durable_lease SELECT * FROM kept.lease");
  await copy(oldUrl, newUrl);
  await shop.separate();
  await shop.drain();
  await shop.day(newUrl, shop.settled);
});

test("the manual's SQL rescues stranded events and creations in both directions, once and in order", async (shop) => {
  const { oldUrl, newUrl } = shop;
  await shop.day(oldUrl, shop.settled);
  await copy(oldUrl, newUrl);
  await shop.day(newUrl, async (node) => {
    // A call reaches the moved ledger ahead of the ten stranded payments, but its receipt is stranded.
    shop.paid.splice(10, 0, "direct");
    await node.actor("ledger", "main").ask(
      { type: "book", n: "direct" },
      patient,
    );
  });
  {
    // A node that is connected to the ledger's host would refuse this.
    await using cluster = new StoreCluster();
    const alone = await cluster.start({ store: oldUrl });
    const transaction = new pg.Client(oldUrl);
    await transaction.connect();
    await transaction.query("BEGIN");
    await alone.actor("ledger", "second").create(undefined, { transaction });
    await transaction.query("COMMIT");
    await transaction.end();
  }
  const waiting = "SELECT count(*)::int FROM durable_inbox";
  assert.deepEqual(await sql(oldUrl, waiting), [[11]]);
  assert.deepEqual(await sql(newUrl, waiting), [[1]]);

  shop.rescue("ledger", oldUrl, newUrl);
  shop.rescue("shop.customer", newUrl, oldUrl);
  await shop.separate();
  await shop.drain();
  await shop.day(newUrl, async (node) => {
    await shop.settled(node);
    await eventually(async () =>
      assert.deepEqual(
        await sql(newUrl, "SELECT id FROM durable_actor ORDER BY id"),
        [["ledger/main"], ["ledger/second"]],
      )
    );
  });
});
