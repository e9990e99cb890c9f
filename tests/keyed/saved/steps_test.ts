/**
 * Steps of a saved key that throw: for an event, a timer, or work.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { reply } from "rookery";
import * as x from "xstate";
import { add, room, SavingNodes } from "./nodes.ts";

const bug = (): never => {
  throw new Error("as ordered");
};
const keepReply = x.assign({ kept: ({ event }: any) => event.reply });

/** A room with further parts. */
const roomWith = ({ on, ...more }: any, actors = {}): any =>
  x.createMachine(
    { ...room.config, ...more, on: { ...room.config.on, ...on } },
    { actors },
  );

const isExit = ({ code, cause }: any): boolean =>
  code === "exit" && cause.message === "as ordered";

Deno.test("a throw after a reply fails its event alone, and its id can be used again", async () => {
  await using all = new SavingNodes();
  let isBroken = true, runs = 0;
  const node = await all.saving(roomWith({
    on: {
      wait: { actions: keepReply },
      answer: { actions: ({ context }: any) => context.kept("served") },
      bid: {
        actions: [
          x.assign({ kept: null }),
          reply(() => ++runs as never),
          () => isBroken && bug(),
        ],
      },
    },
  }));
  const waiting = node.actor("room", "1").ask({ type: "wait" });
  const bid = () => all.ask(node, "1", { type: "bid" }, { id: "bid" });
  await assert.rejects(bid(), isExit);
  node.actor("room", "1").send({ type: "answer" });
  assert.equal(await all.settle(waiting), "served");
  isBroken = false;
  assert.deepEqual([await bid(), await bid()], [2, 2]);
});

Deno.test("a throw takes back children, system ids and timers, and restarts the work that it has stopped", async () => {
  await using all = new SavingNodes();
  const log: string[] = [];
  const stateOf = (name: string) => ({
    invoke: { src: "feed", input: name, systemId: "feed" },
    after: { 1_000: { actions: () => log.push(`${name} rings`) } },
  });
  const feed = x.fromCallback(({ input, receive }) => {
    log.push(`${input} starts`);
    receive(() => log.push(`${input} receives`));
    return () => log.push(`${input} stops`);
  });
  const node = await all.saving(
    roomWith(
      {
        states: { open: stateOf("old"), next: stateOf("new") },
        on: {
          leave: {
            target: ".next",
            actions: x.sendTo(({ self }) => self, { type: "crash" }),
          },
          ping: { actions: x.sendTo(({ system }) => system.get("feed"), add) },
        },
      },
      { feed },
    ),
  );
  await assert.rejects(all.ask(node, "1", { type: "leave" }), isExit);
  assert.equal((await all.ask(node, "1", { type: "ping" })).value, "open");
  await all.pass(2_000);
  assert.equal(
    log.join(", "),
    "old starts, old stops, new starts, new stops, old starts, old receives, old rings",
  );
  assert.deepEqual(all.losses, []);
});

Deno.test("a throw gives timers their order and their ids back", async () => {
  await using all = new SavingNodes();
  let rung = "";
  const set = (id: string) =>
    x.raise({ type: "ring", id } as any, { id, delay: 1_000 });
  const crash = x.sendTo(({ self }) => self, { type: "crash" });
  const node = await all.saving(roomWith({
    entry: [..."abc"].map(set),
    on: {
      ring: { actions: ({ event }: any) => rung += event.id },
      shuffle: { actions: [x.cancel("a"), set("b"), set("d"), crash] },
      cancel: { actions: x.cancel("b") },
    },
  }));
  await assert.rejects(all.ask(node, "1", { type: "shuffle" }), isExit);
  await all.ask(node, "1", { type: "cancel" });
  await all.pass(2_000);
  assert.deepEqual([rung, all.losses], ["ac", []]);
});

Deno.test("a callback that an undone step of its own event has stopped restarts with a backoff", async () => {
  await using all = new SavingNodes();
  let starts = 0;
  const src = x.fromCallback(({ sendBack }) => {
    if (++starts < 100) queueMicrotask(() => sendBack({ type: "leave" }));
  });
  const crash = x.sendTo(({ self }) => self, { type: "crash" });
  const node = await all.saving(roomWith({
    states: { open: { invoke: { src } }, next: {} },
    on: { leave: { target: ".next", actions: crash } },
  }));
  await all.ask(node, "1", add);
  await all.pass(4_000);
  assert.equal(starts, 3);
});

Deno.test("an event without a caller that throws is reported as dropped", async () => {
  await using all = new SavingNodes();
  const node = await all.saving();
  for (const type of ["add", "crash"]) node.actor("room", "1").send({ type });
  assert.equal(await all.ask(node, "1", add), 2);
  const [dropped, ...more] = all.seen("message_dropped");
  assert.deepEqual([dropped.event, more], ["crash", []]);
  assert.match(dropped.reason, /as ordered/);
});

Deno.test("an async action that rejects fails its caller, and undoes nothing", async () => {
  await using all = new SavingNodes();
  const late = ({ event }: any) => Promise.resolve(event.reply).then(bug);
  const actions = [x.assign({ n: 5 }), late];
  const node = await all.saving(roomWith({ on: { late: { actions } } }));
  await assert.rejects(all.ask(node, "1", { type: "late" }), isExit);
  assert.equal(await all.ask(node, "1", add), 6);
  assert.equal(all.seen("actor_crashed").length, 1);
});

const failing: Record<string, object> = {
  "a timer that throws": { after: { 100: { actions: bug } } },
  "work that fails": {
    invoke: { src: x.fromPromise(() => Promise.resolve().then(bug)) },
  },
  "work whose result throws": {
    invoke: {
      src: x.fromPromise(() => Promise.resolve()),
      onDone: { actions: bug },
    },
  },
  "a callback whose event throws": {
    invoke: {
      src: x.fromCallback(({ sendBack }) =>
        queueMicrotask(() => sendBack({ type: "crash" }))
      ),
    },
  },
};

for (const [what, busy] of Object.entries(failing)) {
  Deno.test(`an ask that waits for ${what} gets exit at the first failure`, async () => {
    await using all = new SavingNodes();
    const node = await all.saving(roomWith({
      states: { open: {}, busy },
      on: { wait: { target: ".busy", actions: keepReply } },
    }));
    for (const [key, id] of [["1"], ["2", "with an id"]] as const) {
      const counted = node.actor("room", key).waitFor(({ context }: any) =>
        context.n === 1
      );
      const options = { timeoutMs: 500, id };
      await assert.rejects(
        all.ask(node, key, { type: "wait" }, options),
        isExit,
      );
      assert.equal(await all.ask(node, key, add), 1);
      assert.equal((await all.settle<any>(counted)).value, "busy");
    }
  });
}

Deno.test("a timer that throws gets ten attempts while later ones wait, and then an event starts new ones", async () => {
  await using all = new SavingNodes();
  let attempts = 0, hasRung = false;
  const node = await all.saving(roomWith({
    entry: ["first", "second"].map((type) => x.raise({ type }, { delay: 100 })),
    on: {
      first: { actions: () => ++attempts <= 10 && bug() },
      second: { actions: () => hasRung = true },
    },
  }));
  await all.ask(node, "1", add);
  await all.pass(500);
  assert.equal(attempts, 1);
  await all.sim.advanceAsync(900_000);
  assert.deepEqual([attempts, hasRung], [10, false]);
  assert.equal(all.seen("actor_suspended").length, 9);
  assert.match(all.seen("state_warning")[0].message, /timers rest/);
  assert.equal(await all.ask(node, "1", add), 2);
  await all.pass(1);
  assert.deepEqual([attempts, hasRung], [11, true]);
});

Deno.test("an event that changes only a child, or the context in place, is saved", async () => {
  await using all = new SavingNodes();
  const machine = roomWith(
    {
      context: () => ({ list: [] }),
      invoke: { id: "child", src: "room" },
      on: {
        add: { actions: x.forwardTo("child") },
        push: { actions: ({ context }: any) => context.list.push(1) },
      },
    },
    { room },
  );
  for (const n of [1, 2, 3]) {
    const node = await all.saving(machine);
    assert.equal(await all.ask(node, "child", add), n);
    const { context } = await all.ask(node, "list", { type: "push" });
    assert.equal(context.list.length, n);
    await all.settle(node.stop());
  }
});

Deno.test("a callback that throws as it starts fails the event that has started it", async () => {
  await using all = new SavingNodes();
  const node = await all.saving(roomWith({
    states: { open: {}, busy: { invoke: { src: x.fromCallback(bug) } } },
    on: { begin: ".busy" },
  }));
  await assert.rejects(all.ask(node, "1", { type: "begin" }), isExit);
  assert.equal((await all.ask(node, "1", { type: "keep" })).value, "open");
});

Deno.test("work that the undone step of a timer has stopped restarts at once", async () => {
  await using all = new SavingNodes();
  let starts = 0;
  const invoke = { src: x.fromCallback(() => void starts++) };
  const crash = x.sendTo(({ self }) => self, { type: "crash" });
  const after = { 100: { target: "next", actions: crash } };
  const machine = roomWith({ states: { open: { invoke, after }, next: {} } });
  await all.ask(await all.saving(machine), "1", add);
  await all.pass(200);
  assert.equal(starts, 2);
});

Deno.test("events start new attempts at most every five minutes", async () => {
  await using all = new SavingNodes();
  let runs = 0;
  // Its result can't be stored for another attempt, so the first failure is the last.
  const src = x.fromPromise(() => (runs++, Promise.resolve(bug)));
  const node = await all.saving(
    roomWith({ invoke: { src, onDone: { actions: bug } } }),
  );
  for (const expected of [2, 3]) {
    for (const _ of "1234") await all.ask(node, "1", add), await all.pass(100);
    assert.equal(runs, expected);
    await all.sim.advanceAsync(300_000);
  }
});

Deno.test("a promise that has resolved isn't aborted when an overdue timer leaves its state first", async () => {
  await using all = new SavingNodes();
  const { promise, resolve } = Promise.withResolvers<void>();
  const signals: AbortSignal[] = [];
  const src = x.fromPromise(({ signal }) => {
    signals.push(signal);
    return promise;
  });
  const node = await all.saving(roomWith({
    states: {
      open: { invoke: { src, onDone: "done" }, after: { 30_000: "late" } },
      done: {},
      late: {},
    },
  }));
  await all.ask(node, "1", add);
  all.sim.host("10.0.0.1").clock.aheadMs = 60_000;
  await all.pass(2_000);
  assert.equal(signals[0]!.aborted, false);
  resolve();
  await all.pass(10);
  const { value } = await all.settle<any>(node.actor("room", "1").snapshot());
  assert.equal(value, "late");
  assert.deepEqual(signals.map(({ aborted }) => aborted), [false]);
});
