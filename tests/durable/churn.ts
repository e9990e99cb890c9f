/**
 * Creates, finishes, deletes and forgets actors on a real clock whose date can be moved on.
 *
 * @module
 */
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { DatabaseSync } from "node:sqlite";
import pg from "pg";
import { type Node, startNode } from "rookery";
import {
  append,
  type DurableStore,
  MemoryStore,
  PostgresStore,
} from "rookery/durable";
import { fromPromise, setup } from "xstate";
import { keyOf } from "../../src/durable/format/receipts.ts";
import { realClock } from "../../src/ports/clock.ts";
import { realWorld } from "../../src/ports/real_world.ts";

export const DAY_MS = 24 * 3_600_000;

/** Actors that are under way at once. */
const WIDTH = 200;

const job = setup({ actors: { run: fromPromise(() => Promise.resolve()) } })
  .createMachine({
    initial: "waiting",
    states: {
      waiting: {
        on: { go: { target: "running", actions: append("notes", () => "go") } },
      },
      running: { invoke: { src: "run", onDone: "done" } },
      done: { type: "final" },
    },
  });

interface Logged {
  log(name: string): { read(page: object): Promise<readonly { n: number }[]> };
}

/** Starts a node that hosts `job`, so many days from now. PostgreSQL reports that date too, or nothing would be deleted by it. */
export async function startAt(
  store: string | DurableStore,
  days: number,
): Promise<Node> {
  const wallMs = (atMs?: number) => realClock.wallMs(atMs) + days * DAY_MS;
  const postgres = String(store).startsWith("postgres:")
    ? Object.assign(new PostgresStore(String(store)), {
      readDate: () => Promise.resolve(wallMs()),
    })
    : undefined;
  const node = await startNode(
    { topologies: {}, durable: { store: postgres ?? store } },
    { ...realWorld(), clock: { ...realClock, wallMs } },
  );
  node.host("job", job, {
    index: { owner: () => "Zoë" },
    deleteDoneAfterMs: DAY_MS / 2,
    forgetDeletedAfterMs: DAY_MS,
  });
  return Object.assign(node, {
    async [Symbol.asyncDispose]() {
      await node.stop();
      await postgres?.[Symbol.asyncDispose]();
    },
  });
}

/** Half of the actors are deleted by a call, and half by `deleteDoneAfterMs`. `rows` counts the actors that the store has. */
export async function churn(
  store: string | DurableStore,
  count: number,
  rows: () => Promise<number>,
  timeoutMs = 60_000,
): Promise<void> {
  {
    await using node = await startAt(store, 0);
    let next = 0;
    await Promise.all(Array.from({ length: WIDTH }, async () => {
      for (let n = next++; n < count; n = next++) {
        const actor = node.actor("job", `${n}`);
        await actor.ask({ type: "go" }, { id: "once", timeoutMs });
        await actor.result({ timeoutMs });
        if (n % 2 === 0) await actor.delete({ timeoutMs });
      }
    }));
    assert.equal(await rows(), count);
  }
  for (const [days, left] of [[1.5, count >> 1], [3, 0]] as const) {
    await using node = await startAt(store, days);
    const untilMs = performance.now() + timeoutMs;
    while (await rows() > left || await node.count("job") > 0) {
      assert.ok(performance.now() < untilMs, `${await rows()} rows are left`);
      await sleep(50 + count / 100);
    }
    assert.equal(await rows(), left);
  }
}

/** The number of rows in each table, except the list of changes, which a store keeps for a minute of its own clock. */
export async function rowCounts(
  source: string,
): Promise<Record<string, number>> {
  await using stack = new AsyncDisposableStack();
  let all: (text: string) => Promise<Record<string, unknown>[]>;
  let tables = "SELECT name FROM sqlite_master WHERE type = 'table'";
  if (source.startsWith("postgres:")) {
    const client = stack.adopt(new pg.Client(source), (open) => open.end());
    await client.connect();
    all = async (text) => (await client.query(text)).rows;
    tables =
      "SELECT tablename AS name FROM pg_tables WHERE schemaname = current_schema()";
  } else {
    const file = stack.adopt(new DatabaseSync(source), (open) => open.close());
    all = (text) => Promise.resolve(file.prepare(text).all());
  }
  const counts: Record<string, number> = {};
  for (const { name } of await all(tables)) {
    // These have only the latest writes.
    if (name === "durable_change" || name === "durable_mark") continue;
    const [row] = await all(`SELECT count(*) AS n FROM ${name}`);
    counts[String(name)] = Number(row!.n);
  }
  return counts;
}

/** Runs `churn` on a new database, and checks that every table has the rows that it had before. */
export async function churnDatabase(
  source: string,
  count: number,
  timeoutMs?: number,
): Promise<void> {
  const actors = async () => (await rowCounts(source)).durable_actor!;
  // The first node with a type leaves a ledger that says which fields are filled in.
  {
    await using node = await startAt(source, 0);
    await node.count("job", { where: { owner: "" } });
  }
  const before = await rowCounts(source);
  await churn(source, count, actors, timeoutMs);
  assert.deepEqual(await rowCounts(source), before);
  await using node = await startAt(source, 3);
  const again = node.actor("job", "0");
  await again.ask({ type: "go" });
  const [entry] = await (again as unknown as Logged).log("notes").read({});
  assert.equal(entry!.n, 2);
}

/** The same in memory, where only the rows of actors and their receipts can be seen. */
export async function churnMemory(
  count: number,
  timeoutMs?: number,
): Promise<void> {
  const store = new MemoryStore();
  const ids = Array.from({ length: count }, (_, n) => `job/${n}`);
  const rows = async () => (await store.readHeads(ids)).filter(Boolean).length;
  await churn(store, count, rows, timeoutMs);
  const key = keyOf({ id: "once" });
  const left = [
    ...await store.readReceipts(ids.map((id) => [id, key])),
    ...await Promise.all(ids.map((id) => store.load(id))),
  ];
  assert.deepEqual(left.filter(Boolean), []);
}
