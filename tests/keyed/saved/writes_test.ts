/**
 * When and what a saved key writes, also if the store is slow or its answer is lost.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { assign, createMachine, fromCallback } from "xstate";
import { delayBy, failure, lostAnswer } from "../../support/store_link.ts";
import { leasesTakenFrom } from "../../support/store_link.ts";
import { holdAnswer, holdCall, intercept } from "./faults.ts";
import { add, keysUpTo, room, saved, SavingNodes } from "./nodes.ts";

const rarely = { store: { everyMs: 900_000 } };
const unfit = createMachine({ id: "room", initial: "x", states: { x: {} } });
const keep = (value?: unknown) => ({ type: "keep", value });

/** Starts a host whose key `1` has counted to 1, and is saved. */
async function withSave(all: SavingNodes, options = {}, settings?: object) {
  const node = await all.saving(room, options, settings);
  await all.ask(node, "1", add);
  await all.pass(10);
  return node;
}

const addToAll = (all: SavingNodes, node: any, keys: string[]) =>
  all.settle(Promise.all(keys.map((key) => node.actor("room", key).ask(add))));

Deno.test("an event without an effect doesn't keep later changes from being saved", async () => {
  await using all = new SavingNodes();
  const node = await withSave(all);
  for (const event of [keep(), add]) {
    await all.ask(node, "1", event);
    await all.pass(1_100);
  }
  assert.equal((await all.storedOf("1")).n, 2);
});

Deno.test("a state that contains its request is saved right after the answer", async () => {
  await using all = new SavingNodes();
  const node = await all.saving(createMachine({
    on: { add: { actions: assign({ last: ({ event }) => event }) } },
  }));
  await all.contextOf(node, "1");
  assert.equal((await all.ask(node, "1", add)).status, "active");
  await all.pass(10);
  assert.equal((await all.storedOf("1")).last.type, "add");
});

Deno.test("a state that isn't data doesn't count as a failure of the store", async () => {
  await using all = new SavingNodes();
  const node = await all.saving(createMachine({
    on: { add: { actions: assign({ kept: () => () => {} }) } },
  }));
  node.actor("room", "1").send(add);
  await all.pass(2_000);
  assert.equal(all.seen("state_warning").length, 1);
  assert.deepEqual(all.metric(node, "saves_total"), [0, 0]);
});

Deno.test("a key has one write under way, and the next one has all changes since", async () => {
  await using all = new SavingNodes();
  const node = await withSave(all), release = holdCall(all, "append");
  for (let left = 3; left > 0; left--) {
    await all.ask(node, "1", add);
    await all.pass(1_100);
  }
  release();
  await all.pass(1_000);
  assert.deepEqual(all.batches.flat().map(({ seq }) => seq), [0, 1, 2, 3]);
  assert.equal((await all.storedOf("1")).n, 4);
});

Deno.test("beyond 256 writes, a state is encoded only when it is its turn", async () => {
  await using all = new SavingNodes();
  const node = await all.saving(room, rarely), keys = keysUpTo(260);
  await all.settle(
    Promise.all(keys.map((key) => node.actor("room", key).ask(keep()))),
  );
  await all.pass(1_000);
  const release = holdCall(all, "append");
  await addToAll(all, node, keys);
  await all.pass(300);
  await addToAll(all, node, keys);
  release();
  await all.pass(10);
  const saves = await Promise.all(keys.map((key) => all.storedOf(key)));
  assert.equal(saves.filter(({ n }) => n === 2).length, 4);
});

Deno.test("a stop lasts for as long as its last saves make progress", async () => {
  await using all = new SavingNodes();
  const node = await all.saving(room, rarely), keys = keysUpTo(260);
  for (const _ of "12") await addToAll(all, node, keys), await all.pass(10);
  intercept(all, "append", delayBy(all.sim.clock, 4_000), Infinity);
  assert.ok(await all.timeOf(node.stop()) >= 8_000);
  assert.deepEqual(all.losses, []);
});

Deno.test("hosts that stop together wait for a slow store, beside a type that isn't saved", async () => {
  await using all = new SavingNodes();
  const nodes = [await withSave(all, rarely), await all.saving(room, rarely)];
  for (const node of nodes) node.host("hall", room, { store: false });
  await all.ask(nodes[0], "1", add);
  intercept(all, "append", delayBy(all.sim.clock, 300), Infinity);
  await all.settle(Promise.all(nodes.map((node) => node.stop())));
  assert.equal((await all.storedOf("1")).n, 2);
  assert.deepEqual([all.losses, all.seen("actor_crashed")], [[], []]);
});

Deno.test("a node that has stopped leaves no timer for its loads and saves", async () => {
  await using all = new SavingNodes();
  const node = await all.saving(room, rarely, { drain_ms: 0 });
  for (const _ of "12") await addToAll(all, node, ["1", "2"]);
  await all.settle(node.stop());
  assert.equal(all.sim.clock.timersWaiting, 0);
});

Deno.test("a write that fails after its node has stopped isn't repeated", async () => {
  await using all = new SavingNodes();
  const node = await withSave(all, {}, { drain_ms: 5_000 });
  const write = Promise.withResolvers();
  intercept(all, "append", () => write.promise);
  await all.ask(node, "1", add);
  await all.settle(node.stop());
  await all.pass(10_000);
  const timers = all.sim.clock.timersWaiting;
  write.reject(new Error("no answer"));
  await all.pass(1);
  assert.equal(all.sim.clock.timersWaiting, timers);
});

Deno.test("a key that is called during its last save as idle claims its row again, without loading it", async () => {
  await using all = new SavingNodes();
  const node = await withSave(all, { idleMs: 400 });
  const release = holdCall(all, "append");
  await all.pass(600);
  assert.equal(node.keyed.actor("room", "1"), undefined);
  intercept(all, "load", failure, Infinity);
  const asked = node.actor("room", "1").ask(add);
  await all.pass(200);
  assert.equal(node.keyed.actor("room", "1").getSnapshot().context.n, 1);
  release();
  assert.equal(await all.settle(asked), 2);
});

Deno.test("an event that throws while its row is checked loses nothing", async () => {
  await using all = new SavingNodes();
  const node = await withSave(all);
  intercept(all, "append", () => Promise.resolve([false]));
  const release = holdAnswer(all, "readHeads");
  await all.ask(node, "1", add);
  await all.pass(1_100);
  await assert.rejects(all.ask(node, "1", { type: "crash" }));
  release();
  await all.pass(100);
  assert.deepEqual(all.seen("state_warning"), []);
  assert.deepEqual([(await all.storedOf("1")).n, all.losses], [2, []]);
});

Deno.test("after a write whose answer is lost, a field that returns to its old value is found again", async () => {
  await using all = new SavingNodes();
  const index = { kept: ({ context }: any) => context.kept };
  const node = await all.saving(room, { index });
  await all.ask(node, "1", keep("old"));
  await all.pass(10);
  intercept(all, "append", lostAnswer);
  await all.ask(node, "1", keep("new"));
  await all.pass(1_010);
  await all.ask(node, "1", keep("old"));
  await all.pass(3_000);
  const where = { kept: "old" };
  assert.equal(await all.settle(node.count("room", { where })), 1);
});

Deno.test("a key that starts brings the fields of its row up to date, without an event", async () => {
  await using all = new SavingNodes();
  const indexOf = (factor: number) => ({
    index: { n: ({ context }: any) => factor * context.n },
  });
  await all.settle((await withSave(all, indexOf(1))).stop());
  const node = await all.saving(room, indexOf(10));
  const count = (n: number) => all.settle(node.count("room", { where: { n } }));
  await all.contextOf(node, "1");
  await all.pass(100);
  assert.equal(await count(10), 1);
  node.host("room", room, { ...saved, ...indexOf(100), replace: true });
  await all.pass(100);
  assert.equal(await count(100), 1);
});

Deno.test("a key waits with its save while a row from before its start has a holder", async () => {
  await using all = new SavingNodes();
  await all.settle((await withSave(all)).stop());
  const node = await all.saving();
  await all.ask(node, "1", add);
  await all.pass(1_100);
  const leases = leasesTakenFrom(all.store);
  const restored = { seq: 1, stamp: "old/1", holder: "old", isLost: false };
  intercept(all, "append", failure);
  const mend = intercept(
    all,
    "readHeads",
    () => Promise.resolve([restored]),
    99,
  );
  await all.ask(node, "1", add);
  await all.pass(1_100);
  all.batches.length = 0;
  await all.pass(2_000);
  assert.deepEqual(all.batches, []);
  // The saves of other keys may be gone too.
  assert.ok(leases.size > 0);
  mend();
  await all.pass(3_000);
  assert.deepEqual([(await all.storedOf("1")).n, all.losses], [3, []]);
});

Deno.test("a key that doesn't fit its new machine is saved with its last changes", async () => {
  await using all = new SavingNodes();
  const index = { n: ({ context }: any) => context.n };
  const node = await withSave(all, { ...rarely, index });
  await all.ask(node, "1", add);
  node.host("room", unfit, { ...rarely, index, replace: true });
  await all.pass(100);
  assert.equal(node.keyed.count("room"), 0);
  assert.deepEqual([(await all.storedOf("1")).n, all.losses], [2, []]);
});

Deno.test("a key whose new machine throws as it continues keeps its save", async () => {
  await using all = new SavingNodes();
  const node = await withSave(all);
  const broken = createMachine({
    ...room.config as any,
    invoke: { src: fromCallback(() => assert.fail("as ordered")) },
  });
  node.host("room", broken, { ...saved, replace: true });
  await all.pass(100);
  await assert.rejects(all.ask(node, "1", add), /as ordered/);
  assert.deepEqual([(await all.storedOf("1")).n, all.losses], [1, []]);
});

Deno.test("a key that no host can run is saved when its node stops", async () => {
  await using all = new SavingNodes();
  const node = await withSave(all, rarely);
  await all.saving(unfit);
  await all.ask(node, "1", add);
  await all.settle(node.stop());
  assert.deepEqual([(await all.storedOf("1")).n, all.losses], [2, []]);
});

Deno.test("a key that continues after an offer saves under a new run, since the other host may save it too", async () => {
  await using all = new SavingNodes();
  const node = await all.saving(), keys = keysUpTo(8);
  async function runsAfterChange(): Promise<string[]> {
    await addToAll(all, node, keys);
    await all.pass(1_100);
    const heads = await all.store.readHeads(keys.map((key) => `room/${key}`));
    return heads.map(({ stamp }: any) => stamp.match(/(\S+)\/\d+$/)[1]);
  }
  const before = await runsAfterChange();
  await all.saving(unfit);
  await all.pass(100);
  assert.notDeepEqual(await runsAfterChange(), before);
});

Deno.test("a key isn't reported as superseded if its next host saves it before the old one has the answer", async () => {
  await using all = new SavingNodes();
  const old = await withSave(all), next = await all.withStore();
  await all.until(() => next.nodes().length === 1);
  const { store } = all, { append } = store;
  store.append = (batch: any[]) =>
    batch[0]?.writer === old.name
      ? Promise.resolve(batch.map(() => false))
      : append.call(store, batch);
  await all.ask(old, "1", add);
  const slow = { delayMsMin: 600, delayMsMax: 600 };
  all.sim.network.setLink("10.0.0.2", "10.0.0.1", slow);
  next.host("room", room, saved);
  await all.settle(old.stop());
  assert.deepEqual([(await all.storedOf("1")).n, all.losses], [2, []]);
});

Deno.test("a key that is only loaded or moved doesn't write its state again", async () => {
  await using all = new SavingNodes();
  await all.settle((await withSave(all)).stop());
  const old = await all.saving();
  await all.contextOf(old, "1");
  await all.pass(100);
  const next = await all.saving();
  await all.settle(old.stop());
  await all.pass(2_000);
  assert.equal(next.keyed.count("room"), 1);
  assert.deepEqual([old, next].map((node) => all.metric(node, "saves_total")), [
    [0, 0],
    [0, 0],
  ]);
});

Deno.test("the change of another key doesn't postpone a save", async () => {
  await using all = new SavingNodes();
  const node = await withSave(all);
  await all.ask(node, "2", add);
  await all.pass(2_000);
  for (const key of "12") await all.ask(node, key, add), await all.pass(550);
  assert.equal((await all.storedOf("1")).n, 2);
});

Deno.test("a shorter everyMs leaves no timer of the longer one", async () => {
  await using all = new SavingNodes();
  const node = await withSave(all, rarely, { drain_ms: 0 });
  await all.ask(node, "1", add);
  node.host("room", room, { ...saved, replace: true });
  await all.pass(100);
  await all.ask(node, "1", add);
  await all.settle(node.stop());
  assert.equal(all.sim.clock.timersWaiting, 0);
});
