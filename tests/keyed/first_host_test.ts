// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { assign, createMachine } from "xstate";
import { MemoryStore, refTo } from "rookery/durable";
import { WAITING_MAX } from "../../src/protocol/messaging/backlog.ts";
import { connecting } from "../support/sim_distribution.ts";
import { add, Nodes, room } from "./rooms.ts";

const notes = createMachine({
  context: ({ input }: any) => ({ all: input?.all ?? [] }),
  on: {
    note: {
      actions: assign({
        all: ({ context, event }: any) => [...context.all, event.text],
      }),
    },
    never: { actions: ({ event }) => void event.reply },
  },
});

const note = (text: unknown) => ({ type: "note", text });

const withStore = (store = new MemoryStore()) => ({
  ...connecting(),
  durable: { store },
});

Deno.test("calls that wait for the first durable host keep their order and their arguments", async () => {
  await using all = new Nodes();
  const actor = (await all.start()).actor("room", "1"), input = { all: [1] };
  const created = actor.create(input), changed = note(2);
  actor.send(changed);
  const scheduled = actor.schedule("daily", { cron: "0 0 1 1 *" }, changed);
  const asked = actor.ask(note(3)), schedules = actor.schedules();
  input.all.push(9);
  changed.text = "too late";
  await all.pass(1_000);
  (await all.start(withStore())).host("room", notes, { requireCreate: true });
  assert.equal((await all.settle<any>(created)).existed, false);
  await all.settle(scheduled);
  assert.deepEqual((await all.settle<any>(asked)).context.all, [1, 2, 3]);
  assert.deepEqual((await all.settle<any>(schedules))[0].event, note(2));
});

Deno.test("a host that only the store knows of ends the wait, and no later call overtakes", async () => {
  for (const isFollowed of [false, true]) {
    await using all = new Nodes();
    const durable = { store: new MemoryStore({ clock: all.sim.clock } as any) };
    const caller = await all.start({ durable });
    caller.host("hall", notes);
    const actor = caller.actor("room", "1"), first = actor.ask(note(0));
    (await all.start({ durable })).host("room", notes);
    const sent = [0];
    let isAnswered = false;
    first.finally(() => isAnswered = true);
    while (isFollowed && !isAnswered && sent.length < 1_000) {
      actor.send(note(sent.push(sent.length) - 1));
      await all.pass(7);
    }
    assert.ok(await all.timeOf(first) < 5_000);
    const { context } = await all.settle<any>(actor.snapshot());
    assert.deepEqual(context.all, sent);
  }
});

Deno.test("the wait for the first host counts against the time limit of a call", async () => {
  for (const store of [false, undefined]) {
    await using all = new Nodes();
    const slow = new MemoryStore(), load = slow.load.bind(slow);
    slow.load = (id) =>
      new Promise<void>((end) => all.sim.clock.setTimeout(end, 2_000)).then(
        () => load(id),
      );
    const node = await all.start(withStore(slow));
    const asked = node.actor("room", "1")
      .ask({ type: "never" }, { timeoutMs: 3_000 });
    await all.pass(2_000);
    node.host("room", notes, { store });
    const message = store === false ? /did not reply/ : /within 3000 ms/;
    const failed = assert.rejects(asked, { code: "timeout", message });
    const tookMs = await all.timeOf(failed);
    assert.ok(tookMs >= 1_000 && tookMs <= 1_300, `${tookMs} ms`);
  }
});

Deno.test("each call says that no node hosts its type, once its time is over", async () => {
  await using all = new Nodes();
  const actor = (await all.start({})).actor("room", "1");
  const options = { timeoutMs: 300 };
  const calls = [
    actor.ask(add, options),
    actor.snapshot(options),
    actor.waitFor(() => true, options),
    actor.result(options),
    actor.reportPresent([], options),
    actor.delete(options),
    actor.create(undefined, options),
    actor.retry({ ...options, step: "pay" }),
    actor.waiting(options),
    actor.unschedule("daily", options),
  ].map((call) =>
    assert.rejects(call, {
      code: "noproc",
      message: "No connected node hosts room (waited 300 ms)",
    })
  );
  assert.equal(await all.timeOf(Promise.all(calls)), 300);
});

Deno.test("a wrong call is refused without a wait for a host", async () => {
  await using all = new Nodes();
  const actor = (await all.start({})).actor("room", "1");
  assert.throws(() => actor.send({ type: 1 }), TypeError);
  const refused = [
    assert.rejects(actor.ask({ type: 1 }), TypeError),
    assert.rejects(actor.ask(add, { timeoutMs: -1 }), RangeError),
    assert.rejects(actor.ask(add, { transaction: {} }), /Only create/),
    assert.rejects(actor.ask(add, { signal: AbortSignal.abort() })),
    assert.rejects(actor.schedule("", { cron: "* * * * *" }, add), /its name/),
    assert.rejects(actor.retry({ step: 1 }), TypeError),
    assert.rejects(actor.enqueue(add), /without a store/),
    assert.rejects(actor.create(1, { transaction: {} }), /without a store/),
  ];
  assert.equal(await all.timeOf(Promise.all(refused)), 0);
});

Deno.test("a limited number of calls for one key wait for a host, and any number of subscribers", async () => {
  await using all = new Nodes();
  const node = await all.start({}), actor = node.actor("room", "1");
  const stop = new AbortController();
  const aborted = actor.ask(add, { signal: stop.signal });
  for (let n = 1; n < WAITING_MAX; n++) assert.equal(actor.send(add), true);
  assert.equal(actor.send(add), false);
  const calls = Array.from({ length: WAITING_MAX - 1 }, () => actor.snapshot());
  await assert.rejects(actor.snapshot(), { code: "busy" });
  assert.equal(node.actor("room", "2").send(add), true);
  stop.abort();
  await assert.rejects(aborted, { name: "AbortError" });
  const asked = actor.ask(add), seen = actor.waitFor(() => true);
  node.host("room", room, { store: false });
  assert.equal(await all.settle(asked), WAITING_MAX + 1);
  await all.settle(Promise.all([seen, ...calls]));
  assert.deepEqual(all.seen("message_dropped"), []);
  assert.match(node.meter.text(), /type="room",outcome="aborted"\} 1$/m);
});

Deno.test("a node that stops fails the calls that wait for a host, and later ones", async () => {
  await using all = new Nodes();
  const node = await all.start({}), actor = node.actor("room", "1");
  const failed = assert.rejects(actor.ask(add), { code: "stopped" });
  await all.settle(node.stop());
  await failed;
  await assert.rejects(actor.snapshot(), { code: "stopped" });
  assert.equal(actor.send(add), false);
  await all.pass(1_000);
  assert.equal(all.sim.clock.timersWaiting, 0);
});

Deno.test("the events of a durable actor wait for the first host of any kind, and it says so", async () => {
  for (const store of [false, undefined]) {
    await using all = new Nodes();
    const node = await all.start(withStore());
    node.host("order", room);
    const order = node.actor("order", "1"), events = [1, 2].map(note);
    await all.settle(
      order.ask({ type: "tell", to: refTo("diary", "1"), events }),
    );
    await all.pass(30_000);
    const waiting = await all.settle(order.waiting());
    assert.match(JSON.stringify(waiting), /no node hosts diary/);
    node.host("diary", notes, { store });
    await all.pass(1_000);
    const diary = await all.settle<any>(node.actor("diary", "1").snapshot());
    assert.deepEqual(diary.context.all, [1, 2]);
  }
});

Deno.test("an id has no effect on a read of a keyed actor", async () => {
  await using all = new Nodes();
  const actor = (await all.host(notes)).actor("room", "1");
  const snapshot = await all.settle<any>(actor.snapshot({ id: "a" }));
  assert.equal(snapshot.status, "active");
});
