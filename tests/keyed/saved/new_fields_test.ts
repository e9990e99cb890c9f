// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { createMachine } from "xstate";
import { add, keysUpTo, room, SavingNodes } from "./nodes.ts";

const index = { n: ({ context }: any) => context.n };

/** Leaves saves without fields, and no host. */
async function withSaves(keys: Iterable<string>, options = {}) {
  const all = new SavingNodes(), node = await all.saving(room, options);
  for (const key of keys) await all.ask(node, key, add);
  await all.settle(node.stop());
  return all;
}

async function found(all: SavingNodes, node: any, n: number) {
  const page = await all.settle<any>(node.list("room", { where: { n } }));
  return page.actors.map(({ key }: any) => key);
}

for (const [what, store] of [["saved", { everyMs: 1 }], ["durable"]]) {
  Deno.test(`a new field is filled in for keys that were ${what}, without starting them`, async () => {
    await using all = await withSaves("1223", { store });
    const node = await all.saving(room, { index });
    assert.deepEqual(await found(all, node, 1), ["1", "3"]);
    assert.deepEqual(await found(all, await all.withStore(), 2), ["2"]);
    assert.equal(node.keyed.count("room"), 0);
    assert.equal(await all.ask(node, "2", add), 3);
    assert.deepEqual(all.seen("store_warning"), []);
  });
}

Deno.test("a list shows a new field at once, also a long one, and one that fails is reported", async () => {
  await using all = await withSaves("1");
  const long = "long ".repeat(60), node = await all.withStore();
  node.host("room", room, {
    store: { everyMs: 1_000 },
    index: { long: () => long, bad: () => ({}) },
  });
  const { actors } = await all.settle<any>(node.list("room", { fields: true }));
  assert.deepEqual(actors[0].fields, { long });
  await all.pass(100);
  assert.match(all.seen("store_warning")[0].message, /room\/1.*index.bad/);
  await all.ask(node, "1", add);
  await all.pass(1_100);
  assert.equal((await all.storedOf("1")).n, 2);
});

Deno.test("a rolling deployment fills a new field in for keys that move, and for those that an old host saves last", async () => {
  await using all = new SavingNodes();
  const old = await all.saving(room, { idleMs: 5_000 }), keys = keysUpTo(20);
  for (const key of keys) await all.ask(old, key, add);
  await all.pass(100);
  const node = await all.saving(room, { index });
  await all.pass(10_000);
  const moved = node.keyed.count("room");
  assert.ok(moved > 0 && moved < 20 && old.keyed.count("room") === 0);
  assert.equal((await found(all, node, 1)).length, 20);
  await all.settle(old.stop());
  await all.pass(2_000);
  assert.equal((await found(all, node, 1)).length, 20);
  assert.deepEqual(all.losses, []);
});

Deno.test("a search waits for a new field while its writes fail", async () => {
  await using all = await withSaves("1");
  const { store } = all, { append } = store;
  const failures = [() => Promise.reject(new Error("full")), () => [false]];
  store.append = (batch: unknown[]) =>
    batch.length > 0 && failures.shift()?.() || append.call(store, batch);
  const node = await all.saving(room, { index });
  assert.deepEqual(await found(all, node, 1), ["1"]);
  assert.deepEqual(all.seen("store_warning"), [
    { message: "Cannot fill in the index: full" },
  ]);
});

Deno.test("a save that doesn't fit gets no new field until it fits", async () => {
  await using all = await withSaves("1");
  const durable = await all.saving(room, { store: undefined });
  const daily = { cron: "0 0 * * *" };
  await all.settle(durable.actor("room", "2").schedule("daily", daily, add));
  await all.settle(durable.stop());
  const rows = () =>
    Promise.all([1, 2].map((n) => all.store.load(`room/${n}`)));
  const before = await rows(), context = { n: 0 };
  const other = createMachine({ context, initial: "new", states: { new: {} } });
  const node = await all.saving(other, { index });
  assert.deepEqual(await found(all, node, 1), []);
  assert.match(all.seen("store_warning")[0].message, /room\/1.*doesn't fit/);
  assert.deepEqual(await rows(), before);
  node.host("room", room, { store: { everyMs: 1 }, index, replace: true });
  await all.pass(1_000);
  assert.deepEqual(await found(all, node, 1), ["1"]);
  // The one with a schedule is listed too, and keeps that for a durable host.
  assert.deepEqual(await found(all, node, 0), ["2"]);
  const { bookkeeping } = JSON.parse((await rows())[1].state);
  assert.match(JSON.stringify(bookkeeping.schedules), /daily/);
});
