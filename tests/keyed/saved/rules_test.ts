// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { assign, createMachine } from "xstate";
import { add, keysUpTo, room, SavingNodes } from "./nodes.ts";

Deno.test("a first change is saved at once, later ones within everyMs and in batches, and reads never", async () => {
  await using all = new SavingNodes();
  const node = await all.saving(), keys = keysUpTo(30);
  const addAll = () =>
    all.settle(
      Promise.all(keys.map((key) => node.actor("room", key).ask(add))),
    );
  await all.contextOf(node, "only read");
  await addAll();
  await all.pass(1);
  assert.deepEqual(await all.storedOf("7"), { n: 1, kept: { $: "undefined" } });
  all.batches.length = 0;
  for (let left = 9; left > 0; left--) await addAll(), await all.pass(100);
  assert.equal((await all.storedOf("7")).n, 1);
  await all.pass(101);
  assert.equal((await all.storedOf("7")).n, 10);
  await all.contextOf(node, "7");
  await all.ask(node, "7", { type: "keep" });
  await all.pass(10_000);
  assert.deepEqual(all.batches.map(({ length }) => length), [30]);
  assert.equal(await all.store.load("room/only read"), undefined);
  assert.deepEqual(all.metric(node, "saves_total"), [60, 0]);
});

Deno.test("a key is saved before it stops as idle, and continues from there", async () => {
  await using all = new SavingNodes();
  const node = await all.saving(room, { store: { everyMs: 9e4 }, idleMs: 500 });
  await all.ask(node, "1", add);
  await all.ask(node, "1", add, { id: "second" });
  await all.pass(1_000);
  assert.equal(node.keyed.count("room"), 0);
  assert.equal((await all.store.readHeads(["room/1"]))[0].holder, null);
  assert.equal(await all.ask(node, "1", add, { id: "second" }), 2);
  assert.equal(await all.ask(node, "1", add), 3);
  assert.deepEqual(all.losses, []);
});

Deno.test("an event that throws is reported, and its key keeps its unsaved changes", async () => {
  await using all = new SavingNodes();
  const node = await all.saving();
  await all.ask(node, "1", add);
  await all.pass(10);
  await all.ask(node, "1", add);
  await assert.rejects(all.ask(node, "1", { type: "crash" }), { code: "exit" });
  assert.equal((await all.contextOf(node, "1")).n, 2);
  assert.equal(all.seen("actor_crashed").length, 1);
  assert.deepEqual(all.losses, []);
});

Deno.test("a timer that came due while no host ran fires at the next load", async () => {
  await using all = new SavingNodes();
  const machine = createMachine({
    initial: "off",
    states: {
      off: { on: { set: "set" } },
      set: { after: { 5_000: "rung" } },
      rung: {},
    },
  });
  const first = await all.saving(machine);
  await all.ask(first, "1", { type: "set" });
  await all.settle(first.stop());
  await all.pass(6_000);
  const handle = (await all.saving(machine)).actor("room", "1");
  await all.settle(handle.snapshot());
  await all.pass(1);
  assert.equal((await all.settle<any>(handle.snapshot())).value, "rung");
});

Deno.test("a key that is only read claims its row at its start, so the other side of a split can't start it", async () => {
  await using all = new SavingNodes();
  const options = { idleMs: 30_000 };
  const [a, b] = [await all.saving(room, options), await all.saving()];
  const key = await all.keyOn(a);
  await all.ask(a, key, add);
  await all.pass(40_000);
  assert.equal(a.keyed.count("room"), 0);
  await all.contextOf(a, key);
  await all.pass(1);
  assert.ok((await all.store.readHeads([`room/${key}`]))[0].holder);
  all.sim.network.partition([["10.0.0.1"]]);
  await all.pass(9_000);
  await assert.rejects(all.ask(b, key, add), { code: "timeout" });
  assert.equal(await all.ask(a, key, add), 2);
  all.sim.network.heal();
});

Deno.test("when a split heals without the store, the copy with the later save stays, not the older one", async () => {
  await using all = new SavingNodes();
  const [a, b] = [await all.saving(), await all.saving()];
  const key = await all.keyOn(a);
  await all.ask(a, key, add);
  await all.pass(10);
  all.isolate(a);
  await all.ask(a, key, { type: "keep", value: "unsaved" });
  await all.pass(12_000);
  await all.ask(b, key, { type: "keep", value: "saved" });
  await all.pass(1_100);
  all.sim.network.heal();
  await all.until(() => all.losses.includes(`room/${key} superseded`));
  assert.deepEqual(await all.contextOf(a, key), { n: 1, kept: "saved" });
  all.cut.clear();
});

Deno.test("a copy without changes ends once its node has a lease again, if another copy has saved meanwhile", async () => {
  await using all = new SavingNodes();
  const [a, b] = [await all.saving(), await all.saving()];
  const key = await all.keyOn(a);
  await all.ask(a, key, add);
  await all.pass(10);
  all.isolate(a);
  await all.pass(12_000);
  assert.equal(await all.ask(b, key, add), 2);
  await all.settle(b.stop());
  all.cut.clear();
  await all.pass(3_000);
  assert.equal((await all.contextOf(a, key)).n, 2);
  assert.ok(!all.losses.includes(`room/${key} superseded`));
});

Deno.test("without the store, keys run and stay, new ones wait, and the metrics show what is unsaved", async () => {
  await using all = new SavingNodes();
  const node = await all.saving(room, { idleMs: 3_000 });
  await all.ask(node, "1", add);
  await all.pass(10);
  all.cut.add(node);
  await all.ask(node, "1", add);
  await assert.rejects(all.ask(node, "2", add), { code: "timeout" });
  assert.equal(await all.ask(node, "1", add), 3);
  const [unsaved] = all.metric(node, "unsaved_seconds");
  assert.ok(unsaved! >= 10 && unsaved! < 11, `${unsaved}`);
  assert.ok(all.metric(node, "saves_total")[1]! > 0);
  assert.deepEqual(all.metric(node, "save_interval_seconds"), [1]);
  all.cut.clear();
  await all.pass(1_500);
  assert.equal((await all.storedOf("1")).n, 3);
  assert.deepEqual(all.metric(node, "unsaved_seconds"), [0]);
  assert.deepEqual(all.losses, []);
});

Deno.test("a node that stops without its store reports only keys with changes", async () => {
  for (const [events, losses] of [[[], []], [[add], ["room/* stopped"]]]) {
    await using all = new SavingNodes();
    const node = await all.saving(room, {}, { drain_ms: 5_000 });
    await all.ask(node, "1", add);
    await all.pass(10);
    all.cut.add(node);
    for (const event of events!) await all.ask(node, "1", event as object);
    assert.ok(await all.timeOf(node.stop()) < 7_000);
    assert.deepEqual(all.losses, losses);
  }
});

Deno.test("a change during a write isn't taken for saved when the node stops", async () => {
  await using all = new SavingNodes();
  const node = await all.saving(), { store } = all, { append } = store;
  await all.ask(node, "1", { type: "keep" });
  const held = Promise.withResolvers<void>();
  store.append = (batch: unknown) =>
    held.promise.then(() => append.call(store, batch));
  await all.ask(node, "1", add);
  await all.pass(300);
  await all.ask(node, "1", add);
  const stopped = node.stop();
  await all.pass(100);
  held.resolve();
  await all.settle(stopped);
  assert.equal((await all.storedOf("1")).n, 2);
});

Deno.test("a save that doesn't fit is kept until fitting code or delete comes", async () => {
  await using all = new SavingNodes();
  const first = await all.saving();
  for (const key of "12") await all.ask(first, key, add);
  await all.settle(first.stop());
  const other = createMachine({
    id: "room",
    initial: "new",
    states: { new: {} },
  });
  const node = await all.saving(other);
  for (const key of "12") await assert.rejects(all.ask(node, key, add), /open/);
  assert.equal(all.seen("state_warning").length, 1);
  await all.settle(node.actor("room", "2").delete());
  node.host("room", room, { store: { everyMs: 1_000 }, replace: true });
  assert.equal(await all.ask(node, "1", add), 2);
  assert.equal(await all.ask(node, "2", add), 1);
});

Deno.test("a state that isn't data gets one warning, and is saved again once it is data", async () => {
  await using all = new SavingNodes();
  const node = await all.saving(createMachine({
    context: { kept: 0 as unknown },
    on: {
      keep: {
        actions: assign({ kept: ({ event }) => event.value ?? (() => {}) }),
      },
    },
  }));
  for (const key of "12") await all.ask(node, key, { type: "keep" });
  await all.pass(3_000);
  const [warning, ...more] = all.seen("state_warning");
  assert.match(warning.message, /can't be saved.*kept/s);
  assert.deepEqual([more, await all.storedOf("1")], [[], { kept: 0 }]);
  for (const key of "12") await all.ask(node, key, { type: "keep", value: 5 });
  await all.pass(1_100);
  assert.deepEqual(await all.storedOf("1"), { kept: 5 });
});

Deno.test("a state of half the limit is saved, with a warning", async () => {
  await using all = new SavingNodes();
  const node = await all.saving(createMachine({
    context: { text: "" },
    on: {
      fill: { actions: assign({ text: ({ event }) => "x".repeat(event.n) }) },
    },
  }));
  await all.ask(node, "1", { type: "fill", n: 2e6 });
  await all.pass(10);
  assert.deepEqual(all.seen("state_warning"), []);
  node.actor("room", "1").send({ type: "fill", n: 17e6 });
  await all.pass(1_100);
  assert.match(all.seen("state_warning")[0].message, /beyond 33554432/);
  assert.equal((await all.storedOf("1")).text.length, 17e6);
});

for (const when of ["while its key ran", "at a stop"]) {
  Deno.test(`a reply that was saved ${when} is one whose caller has given up once it is loaded`, async () => {
    await using all = new SavingNodes();
    const machine = createMachine({
      context: { waiting: undefined as any },
      on: {
        wait: { actions: assign({ waiting: ({ event }) => event.reply }) },
        change: { actions: assign({ waiting: null }) },
        answer: {
          actions: ({ context: { waiting }, event }) => {
            waiting("late");
            event.reply(waiting.signal.aborted);
          },
        },
      },
    });
    const first = await all.saving(machine, { store: { everyMs: 60_000 } });
    const options = { timeoutMs: 100 };
    // Only the first change is saved at once.
    if (when === "at a stop") await all.ask(first, "1", { type: "change" });
    await all.pass(100);
    await assert.rejects(all.ask(first, "1", { type: "wait" }, options));
    await all.settle(first.stop());
    const durable = await all.saving(machine, { store: undefined });
    assert.deepEqual(await all.contextOf(durable, "1"), { waiting: undefined });
    await all.settle(durable.stop());
    const second = await all.saving(machine);
    assert.equal(await all.ask(second, "1", { type: "answer" }), true);
  });
}

Deno.test("the rows of a dead node don't stay due, and a node that was only cut off still saves over them", async () => {
  await using all = new SavingNodes();
  const [a, b] = [await all.saving(), await all.saving()];
  const key = await all.keyOn(a), keys = keysUpTo(150);
  await all.settle(
    Promise.all(keys.map((key) => a.actor("room", key).ask(add))),
  );
  await all.pass(10);
  const due = () =>
    all.store.findFree({ types: ["room"], untilMs: Infinity, limit: 1_000 });
  const running = b.keyed.count("room");
  all.isolate(a);
  await all.ask(a, key, add);
  await all.until(() => all.seen("lease_revoked").length > 0);
  assert.ok((await due()).length > 40);
  await all.pass(5_000);
  assert.deepEqual(await due(), []);
  assert.equal(b.keyed.count("room"), running);
  assert.equal((await all.storedOf(key)).n, 1);
  all.cut.clear();
  await all.pass(3_000);
  assert.equal((await all.storedOf(key)).n, 2);
  assert.deepEqual(all.losses.filter((each) => !each.endsWith("lost")), []);
});

Deno.test("a dead node's row that can't be read doesn't keep the others due", async () => {
  await using all = new SavingNodes();
  const first = await all.saving(), { store } = all, { load } = store;
  for (const key of keysUpTo(40)) await all.ask(first, key, add);
  await all.pass(10);
  all.isolate(first);
  store.load = (id: string) =>
    id === "room/0"
      ? Promise.reject(new Error("wrong key"))
      : load.call(store, id);
  await all.saving();
  await all.pass(15_000);
  const due = await store.findFree({
    types: ["room"],
    untilMs: Infinity,
    limit: 99,
  });
  assert.deepEqual(due.map(({ id }: any) => id), ["room/0"]);
  assert.deepEqual(all.seen("store_warning"), [{
    message: "Cannot read room/0: wrong key",
  }]);
  all.cut.clear();
});

Deno.test("a row that can't be read is reported, and its key doesn't start", async () => {
  await using all = new SavingNodes();
  const node = await all.saving();
  all.store.load = () => Promise.reject(new Error("wrong key"));
  await assert.rejects(all.ask(node, "1", add), { code: "timeout" });
  assert.deepEqual(all.seen("store_warning"), [
    { message: "Cannot read room/1: wrong key" },
  ]);
});

Deno.test("a saved singleton starts from its save without a caller", async () => {
  await using all = new SavingNodes();
  const first = await all.saving(room, { singleton: "main" });
  await all.ask(first, "main", add);
  await all.settle(first.stop());
  const second = await all.saving(room, { singleton: "main" });
  await all.pass(100);
  assert.equal(second.keyed.actor("room", "main").getSnapshot().context.n, 1);
});

Deno.test("a key doesn't start from a state that is older than its row", async () => {
  await using all = new SavingNodes();
  const first = await all.saving(), { store } = all, { load } = store;
  await all.ask(first, "1", add);
  await all.pass(10);
  // A subclass may leave the head out, which is then read after the state.
  const { head: _, ...older } = await store.load("room/1");
  await all.ask(first, "1", add);
  await all.settle(first.stop());
  store.load = () => (store.load = load, Promise.resolve(older));
  assert.equal(await all.ask(await all.saving(), "1", add), 3);
});
