/**
 * What the kept ids of one durable actor cost on PostgreSQL: its asks and its deletion with none, 100,000 and a million, and
 * the bytes of each. `ROOKERY_IDS` lists other numbers.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import process from "node:process";
import { reply, startNode } from "rookery";
import { effectId, PostgresStore } from "rookery/durable";
import { assign, createMachine } from "xstate";
import { addingCopies, receiptPagesOf } from "../durable/many_copies.ts";
import { needs } from "../support/needs.ts";
import { PostgresServer, sql } from "../support/postgres.ts";
import { median, type Row } from "./table.ts";

const COUNTS = (process.env.ROOKERY_IDS ?? "0,100000,1000000").split(",").map(
  Number,
);
const ASKS = 1_000, SIZED = 20_000;

const account = createMachine({
  context: { n: 0 },
  on: {
    deposit: {
      actions: [
        assign({ n: ({ context }) => context.n + 1 }),
        (reply as any)(({ context }: any) => context.n),
      ],
    },
  },
});

export async function run(): Promise<readonly Row[]> {
  if (needs("postgres")) return [];
  await using server = await PostgresServer.start();
  // This also warms the code up.
  const rows = [await bytesOfId(await server.newSchema())];
  for (const count of COUNTS) {
    const measured = await measure(await server.newSchema(), count);
    rows.push(...measured.map(([name, value, unit]) => (
      { name: `${count.toLocaleString("en")} ids: ${name}`, value, unit }
    )));
  }
  return rows;
}

async function start(store: string): Promise<any> {
  const node = await startNode({
    topologies: {},
    warnings: false,
    durable: { store },
  });
  node.host("account", account);
  return node;
}

/** It has the default time limit, so the benchmark fails if an ask is blocked. */
function deposit(node: any, key: string, id = effectId({})): Promise<number> {
  return node.actor("account", key).ask({ type: "deposit" }, { id });
}

async function timeOf(work: () => Promise<unknown>): Promise<number> {
  const startMs = performance.now();
  await work();
  return performance.now() - startMs;
}

async function bytesOfId(url: string): Promise<Row> {
  await using node = await start(url);
  for (let left = SIZED; left > 0; left -= 100) {
    await Promise.all(Array.from({ length: 100 }, () => deposit(node, "1")));
    // As autovacuum would, so that copies reuse the room of trimmed receipts.
    if (left % 1_000 === 0) await sql(url, "VACUUM durable_receipt");
  }
  const [row] = await sql(
    url,
    "SELECT pg_total_relation_size('durable_receipt')",
  );
  const name = "an id whose reply is a number, with its indexes";
  return { name, value: Number(row![0]) / SIZED, unit: "bytes" };
}

async function measure(
  url: string,
  count: number,
): Promise<[string, number, string][]> {
  await (await start(url)).stop();
  // With these statistics, PostgreSQL expects an actor to have few receipts.
  await sql(
    url,
    `INSERT INTO durable_receipt SELECT 'other/' || n, 'id ' || n, 1, NULL, 'null' FROM generate_series(1, 20000) AS n;
    ANALYZE durable_receipt`,
  );
  if (count > 0) await sql(url, addingCopies("account/busy", count));
  const ids = Array.from({ length: ASKS }, () => effectId({}));
  const rows: [string, number, string][] = [];
  for (const name of ["an ask", "a repeat"]) {
    const times: number[] = [];
    const pages = await receiptPagesOf(url, async () => {
      await using node = await start(url);
      for (const id of ids) {
        times.push(await timeOf(() => deposit(node, "busy", id)));
      }
    });
    rows.push(
      [`${name}, median`, median(times), "ms"],
      [
        `${name}, with its share of trimming`,
        pages / ASKS,
        "pages of receipts",
      ],
    );
  }

  await using node = await start(url);
  await using store = new PostgresStore(url);
  await store.open();
  await deposit(node, "busy");
  let isErased = false, otherMsMax = 0;
  const other = (async () => {
    while (!isErased) {
      otherMsMax = Math.max(
        otherMsMax,
        await timeOf(() => deposit(node, "other")),
      );
      await new Promise((wake) => setTimeout(wake, 20));
    }
  })();
  const deletionMs = await timeOf(() => node.actor("account", "busy").delete());
  const erasureMs = await timeOf(() => store.removeExpired(Date.now()));
  isErased = true;
  await other;
  const left =
    "SELECT key FROM durable_receipt WHERE id = 'account/busy' AND body IS NOT NULL";
  assert.deepEqual(await sql(url, left), []);
  return [
    ...rows,
    ["delete", deletionMs, "ms"],
    ["the cleaner erases the replies", erasureMs / 1_000, "s"],
    ["the slowest ask of another actor meanwhile", otherMsMax, "ms"],
  ];
}
