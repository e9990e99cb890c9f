// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { MemoryStore } from "rookery/durable";
import { createMachine, fromPromise } from "xstate";
import { hostedType } from "../../../src/durable/actor/hosted_type.ts";
import { encodeInboxEvent } from "../../../src/durable/format/inbox_event.ts";
import { append } from "../../../src/durable/mod.ts";
import { checkStored } from "../../../src/durable/operate/stored_check.ts";
import { isSameSave } from "../../../src/keyed/saved/descent.ts";
import { KeyWatches } from "../../../src/inspector/node/key_watches.ts";
import { withKeyedAnswers } from "../../../src/inspector/node/keyed_answers.ts";
import { connecting } from "../../support/sim_distribution.ts";
import { leasesTakenFrom } from "../../support/store_link.ts";
import { add, keysUpTo, room, saved, SavingNodes } from "./nodes.ts";

const durable = { store: undefined };

Deno.test("host refuses what a saved type can't have, and says why", async () => {
  await using all = new SavingNodes();
  const node = await all.withStore();
  const refuses = (options: object, why: RegExp, on = node) =>
    assert.throws(() => on.host("room", room, { ...saved, ...options }), why);
  for (const everyMs of [0, NaN, "1", undefined, Infinity]) {
    refuses({ store: { everyMs } }, /store.everyMs: expected milliseconds/);
  }
  refuses({ store: { everyMs: 1, url: "" } }, /store.url: unknown option/);
  for (const name of ["requireCreate", "work", "logs"]) {
    refuses(
      { [name]: {} },
      new RegExp(`${name}: needs a write for each event`),
    );
  }
  refuses({ deleteDoneAfterMs: 1 }, /only durable actors are cleaned up/);
  refuses({}, /Cannot save room without a store/, await all.start());
  const store = Object.assign(new MemoryStore(), { renewLease: undefined });
  await assert.rejects(
    all.start({ durable: { store } }),
    /all methods of Coordination/,
  );
  node.host("room", room, saved);
  refuses({ store: false, replace: true }, /its option store has changed/);
});

Deno.test("other values of store still mean durable", async () => {
  await using all = new SavingNodes();
  const node = await all.withStore();
  for (const [at, store] of [true, null, {}, "yes"].entries()) {
    node.host(`room${at}`, room, { store });
    await all.settle(node.actor(`room${at}`, "1").enqueue(add));
  }
  assert.deepEqual(node.keyed.types(), []);
});

Deno.test("any node deletes a saved key, and none enqueues for it", async () => {
  await using all = new SavingNodes();
  const [host, caller] = [await all.saving(), await all.withStore()];
  await all.ask(caller, "1", add);
  for (const node of [host, caller]) {
    await assert.rejects(
      node.actor("room", "1").enqueue(add),
      /enqueue needs a write for each event, but room is saved/,
    );
  }
  await all.ask(caller, "1", add);
  await all.settle(caller.actor("room", "1").delete());
  await all.pass(2_000);
  assert.equal(await all.settle(caller.count("room")), 0);
  assert.equal(await all.ask(caller, "1", add), 1);
});

Deno.test("a deployment from store: false to saved loses no room, even one that passes through old hosts again", async () => {
  await using all = new SavingNodes();
  const keys = keysUpTo(30), old = [await all.host(), await all.host()];
  let rounds = 0;
  async function play(node: any): Promise<void> {
    await all.pass(500);
    const asked = keys.map((key) => node.actor("room", key).ask(add));
    const answers = await all.settle(Promise.all(asked));
    assert.deepEqual(new Set(answers), new Set([++rounds]));
  }
  await play(old[0]);
  const first = await all.saving();
  await play(first);
  await all.settle(first.stop());
  await play(old[0]);
  const last = await all.saving();
  for (const node of old) await all.settle(node.stop()), await play(last);
  await all.settle(last.stop());
  await play(await all.saving());
  assert.deepEqual(all.losses, []);
});

Deno.test("beside a durable host that isn't connected, no event that it has acknowledged is overwritten", async () => {
  await using all = new SavingNodes();
  const a = await all.saving();
  await all.contextOf(a, "1");
  const b = await all.saving(room, durable, { distribution: undefined });
  await all.pass(1_000);
  await all.ask(b, "1", { type: "keep", value: "acknowledged" });
  await all.ask(a, "1", add);
  await all.pass(2_000);
  assert.equal((await all.storedOf("1")).kept, "acknowledged");
  assert.deepEqual(all.losses, ["room/1 superseded"]);
});

Deno.test("hosts with different stores warn once, and not of one that has lost its lease or doesn't save", async () => {
  await using all = new SavingNodes();
  const [a, b] = [await all.saving(), await all.saving()];
  await all.host();
  await all.pass(2_000);
  all.cut.add(b);
  const c = await all.start({
    ...connecting(),
    durable: { store: new MemoryStore() },
  });
  c.host("room", room, saved);
  const warnings = () =>
    all.seen("store_warning").map(({ message }) => message.split(", ")[0])
      .sort();
  await all.pass(4_000);
  assert.deepEqual(warnings(), []);
  await all.pass(30_000);
  assert.deepEqual(
    warnings(),
    [a, b, c].map(({ name }) => `${name} saves room too`),
  );
  await all.settle(c.stop());
  all.cut.clear();
  await all.pass(2_000);
  const brief = await all.start({
    ...connecting(),
    durable: { store: new MemoryStore() },
  });
  brief.host("room", room, saved);
  await all.pass(2_000);
  await all.settle(brief.stop());
  await all.pass(10_000);
  assert.equal(warnings().length, 3);
});

Deno.test("a durable actor with parts that a save lacks is kept until it is durable again, or deleted", async () => {
  await using all = new SavingNodes();
  const machine: any = createMachine({
    on: {
      say: { actions: append("chat", () => "hello") },
      add: { actions: () => {} },
    },
  });
  const first = await all.saving(machine, durable);
  const actor = (key: string) => first.actor("room", key);
  await all.ask(first, "logs", { type: "say" });
  await all.ask(first, "enqueued events", add);
  await all.ask(first, "plain", add);
  await all.settle(
    actor("schedules").schedule("daily", { cron: "0 0 * * *" }, add),
  );
  await all.settle(first.stop());
  const body = encodeInboxEvent("enqueue", JSON.stringify(add));
  await all.store.addLetter({ to: "room/enqueued events", body });
  const node = await all.saving(machine);
  const check = (options: object) =>
    checkStored(all.store, "room", hostedType("room", machine, options));
  assert.deepEqual(
    (await check(saved)).reasons.map(({ reason }) => reason),
    ["enqueued events", "logs", "schedules"].map((part) =>
      `It was durable, and has ${part}`
    ),
  );
  assert.equal((await check({})).misfits, 0);
  await all.ask(node, "plain", add);
  for (const part of ["logs", "enqueued events", "schedules"]) {
    const before = await all.store.load(`room/${part}`);
    await assert.rejects(
      all.ask(node, part, add),
      new RegExp(`it was durable, and has ${part}`),
    );
    assert.deepEqual(await all.store.load(`room/${part}`), before);
    await all.settle(node.actor("room", part).delete());
    await all.ask(node, part, add);
  }
  assert.deepEqual(await all.store.readInboxes(["room/enqueued events"], 9), [
    [],
  ]);
});

Deno.test("the check wakes a saved key without changing it, ignores its inbox, and says if it can't read a table", async () => {
  await using all = new SavingNodes();
  for (const [key, options] of Object.entries({ durable, saved })) {
    const node = await all.saving(room, options);
    await all.ask(node, key, add);
    await all.settle(node.stop());
  }
  const body = encodeInboxEvent("enqueue", JSON.stringify(add));
  await all.store.addLetter({ to: "room/saved", body });
  const before = await all.store.load("room/saved");
  const later: any = createMachine({ ...room.config, after: { 9: {} } } as any);
  const check = () =>
    checkStored(
      all.store,
      "room",
      hostedType("room", later, saved as object),
      1,
    );
  const { misfits, additions, doubts } = await check();
  assert.deepEqual([misfits, additions[0]!.actors, doubts], [0, 2, []]);
  const { state, dueAtMs, head } = await all.store.load("room/saved");
  assert.deepEqual([state, dueAtMs], [before.state, 1]);
  assert.ok(isSameSave(head, before.head));
  all.store.listLogs = () => Promise.reject(new Error("no such table"));
  assert.deepEqual((await check()).doubts, [{
    reason: "Cannot look for enqueued events and logs: no such table",
    actors: 1,
    examples: ["room/durable"],
  }]);
});

Deno.test("what another node has enqueued is processed once, also if saves fail, and a harmful event is reported", async () => {
  await using all = new SavingNodes();
  const enqueue = (type: string) =>
    all.store.addLetter({
      to: "room/1",
      body: encodeInboxEvent("enqueue", JSON.stringify({ type })),
    });
  for (const type of ["add", "crash", "add"]) await enqueue(type);
  const node = await all.saving();
  await all.pass(3_000);
  assert.equal((await all.storedOf("1")).n, 2);
  const [dropped, ...more] = all.seen("message_dropped");
  assert.deepEqual([dropped.to, more], ["room/1", []]);
  const { store } = all, { append } = store;
  store.append = (batch: unknown[]) =>
    batch.length ? Promise.reject(new Error("full")) : Promise.resolve([]);
  await enqueue("add");
  await all.pass(3_000);
  store.append = append;
  await all.pass(3_000);
  assert.equal((await all.contextOf(node, "1")).n, 3);
  assert.deepEqual(await store.readInboxes(["room/1"], 9), [[]]);
  assert.match(
    all.seen("store_warning")[0].message,
    /Cannot save room\/1: full/,
  );
});

Deno.test("an event that was enqueued for a finished key is reported", async () => {
  await using all = new SavingNodes();
  await all.ask(await all.saving(), "1", { type: "close" });
  const body = encodeInboxEvent("enqueue", JSON.stringify(add));
  await all.store.addLetter({ to: "room/1", body });
  await all.pass(1_000);
  assert.deepEqual(all.seen("message_dropped"), [
    { to: "room/1", event: "add", reason: "noproc", count: 1 },
  ]);
  assert.deepEqual(await all.store.readInboxes(["room/1"], 9), [[]]);
});

Deno.test("the inspector learns when a key was last saved, also after it was loaded", async () => {
  await using all = new SavingNodes();
  const { clock } = all.sim;
  async function savedOn(node: any): Promise<unknown> {
    const watches = new KeyWatches(clock, () => "watch");
    const answers = withKeyedAnswers(
      () => ({ name: node.name, view: node.keyed, clock, watches } as any),
      () => assert.fail("the type isn't durable"),
    );
    const live: any = await answers({ what: "key", id: "room/1" }, () => "");
    return live.saved;
  }
  const first = await all.saving();
  await all.contextOf(first, "1");
  assert.deepEqual(await savedOn(first), { atMs: undefined });
  await all.ask(first, "1", add);
  const atMs = Math.floor(clock.wallMs());
  await all.settle(first.stop());
  const second = await all.saving();
  await all.contextOf(second, "1");
  await all.pass(2_000);
  assert.deepEqual(await savedOn(second), { atMs });
});

Deno.test("a node with saved and durable types saves the first, and hands the work of the second over", async () => {
  await using all = new SavingNodes();
  let starts = 0;
  const job = room.provide({
    actors: { work: fromPromise(() => new Promise(() => starts++)) },
  });
  const [a, b] = [await all.saving(), await all.withStore()];
  a.host("job", job);
  await all.settle(a.actor("job", "1").ask({ type: "work" }));
  b.host("job", job);
  const to = a.actor("room", "1").ref, events = [add, add];
  await all.settle(a.actor("job", "1").ask({ type: "tell", to, events }));
  await all.settle(a.stop());
  await all.pass(2_000);
  assert.equal((await all.storedOf("1")).n, 2);
  assert.deepEqual(
    [starts, all.losses, all.seen("lease_revoked")],
    [2, [], []],
  );
});

for (const isAbandoned of [true, false]) {
  const what = isAbandoned
    ? "releases the durable work that it abandons after 5 s"
    : "keeps its lease if it abandons no durable work";
  Deno.test(`a stopping node ${what}, while it only has rows to release`, async () => {
    await using all = new SavingNodes();
    let starts = 0;
    const job = room.provide({
      actors: { work: fromPromise(() => new Promise(() => starts++)) },
    });
    const [a, b] = [await all.saving(), await all.withStore()];
    a.host("job", job);
    if (isAbandoned) {
      await all.settle(a.actor("job", "1").ask({ type: "work" }));
    }
    b.host("job", job);
    const keys = keysUpTo(800), { store } = all, { append } = store;
    const addAll = () =>
      all.settle(Promise.all(keys.map((key) => a.actor("room", key).ask(add))));
    await addAll();
    await all.pass(100);
    store.append = async (batch: { id: string }[]) => {
      if (batch[0]?.id.startsWith("room/")) {
        await new Promise<void>((end) => all.sim.clock.setTimeout(end, 900));
      }
      return append.call(store, batch);
    };
    const leases = leasesTakenFrom(store);
    let isStopped = false;
    const stopped = a.stop().then(() => isStopped = true);
    if (isAbandoned) {
      await all.pass(4_900);
      assert.equal(starts, 1);
      await all.pass(1_300);
      assert.deepEqual([starts, isStopped], [2, false]);
    }
    await all.settle(stopped);
    const saves = await Promise.all(keys.map((key) => all.storedOf(key)));
    assert.ok(saves.every(({ n }) => n === 1));
    assert.equal(leases.size, isAbandoned ? 1 : 0);
    assert.deepEqual([all.losses, all.seen("lease_lost")], [[], []]);
  });
}
