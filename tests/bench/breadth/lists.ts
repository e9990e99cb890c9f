/**
 * A change to each of 200 durable actors on PostgreSQL, until a live list of the latest 50 shows the last one. The floor is
 * plain XState with one upsert for each change, and one query for the list.
 *
 * @module
 */
import assert from "node:assert/strict";
import process from "node:process";
import pg from "pg";
import { type Node, startNode } from "rookery";
import { fromList, type LiveList } from "rookery/durable";
import { createActor } from "xstate";
import { PostgresServer } from "../../support/postgres.ts";
import { counter, paired, type Side } from "./paired.ts";

const callers = 8, actors = 200, limit = 50;
const put = { type: "put" }, last = `${actors - 1}`;

/** Changes the last actor after all others. Returns the answer to that. */
async function changeAll(
  change: (key: string) => Promise<unknown>,
): Promise<unknown> {
  let next = 0;
  await Promise.all(Array.from({ length: callers }, async () => {
    while (next < actors - 1) await change(`${next++}`);
  }));
  return await change(last);
}

async function plainList(pool: pg.Pool): Promise<Side> {
  await pool.query(`
    CREATE TABLE plain (id text PRIMARY KEY, n int, state text, changed timestamptz);
    CREATE INDEX ON plain (changed)`);
  const text =
    `INSERT INTO plain VALUES ($1, $2, $3, clock_timestamp()) ON CONFLICT (id)
    DO UPDATE SET n = excluded.n, state = excluded.state, changed = excluded.changed`;
  const machine = counter("plain");
  const all = Array.from(
    { length: actors },
    () => createActor(machine).start(),
  );
  return async () => {
    await changeAll((key) => {
      const actor = all[Number(key)]!;
      actor.send(put);
      const state = JSON.stringify(actor.getPersistedSnapshot());
      const values = [key, actor.getSnapshot().context.n, state];
      return pool.query({ name: "save", text, values });
    });
    const { rows } = await pool.query(
      `SELECT id, n FROM plain ORDER BY changed DESC LIMIT ${limit}`,
    );
    assert.equal(rows[0].id, last);
  };
}

function hosted(node: Node, type: string): Side {
  node.host(type, counter("hosted"), {
    index: { n: ({ context }) => context.n },
  });
  return () => changeAll((key) => node.actor(type, key).ask(put));
}

function watched(node: Node, type: string): Side {
  const change = hosted(node, type);
  const list = fromList(type, () => ({ order: "changed", limit }));
  node.host("latest", list, { store: false, idleMs: 10_000 });
  let shown: unknown, onShown = () => {};
  node.actor("latest", "all").subscribe(({ context }) => {
    const row = (context as LiveList).actors.find(({ key }) => key === last);
    shown = row?.fields?.n;
    onShown();
  });
  return async () => {
    const n = await change();
    while (shown !== n) {
      await new Promise<void>((done, fail) => {
        const timer = setTimeout(fail, 30_000, new Error("The list is behind"));
        onShown = () => (clearTimeout(timer), done());
      });
    }
  };
}

{
  await using stack = new AsyncDisposableStack();
  const store = await stack.use(await PostgresServer.start()).newSchema();
  const pool = new pg.Pool({ connectionString: store });
  stack.defer(() => pool.end());
  await using node = await startNode({
    topologies: {},
    durable: { store, lease_ms: 60_000 },
  });
  await paired(`${actors} changes`, 2, {
    "plain SQL": await plainList(pool),
    "without a list": hosted(node, "unwatched"),
    "with a live list": watched(node, "watched"),
  });
}
process.exit();
