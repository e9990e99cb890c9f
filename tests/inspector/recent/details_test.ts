/**
 * What `recent_details` adds to the rows, and that `recent_events` alone has none of it.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { nodeOf, reply } from "rookery";
import { MemoryStore } from "rookery/durable";
import { recentEvents } from "rookery/inspector";
import {
  assign,
  cancel,
  createMachine,
  fromCallback,
  fromPromise,
  raise,
  sendTo,
} from "xstate";
import { changedOf } from "../../../src/inspector/recent/changed.ts";
import { Secret } from "../../../src/wire/secret.ts";
import { Cluster, kinds, startActor } from "./cluster.ts";

const detailed = () => ({
  recent_details: true,
  durable: { store: new MemoryStore() },
});
const sink = { on: { "*": { actions() {} } } };

const session = createMachine(
  {
    id: "session",
    context: { cents: 20 },
    initial: "idle",
    states: {
      idle: {
        on: {
          pay: [
            { guard: "isFree" },
            {
              target: "spending",
              actions: [
                assign({ cents: 40 }),
                reply(() => "one-time-code" as never) as any,
                ({ self }) => nodeOf(self).actor("bank").send({ type: "hold" }),
              ],
            },
          ],
        },
      },
      spending: {
        invoke: {
          src: fromPromise(({ self }) =>
            nodeOf(self).actor("wallet", "0.pool.org").ask(
              { type: "spend" },
              { id: "bill-1" },
            ).then(() => {})
          ),
        },
      },
    },
  },
  { guards: { isFree: () => false } },
);

async function paymentReport(settings: object): Promise<string[]> {
  await using cluster = new Cluster();
  const node = await cluster.start(settings);
  node.spawn("bank", createMachine(sink));
  node.host("wallet", createMachine(sink), { store: false });
  await cluster.sim.advanceAsync(10_000);
  await cluster.sim.settle(
    node.spawn("session", session, { input: { user: "u-1" } }).ask({
      type: "pay",
      n: 1,
    }),
  );
  await cluster.sim.advanceAsync(1_000);
  assert.doesNotMatch(
    JSON.stringify(await cluster.search("")),
    /one-time-code/,
  );
  return recentEvents([node]).split("\n").slice(0, -1).map((line) =>
    line.replace(/^\S+ +\S+ +/, "").replace(/(?<=\S) +/g, " ")
  );
}

Deno.test("details stand below their row, and never have a reply", async () => {
  assert.deepEqual(await paymentReport({ recent_details: true }), [
    "bank start started",
    'session start started in idle {"input":{"user":"u-1"}}',
    'session pay idle → spending {"n":1}',
    "    took: pay in idle else → spending",
    "    false: isFree",
    "    changed: cents: 20 → 40",
    "session hold sent to bank",
    '    while handling: pay {"n":1}',
    "bank hold handled",
    "    took: *",
    "session/spending spend sent to wallet/0.pool.org",
    "    request id: bill-1",
    "wallet/0.pool.org start started",
    "wallet/0.pool.org spend handled",
    "    took: *",
    'session spending done ignored in spending {"actorId":"0.session.spending"}',
  ]);
});

Deno.test("recent_events alone keeps no details", async () => {
  assert.deepEqual(await paymentReport({ recent_events: true }), [
    'session pay idle → spending {"n":1}',
    "bank hold handled",
    "wallet/0.pool.org spend handled",
    'session spending done ignored in spending {"actorId":"0.session.spending"}',
  ]);
});

Deno.test("a handled event is found by its false guard", async () => {
  await using cluster = new Cluster();
  const node = await cluster.start({ recent_details: true });
  const guarded = { guard: "isEnough", target: "paid" },
    note = { actions() {} };
  const order = (on: object, more = {}) => ({
    initial: "unpaid",
    states: { unpaid: { on }, paid: {}, ...more },
  });
  const plain = order({ pay: guarded });
  const shapes: Record<string, object> = {
    fallback: order({ pay: [guarded, note] }),
    wildcard: { ...plain, on: { "*": note } },
    parallel: { type: "parallel", states: { plain, audit: sink } },
    always: order(
      { pay: "checking" },
      { checking: { always: [guarded, "unpaid"] } },
    ),
    raise: order({
      pay: { actions: raise({ type: "check" }) },
      check: guarded,
    }),
  };
  for (const [name, shape] of Object.entries(shapes)) {
    const machine = createMachine(shape, { guards: { isEnough: () => false } });
    await cluster.sim.settle(node.spawn(name, machine).ask({ type: "pay" }));
  }
  assert.deepEqual(
    await cluster.lines("isEnough"),
    Object.keys(shapes).map((name) => `a ${name} pay handled`),
  );
});

Deno.test("a creation is found by its input, and reading an absent actor has no row", async () => {
  await using cluster = new Cluster();
  const node = await cluster.start(detailed());
  node.host(
    "order",
    createMachine({
      context: ({ input }: any) => ({ customer: input.customer }),
    }),
  );
  node.host(
    "cart",
    createMachine({
      entry: sendTo(({ self }) => nodeOf(self).actor("order", "1").ref, {
        type: "hello",
      }),
    }),
  );
  await cluster.sim.settle(
    node.actor("order", "1").create({ customer: "k-7" }),
  );
  await cluster.sim.settle(node.actor("cart", "1").snapshot());
  const watching = node.actor("cart", "2").subscribe(() => {});
  await cluster.sim.advanceAsync(1_000);
  watching.unsubscribe();
  for (const text of ["k-7", ""]) {
    assert.deepEqual(await cluster.lines(text), [
      "a order/1 xstate.init started",
    ]);
  }
});

for (const kind of kinds) {
  Deno.test(`a ${kind} sender is named once, unless it has cancelled the event or lent its handle`, async () => {
    await using cluster = new Cluster();
    const { sim } = cluster, node = await cluster.start(detailed());
    const target = startActor(node, kind, "target", sink);
    const handle = (self: any) =>
      (nodeOf(self) as any).actor(...target.name.split("/"));
    const ref = ({ self }: any) => handle(self).ref;
    const pause = () =>
      new Promise<void>((done) => sim.clock.setTimeout(done, 5));
    const lend = (to: any, type: string) =>
      void Promise.resolve().then(() => to.send({ type }));
    const own = {
      sendTo: { entry: sendTo(ref, { type: "sendTo" }) },
      delayed: { entry: sendTo(ref, { type: "delayed" }, { delay: 20 }) },
      action: {
        entry: ({ self }: any) =>
          handle(self).send({ type: "action", to: handle(self).ref }),
      },
      promise: {
        invoke: {
          src: fromPromise(({ self }) =>
            pause().then(() => handle(self).ask({ type: "promise" }))
          ),
        },
      },
    };
    const lent = {
      lent: { entry: ({ self }: any) => lend(handle(self), "lent") },
      lentRef: { entry: ({ self }: any) => lend(handle(self).ref, "lentRef") },
      lentByPromise: {
        invoke: {
          src: fromPromise((
            { self },
          ) => (lend(handle(self), "lentByPromise"), pause())),
        },
      },
    };
    const unsent = {
      cancelled: {
        entry: [
          sendTo(ref, { type: "cancelled" }, { delay: 20, id: "it" }),
          cancel("it"),
        ],
      },
      invalid: {
        entry: ({ self }: any) =>
          assert.throws(() =>
            handle(self).send({ type: "invalid", call() {} })
          ),
      },
    };
    for (const [how, busy] of Object.entries({ ...own, ...lent, ...unsent })) {
      const sender = startActor(node, kind, how, {
        initial: "idle",
        states: { idle: { on: { go: "busy" } }, busy },
      });
      await sim.settle(sender.ask({ type: "go" }));
      await sim.advanceAsync(2_000);
      const { events } = await cluster.search(target.name);
      assert.deepEqual(
        events.filter(({ type }) => type === how).map((it) =>
          `${it.actor.split("/")[0]} ${it.outcome}`
        ),
        [
          ...how in own ? [`${how} sent`] : [],
          ...how in unsent ? [] : ["target handled"],
        ],
      );
    }
  });
}

Deno.test("an actor isn't the sender if another one uses its self", async () => {
  await using cluster = new Cluster();
  const node = await cluster.start({ recent_details: true });
  let lender: any;
  startActor(node, "named", "lender", {
    ...sink,
    entry: ({ self }: any) => lender = self,
  });
  const actions = () => nodeOf(lender).actor("lender").send({ type: "stop" });
  await cluster.sim.settle(
    startActor(node, "named", "borrower", { on: { go: { actions } } }).ask({
      type: "go",
    }),
  );
  assert.deepEqual(await cluster.lines("stop"), ["a lender stop handled"]);
});

Deno.test("a step lists its first sends, and an undone step has none", async () => {
  await using cluster = new Cluster();
  const node = await cluster.start(detailed());
  const sends = Array.from(
    { length: 10 },
    (_, n) =>
      sendTo(({ self }) => nodeOf(self).actor("bank").ref, { type: "hold", n }),
  );
  startActor(node, "named", "bank", sink);
  const till = startActor(node, "saved", "till", {
    on: {
      pay: { actions: sends },
      fail: { actions: [...sends, raise({ type: "throw" })] },
      throw: { actions: assign(() => assert.fail()) },
    },
  });
  await cluster.sim.settle(till.ask({ type: "pay" }));
  await assert.rejects(cluster.sim.settle(till.ask({ type: "fail" })));
  const listed = (await cluster.search("pay")).events[0]!.sends!;
  assert.deepEqual(
    [listed[0], ...listed.slice(8)],
    ['hold to bank {"n":0}', "2 more"],
  );
  assert.equal((await cluster.lines("sent")).length, 10);
});

Deno.test("changes name the innermost fields, hide secrets, and run no code", () => {
  const getter = { get: () => assert.fail("a getter ran"), enumerable: true };
  const wide = (value: number) => ({ ...Array(101).fill(value) });
  const examples: readonly [unknown, unknown, string | undefined][] = [
    [{ b: 1, c: 2 }, { b: 1, d: "x" }, 'a.d: none → "x", a.c: 2 → none'],
    [[1], [1, 2], "a.1: none → 2"],
    [[1], [1], undefined],
    [[], Array(101).fill(0), "a: 0 items → 101 items"],
    [wide(1), wide(2), "a: replaced"],
    [wide(1), {}, "a: replaced"],
    [null, new Secret("sesame"), "a: null → protected"],
    [new Secret("open"), new Secret("sesame"), "a: replaced"],
    [null, new Uint8Array(2), "a: null → Uint8Array(2 bytes)"],
    [null, () => {}, "a: null → a function"],
    [{ b: 1 }, Object.defineProperty({}, "b", getter), undefined],
    [{}, new Proxy({}, { ownKeys: getter.get }), "unreadable"],
  ];
  for (const [before, after, text] of examples) {
    assert.equal(changedOf({ a: before }, { a: after }), text);
  }
});

for (const kind of kinds) {
  Deno.test(`work of a ${kind} actor has a row if a step cancels it, and none if it has ended`, async () => {
    await using cluster = new Cluster();
    const node = await cluster.start(detailed());
    const endless = fromPromise(() => new Promise(() => {}));
    const order = startActor(node, kind, "order", {
      initial: "open",
      invoke: { id: "watch", src: endless },
      states: {
        open: { on: { pay: "checking" } },
        checking: {
          invoke: { src: fromPromise(async () => {}), onDone: "trying" },
        },
        trying: {
          invoke: {
            src: fromPromise(() => Promise.reject(new Error("no"))),
            onError: "paying",
          },
        },
        paying: {
          invoke: [
            { id: "charge", src: endless },
            { src: fromCallback(() => {}) },
          ],
          on: { again: { target: "paying", reenter: true }, expire: "expired" },
        },
        expired: {},
      },
    });
    for (const type of ["pay", "again", "expire"]) {
      await cluster.sim.settle(order.ask({ type }));
      await cluster.sim.advanceAsync(2_000);
    }
    const { events } = await cluster.search("cancelled");
    assert.deepEqual(
      events.map((it) => [it.actor.replace("/1", ""), it.type, it.outcome]),
      [
        ["order/charge", "again", "stopped"],
        ["order/charge", "expire", "stopped"],
      ],
    );
  });
}
