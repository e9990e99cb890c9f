/**
 * The machine that `fromHandlers` builds: its names, its copies, its effects and its cost in the store.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { fromHandlers, nodeOf, registerClass } from "rookery";
import { createActor, createMachine } from "xstate";
import { copyOf } from "../../src/handlers/context_copy.ts";
import { Cluster, kinds, name, testKinds } from "../postpone/cluster.ts";
import { alone, shown, troublesOf } from "./cases.ts";

Deno.test("fromHandlers refuses handlers that can't work", () => {
  const run = () => {};
  const refuses = (config: object, message: RegExp) =>
    assert.throws(() => fromHandlers({ context: {}, ...config }), message);
  refuses({ handlers: { run: 1 } }, /"run" must be a function/);
  refuses({ handlers: { run }, work: { run } }, /both in handlers and in work/);
  refuses({ work: { "a.b": run, "a:b": run } }, /need the state "a:b"/);
  for (const type of ["*", "a.*", "", "xstate.init", "toString", "a\\b"]) {
    refuses({ work: { [type]: run } }, /Cannot name a handler/);
  }
});

Deno.test("a copy shares nothing that can be changed, and keeps the parts that are equal", () => {
  class Money {
    cents = 0;
  }
  registerClass("handlers.Money", Money, {
    encode: ({ cents }) => cents,
    decode: (cents) => Object.assign(new Money(), { cents }),
  });
  const create = () => ({
    list: [{ n: 1 }],
    map: new Map([["a", [1]]]),
    set: new Set([1]),
    date: new Date(5),
    bytes: Buffer.from([1]),
    floats: new Float64Array([1]),
    money: new Money(),
    bare: Object.assign(Object.create(null), { n: 1 }),
    pattern: /a/g,
  });
  const changes: Record<string, (value: any) => unknown> = {
    list: (list) => list[0].n++,
    map: (map) => map.get("a").push(2),
    set: (set) => set.add(2),
    date: (date) => date.setTime(6),
    bytes: (bytes) => bytes[0]++,
    floats: (floats) => floats[0]++,
    money: (money) => money.cents++,
    bare: (bare) => delete bare.n,
  };
  const original: any = create();
  assert.equal(copyOf(copyOf(original), original), original);
  for (const [key, change] of Object.entries(changes)) {
    const copy = copyOf(original), expected: any = create();
    for (const each of [copy, expected]) change(each[key]);
    assert.deepEqual(original, create());
    const next = copyOf(copy, original);
    assert.deepEqual(next, expected);
    assert.deepEqual(
      Object.keys(next).filter((it) => next[it] !== Object(original)[it]),
      [key],
    );
  }
  const shared = [
    new Error(),
    () => {},
    createActor(createMachine({})),
  ];
  copyOf(shared).forEach((each, at) => assert.equal(each, shared[at]));
});

testKinds(
  kinds,
  "what a handler has enqueued happens only if it returns",
  async (cluster) => {
    const act = ({ enqueue, refuse, self }: any, { n, isRefused }: any) => {
      enqueue.sendTo(nodeOf(self).actor("listener").ref, { type: "hear", n });
      enqueue.emit({ type: "acted", n });
      enqueue.cancel("timer");
      enqueue.raise({ type: "ring", n }, { id: "timer", delay: 1_000 });
      if (isRefused) return refuse("no");
    };
    const note = ({ context }: any, { n }: any) => void context.all.push(n);
    const { node, actor } = await alone(
      cluster,
      fromHandlers({
        context: { all: [] },
        handlers: {
          act,
          ring: note,
          typo: ({ enqueue }) => enqueue.raise({ type: "rign" }),
        },
        work: { "act.slowly": act },
      }),
    );
    node.spawn(
      "listener",
      fromHandlers({ context: { all: [] }, handlers: { hear: note } }),
    );
    const emitted: number[] = [];
    const handle: any = cluster.kind === "named"
      ? node.actor(name)
      : node.actor(name, "1");
    handle.on("acted", ({ n }: any) => emitted.push(n));
    await cluster.advance(100);
    for (
      const [n, type] of ["act", "act.slowly", "act", "act.slowly"].entries()
    ) {
      await cluster.settle(shown(actor.ask({ type, n, isRefused: n > 1 })));
    }
    await cluster.advance(2_000);
    assert.deepEqual(emitted, [0, 1]);
    assert.deepEqual(await cluster.contextOf(node.actor("listener") as any), {
      all: [0, 1],
    });
    assert.deepEqual(await cluster.contextOf(actor), { all: [1] });
    assert.deepEqual(troublesOf(cluster), []);
    await assert.rejects(
      cluster.settle(actor.ask({ type: "typo" })),
      /Cannot raise rign/,
    );
  },
);

testKinds(kinds, "step throws once its handler has ended", async (cluster) => {
  let late: any;
  const { actor } = await alone(
    cluster,
    fromHandlers({
      context: {},
      work: { run: ({ step }) => void (late = step) },
    }),
  );
  await cluster.settle(actor.ask({ type: "run" }));
  await assert.rejects(
    cluster.settle(late("mail", assert.fail)),
    /its handler has ended/,
  );
});

testKinds(
  ["saved"],
  "work that was saved runs again after a kill, with the same ids",
  async (cluster) => {
    const ids: string[] = [];
    const machine = fromHandlers({
      context: { n: 0 },
      work: {
        async run({ context, step }) {
          await step("wait", ({ id }) => (ids.push(id), cluster.sleep(20_000)));
          context.n++;
        },
      },
    });
    const { host, actor } = await cluster.run(machine);
    actor.send({ type: "run" });
    await cluster.advance(100);
    await cluster.startHost(machine);
    cluster.kill(host);
    await cluster.advance(60_000);
    await cluster.contextOf(actor);
    await cluster.advance(21_000);
    assert.deepEqual(await cluster.contextOf(actor), { n: 1 });
    assert.deepEqual(ids, [ids[0], ids[0]]);
  },
);

Deno.test("a durable handler takes one commit and work two, and only a step uses the journal", async () => {
  await using cluster = new Cluster("durable");
  const store: any = cluster.store;
  let commits = 0, logCalls = 0;
  for (const method of ["append", "readLogs", "writeLogs"]) {
    const call = store[method].bind(store);
    store[method] = (given: unknown[], ...more: unknown[]) => {
      if (method === "append") commits += given.length;
      else logCalls++;
      return call(given, ...more);
    };
  }
  const add = ({ context }: any) => ++context.n,
    no = ({ refuse }: any) => refuse("no");
  const { actor } = await alone(
    cluster,
    fromHandlers({
      context: { n: 0 },
      handlers: { add, no },
      work: {
        slow: add,
        slowNo: no,
        stepping: ({ step }) => step("one", () => 1),
      },
    }),
  );
  await cluster.settle(actor.ask({ type: "add" }));
  const costs = [];
  for (const type of ["add", "no", "slow", "slowNo", "stepping"]) {
    commits = logCalls = 0;
    await cluster.settle(shown(actor.ask({ type })));
    await cluster.advance(200);
    costs.push([commits, logCalls]);
  }
  assert.deepEqual(costs, [[1, 0], [1, 0], [2, 0], [2, 0], [2, 2]]);
});

testKinds(
  kinds,
  "a mistake in a handler is logged, although its caller gets it too",
  async (cluster) => {
    const run = (_: unknown, { user }: any) => user.name;
    const { actor } = await alone(
      cluster,
      fromHandlers({ context: {}, handlers: { run }, work: { slow: run } }),
    );
    for (const type of ["run", "slow"]) {
      await assert.rejects(cluster.settle(actor.ask({ type })), TypeError);
      await cluster.advance(70_000);
      assert.match(troublesOf(cluster).join(), /name/);
      cluster.events.length = 0;
    }
  },
);

testKinds(
  ["durable"],
  "a refusal after a step is final, also if the work then throws",
  async (cluster) => {
    let runs = 0;
    const { actor } = await alone(
      cluster,
      fromHandlers({
        context: {},
        work: {
          async run({ refuse, step }) {
            runs++;
            await step("charge", () => false);
            throw refuse("declined");
          },
        },
      }),
    );
    assert.deepEqual(await cluster.settle(shown(actor.ask({ type: "run" }))), {
      reason: "declined",
    });
    assert.equal(runs, 1);
  },
);

testKinds(
  kinds,
  "with freeze, a handler can change its copy, and the committed context is frozen",
  async (cluster) => {
    const add = ({ context }: any) => context.all.push(1);
    const { actor } = await alone(
      cluster,
      fromHandlers({
        context: { all: [] },
        handlers: { add },
        work: { slow: add },
      }),
      { freeze: true },
    );
    const asks = ["add", "slow", "add"].map((type) => actor.ask({ type }));
    assert.deepEqual(await cluster.outcomes(asks), [1, 2, 3]);
    assert(Object.isFrozen((await cluster.contextOf(actor)).all));
  },
);
