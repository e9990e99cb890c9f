/** The indexer and the forgetter, when rows change under them. */
import assert from "node:assert/strict";
import type { Append } from "rookery/durable";
import {
  encodeTombstone,
  newBookkeeping,
} from "../../src/durable/format/record.ts";
import { forgetDeleted } from "../../src/durable/host/forgetter.ts";
import { Indexer } from "../../src/durable/host/indexer.ts";

Deno.test("only rows that are still deleted, old and without an outbox are forgotten, and undated ones get a date", async () => {
  const deleted = (
    sinceUs: number | undefined,
    dueAtMs: number | null = null,
  ) => (
    { seq: 1, dueAtMs, state: encodeTombstone(newBookkeeping("1"), 0, sinceUs) }
  );
  const machine = { snapshot: {} }, bookkeeping = newBookkeeping("1");
  const rows: Record<string, object | undefined> = {
    gone: undefined,
    sending: deleted(1, 0),
    back: { dueAtMs: null, state: JSON.stringify({ machine, bookkeeping }) },
    undated: deleted(undefined),
    rewritten: deleted(9_000),
    old: deleted(1),
  };
  const log: string[] = [];
  const store = {
    findDeleted: () => Object.keys(rows).map((id) => ({ id })),
    load: (id: string) => rows[id],
    append: (batch: Append[]) =>
      log.push(`dated ${batch.map(({ id, sinceUs }) => `${id} ${sinceUs}`)}`),
    forget: (all: Append[]) => log.push(`forgot ${all.map(({ id }) => id)}`),
  };
  const wanted = { type: "m", value: "", beforeUs: 5_000 };
  await forgetDeleted(store as never, wanted, 10, () => false);
  assert.deepEqual(log, ["dated undated 10000", "forgot old"]);
});

/** An indexer for the field `a` of one actor. */
function setUp() {
  const world = { isFailing: false, isLosing: false, passes: 0 };
  let text: string | undefined;
  const store = {
    findUnindexed: () => (world.passes++, { ids: ["m/1"] }),
    readLedger: () => ({ text }),
    writeLedger: (_name: string, _version: unknown, given: string) =>
      !world.isLosing && (text = given),
  };
  const receive = () =>
    world.isFailing ? Promise.reject(new Error("down")) : Promise.resolve([]);
  const indexer = new Indexer({
    store: store as never,
    lease: { others: [] },
    host: { isTaking: true, receive },
  });
  indexer.add("m", ["a"]);
  return { world, indexer };
}

for (const trouble of ["isFailing", "isLosing"] as const) {
  const what = trouble === "isFailing"
    ? "an actor was missed"
    : "the store hasn't recorded it";
  Deno.test(`a field doesn't count as filled in while ${what}`, async () => {
    const { world, indexer } = setUp();
    world[trouble] = true;
    assert.ok(await indexer.continue() <= 1_000);
    assert.equal(await indexer.isFilled("m", "a"), false);
    world[trouble] = false;
    await indexer.continue();
    assert.equal(await indexer.isFilled("m", "a"), true);
    await indexer.continue();
    assert.equal(world.passes, trouble === "isFailing" ? 2 : 1);
  });
}
