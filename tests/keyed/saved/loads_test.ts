/**
 * Loads, deletions and enqueued events of saved keys, while other calls of the store are under way.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { CREATIONS } from "../../../src/durable/format/creations.ts";
import { lostAnswer } from "../../support/store_link.ts";
import { enqueue, holdAnswer, holdCall, intercept } from "./faults.ts";
import { add, keysUpTo, room, SavingNodes } from "./nodes.ts";

const remove = (node: any, key = "1") => node.actor("room", key).delete();

/** Starts a host whose key `1` has counted to 1, and is saved. */
async function withSave(all: SavingNodes, options = {}) {
  const node = await all.saving(room, options);
  await all.ask(node, "1", add);
  await all.pass(10);
  return node;
}

Deno.test("a first event waits until its key has a row", async () => {
  await using all = new SavingNodes();
  const node = await all.saving(), release = holdCall(all, "append");
  const asked = node.actor("room", "1").ask(add);
  await all.pass(500);
  assert.equal(node.keyed.actor("room", "1").getSnapshot().context.n, 0);
  release();
  assert.equal(await all.settle(asked), 1);
});

Deno.test("a row that was read before its deletion doesn't bring the key back", async () => {
  await using all = new SavingNodes();
  await all.settle((await withSave(all)).stop());
  const node = await all.saving(), release = holdAnswer(all, "load");
  await assert.rejects(all.ask(node, "1", add, { timeoutMs: 50 }));
  await all.settle(remove(node));
  release();
  await all.pass(10);
  assert.equal(await all.ask(node, "1", add), 1);
});

Deno.test("a call during a deletion waits, and gets a new key", async () => {
  await using all = new SavingNodes();
  const node = await withSave(all), caller = await all.start();
  await all.contextOf(caller, "1");
  const release = holdCall(all, "append"), deleted = remove(node);
  const asked = caller.actor("room", "1").ask(add);
  await all.pass(100);
  release();
  await all.settle(deleted);
  assert.equal(await all.settle(asked), 1);
});

Deno.test("a deletion waits for the save that is under way", async () => {
  await using all = new SavingNodes();
  const node = await withSave(all), release = holdCall(all, "append");
  all.batches.length = 0;
  await all.ask(node, "1", add);
  await all.pass(1_010);
  const deleted = remove(node);
  await all.pass(500);
  assert.equal(all.batches.length, 1);
  release();
  await all.settle(deleted);
  assert.equal(await all.storedOf("1"), undefined);
});

Deno.test("a deletion that the store rejects is made again", async () => {
  await using all = new SavingNodes();
  const node = await withSave(all);
  intercept(all, "append", () => Promise.resolve([false]));
  await all.settle(remove(node));
  assert.equal(await all.storedOf("1"), undefined);
});

Deno.test("a key ends after a deletion whose answer is lost", async () => {
  await using all = new SavingNodes();
  const node = await withSave(all);
  intercept(all, "append", lostAnswer);
  await assert.rejects(all.settle(remove(node)), /Cannot delete room\/1/);
  await all.pass(100);
  assert.equal(await all.ask(node, "1", add), 1);
});

Deno.test("a key that runs beyond a split can't be deleted", async () => {
  await using all = new SavingNodes();
  const [a, b] = [await all.saving(), await all.saving()];
  const key = await all.keyOn(a);
  await all.ask(a, key, add);
  all.sim.network.partition([["10.0.0.1"]]);
  await all.until(() => b.nodes().length === 0);
  await assert.rejects(
    all.settle(b.actor("room", key).delete({ timeoutMs: 500 })),
    { code: "timeout" },
  );
  assert.equal((await all.storedOf(key)).n, 1);
  all.sim.network.heal();
});

Deno.test("a new field isn't written into a row that is being deleted", async () => {
  await using all = new SavingNodes();
  await all.settle((await withSave(all)).stop());
  const node = await all.saving(), release = holdCall(all, "append");
  const deleted = remove(node), index = { n: () => 1 };
  await all.pass(10);
  all.batches.length = 0;
  node.host("room", room, { store: { everyMs: 1 }, index, replace: true });
  await all.pass(2_000);
  assert.deepEqual(all.batches, []);
  release();
  await all.settle(deleted);
});

Deno.test("an enqueued event starts its key as soon as the row is read, without another poll", async () => {
  await using all = new SavingNodes();
  const node = await all.saving();
  let isRead = false;
  intercept(all, "load", (call) => (isRead = true, call()));
  await enqueue(all, "room/1");
  await all.until(() => isRead);
  await all.pass(1);
  assert.equal(node.keyed.actor("room", "1").getSnapshot().context.n, 1);
});

Deno.test("of several hosts, only the owner of a key takes its enqueued events", async () => {
  await using all = new SavingNodes();
  await all.saving(), await all.saving();
  const keys = keysUpTo(8);
  for (const key of keys) await enqueue(all, `room/${key}`);
  await all.pass(1_500);
  for (const key of keys) assert.equal((await all.storedOf(key)).n, 1);
  assert.deepEqual(all.seen("store_warning"), []);
  assert.deepEqual(all.seen("store_failed"), []);
});

Deno.test("an enqueued event counts once if another event throws while the inbox is read", async () => {
  await using all = new SavingNodes();
  const node = await withSave(all), release = holdAnswer(all, "readInboxes");
  await enqueue(all, "room/1");
  await all.pass(1_500);
  await assert.rejects(all.ask(node, "1", { type: "crash" }));
  release();
  await all.pass(3_000);
  assert.equal((await all.storedOf("1")).n, 2);
  assert.deepEqual(all.seen("message_dropped"), []);
});

Deno.test("a write whose answer is lost doesn't remove its events from the inbox a second time", async () => {
  await using all = new SavingNodes();
  await withSave(all);
  all.batches.length = 0;
  intercept(all, "append", lostAnswer);
  await enqueue(all, "room/1");
  await all.pass(3_000);
  const consumed = all.batches.flat()
    .map(({ commit }: any) => commit.consumed?.length ?? 0);
  assert.deepEqual(consumed, [1, 0]);
});

Deno.test("a creation from a transaction is reported, since the type isn't durable", async () => {
  await using all = new SavingNodes();
  // Only stores with this method are asked for creations.
  all.store.addLetterWithin = () => assert.fail("No node calls it here");
  await withSave(all);
  await enqueue(all, `${CREATIONS}room/1`);
  await all.pass(3_000);
  const [{ event, reason }] = all.seen("message_dropped");
  assert.deepEqual([event, reason], ["create", "room isn't durable"]);
  assert.equal((await all.storedOf("1")).n, 1);
});
