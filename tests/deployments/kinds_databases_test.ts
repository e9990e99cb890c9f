/**
 * One key has one state while a deployment changes the kind of its type, on SQLite and PostgreSQL.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { patient, StoreCluster } from "../durable/store_cluster.ts";
import { add, room } from "../keyed/rooms.ts";
import { eventually } from "../support/eventually.ts";
import { needs } from "../support/needs.ts";
import { PostgresServer } from "../support/postgres.ts";

const durable = {}, saved = { store: { everyMs: 1_000 } };
const memory = { store: false };

/** By type: its options on the old host and on the new one, and the answer to the first call after the change. */
const changes = {
  saved_durable: [saved, durable, 2],
  durable_saved: [durable, saved, 2],
  memory_durable: [memory, durable, 1],
  memory_saved: [memory, saved, 3],
} as const;

async function play(store: string): Promise<void> {
  await using cluster = new StoreCluster();
  const next: any = await cluster.start({ store });
  const old: any = await cluster.start({ store });
  const ask = (node: any, type: string) =>
    node.actor(type, "1").ask(add, patient);
  const all = Object.entries(changes);
  for (const [type, [from]] of all) old.host(type, room, from);
  for (const [type] of all) assert.equal(await ask(next, type), 1);
  for (const [type, [, to]] of all) next.host(type, room, to);
  for (const [type] of all.slice(0, -1)) {
    for (const node of [old, next]) {
      const mixed = /hosts it as durable/;
      await eventually(() =>
        assert.rejects(node.actor(type, "1").snapshot(patient), mixed)
      );
      await assert.rejects(ask(node, type), mixed);
    }
  }
  assert.equal(await ask(next, "memory_saved"), 2);
  await old.stop();
  for (const [type, [, , answer]] of all) {
    await eventually(() => next.actor(type, "1").snapshot(patient));
    assert.equal(await ask(next, type), answer, type);
  }
}

Deno.test("a key has one state while its kind changes on SQLite", async () => {
  await using stack = new AsyncDisposableStack();
  const folder = await Deno.makeTempDir();
  stack.defer(() => Deno.remove(folder, { recursive: true }));
  await play(`${folder}/store.db`);
});

Deno.test(
  "a key has one state while its kind changes on PostgreSQL",
  { ignore: needs("postgres") },
  async () => {
    await using server = await PostgresServer.start();
    await play(await server.newSchema());
  },
);
