import assert from "node:assert/strict";
import { fromDurable, refTo } from "rookery/durable";
import {
  type AnyEventObject,
  assign,
  createActor,
  createMachine,
  enqueueActions,
  fromPromise,
  sendTo,
  spawnChild,
} from "xstate";
import { deletionOf } from "../../src/durable/format/deletion.ts";
import { parseRecord } from "../../src/durable/format/record.ts";
import { Fleet, type FleetNode, keysUpTo } from "./fleet.ts";
import { isFullRun } from "../support/sim_scenario.ts";

/** Adds what it is sent to its input, and has `below` levels of children. */
const worker = createMachine({
  context: ({ input }: AnyEventObject) => ({
    below: 0,
    ...input,
    sum: input.sum.valueOf(),
  }),
  initial: "adding",
  entry: enqueueActions(({ context, enqueue }) => {
    if (context.below === 0) return;
    enqueue.spawnChild("worker", {
      id: "below",
      input: { sum: 0, below: context.below - 1 },
    });
  }),
  states: {
    adding: {
      on: {
        add: {
          actions: assign({
            sum: ({ context, event }) => context.sum + event.n,
          }),
        },
        finish: {
          target: "done",
          actions: sendTo(({ context }) => context.boss, { type: "note" }),
        },
        jam: "jammed",
      },
    },
    jammed: {
      invoke: { src: fromPromise(() => Promise.reject(new Error("jammed"))) },
    },
    done: { type: "final" },
  },
  output: ({ context }: AnyEventObject) => context.sum,
} as never, { actors: { worker: fromDurable("worker") } });

const log = (entry: (event: AnyEventObject) => unknown) =>
  assign({ log: ({ context, event }) => [...context.log, entry(event)] });

const bug = { isThere: false };

const boss = createMachine({
  context: { log: [] },
  initial: "idle",
  on: {
    note: { actions: log(() => "note") },
    tell: { actions: sendTo(refTo("worker", "other"), { type: "add" }) },
  },
  states: {
    idle: { on: { start: "waiting" } },
    waiting: {
      entry: sendTo("child", { type: "add", n: 1 }),
      invoke: {
        id: "child",
        src: "worker",
        input: ({ event, self }: AnyEventObject) => ({
          sum: 10,
          boss: self,
          ...event.input,
        }),
        onDone: {
          target: "idle",
          actions: log(({ output }) =>
            bug.isThere ? assert.fail("bug") : output
          ),
        },
        onError: { target: "idle", actions: log(({ error }) => error.message) },
      },
      on: {
        pass: {
          actions: sendTo(
            "child",
            ({ event }) => (event as AnyEventObject).event,
          ),
        },
        cancel: "idle",
      },
    },
  },
} as never, { actors: { worker: fromDurable<typeof worker>("worker") } });

/** A lone replica polls no store, so the minutes until an actor is parked cost little. */
const replicasForParking = isFullRun ? 2 : 1;

async function setUp(options = {}, replicas = 2) {
  const fleet = new Fleet();
  const host = (replica: FleetNode) => {
    replica.node.host("boss", boss, options);
    replica.node.host("worker", worker, options);
    return replica;
  };
  const hosts = (await fleet.several(replicas)).map(host);
  const a = hosts[0]!, b = hosts.at(-1)!;
  const parent = b.node.actor("boss", "1");
  const ask = async (type: string, more = {}) => {
    await fleet.sim.settle(parent.ask({ type, ...more }));
    await fleet.pass(3_000);
  };
  return {
    fleet,
    host,
    a,
    b,
    parent,
    ask,
    pass: (type: string, more = {}) =>
      ask("pass", { event: { type, ...more } }),
    logged: async () => (await fleet.sim.settle(parent.snapshot())).context.log,
    workers: async () =>
      (await fleet.store.list({ type: "worker", limit: 9_999 })).map(({ id }) =>
        id
      ),
    handle: (id: string) => b.node.actor("worker", id.slice("worker/".length)),
  };
}

Deno.test("a child gets its input and events in order, its parent gets its events and then its output, and it is deleted", async () => {
  const { fleet, ask, pass, logged, workers } = await setUp();
  await ask("start");
  await pass("add", { n: 5 });
  await pass("finish");
  assert.deepEqual([await logged(), await workers()], [["note", 16], []]);
  assert.deepEqual(await fleet.store.due(Infinity, 9), []);
});

Deno.test("a waiting parent has no holder, and both sides say whom they wait for", async () => {
  const { fleet, parent, ask, workers, handle } = await setUp();
  await ask("start");
  const [id = ""] = await workers();
  const { head, dueAtMs } = (await fleet.store.load("boss/1"))!;
  assert.deepEqual([head!.holder, dueAtMs], [null, null]);
  const own = await fleet.sim.settle(parent.waiting());
  assert.deepEqual(own.children, [id]);
  assert.match(own.text, /^Waits for its child worker\/.*, or for the event/);
  const theirs = await fleet.sim.settle(handle(id).waiting());
  assert.equal(theirs.parent, "boss/1");
  assert.match(theirs.text, /It belongs to boss\/1$/);
});

for (const how of ["leaving the state", "deleting the parent", "the command"]) {
  Deno.test(`${how} deletes a child and its children, and nothing brings them back`, async () => {
    const { fleet, parent, ask, workers, handle } = await setUp();
    await ask("start", { input: { below: 3 } });
    await fleet.pass(5_000);
    const ids = await workers();
    assert.equal(ids.length, 4);
    if (how === "leaving the state") await ask("cancel");
    else if (how === "deleting the parent") {
      await fleet.sim.settle(parent.delete());
    } else {
      await fleet.store.append([
        deletionOf("boss/1", (await fleet.store.load("boss/1"))!, ""),
      ]);
    }
    await fleet.pass(8_000);
    const late = handle(ids[0]!);
    await assert.rejects(fleet.sim.settle(late.ask({ type: "add" })), {
      code: "noproc",
    });
    await assert.rejects(fleet.sim.settle(late.create({ sum: 1 })), {
      code: "noproc",
    });
    await late.enqueue({ type: "add", n: 1 });
    await fleet.pass(3_000);
    assert.deepEqual(
      [await workers(), await fleet.store.due(Infinity, 9)],
      [[], []],
    );
    await ask("start");
    assert.ok(!ids.includes((await workers())[0]!));
  });
}

Deno.test("a child that is deleted, or can't start, reaches onError", async () => {
  const { fleet, ask, logged, workers, handle } = await setUp();
  await ask("start");
  const [id = ""] = await workers();
  await fleet.sim.settle(handle(id).delete());
  await fleet.pass(3_000);
  await ask("start", { input: { sum: null } });
  const [deleted, broken, ...more] = await logged();
  assert.deepEqual(
    [deleted, more, await workers()],
    [`${id} was deleted`, [], []],
  );
  assert.match(broken, /valueOf/);
});

Deno.test("a parked child is deleted at once, although events wait for it", async () => {
  const { fleet, parent, ask, pass, workers } = await setUp(
    {},
    replicasForParking,
  );
  await ask("start");
  await pass("jam");
  await fleet.pass(600_000);
  assert.equal(
    (await fleet.store.list({ status: "parked", limit: 9 })).length,
    1,
  );
  const event = { type: "add", n: 1 };
  await fleet.sim.settle(
    Promise.all(keysUpTo(300).map(() => parent.ask({ type: "pass", event }))),
  );
  await fleet.pass(2_000);
  await ask("cancel");
  assert.deepEqual(await workers(), []);
});

Deno.test("signals that wait don't keep other events from their inboxes", async () => {
  const { fleet, ask, pass } = await setUp({}, replicasForParking);
  await ask("start");
  await pass("jam");
  await fleet.pass(600_000);
  await pass("add", { n: 1 });
  await ask("tell");
  const { bookkeeping } = parseRecord(
    (await fleet.store.load("boss/1"))!.state,
  );
  assert.deepEqual(
    [bookkeeping.outbox.length, bookkeeping.inboxTypes],
    [1, [
      "worker",
    ]],
  );
});

Deno.test("an output outlasts an onDone that throws, and arrives once after a retry", async () => {
  const { fleet, parent, ask, pass, logged } = await setUp(
    {},
    replicasForParking,
  );
  await ask("start");
  bug.isThere = true;
  await pass("finish");
  await fleet.pass(600_000);
  bug.isThere = false;
  assert.equal((await fleet.sim.settle(parent.waiting())).for, "operator");
  await fleet.sim.settle(parent.retry());
  await fleet.pass(60_000);
  assert.deepEqual(await logged(), ["note", 11]);
});

for (const isThere of [false, true]) {
  Deno.test(`an output that is too large for the parent reaches onError${isThere ? ", also if onDone throws" : ""}`, async () => {
    const fleet = new Fleet(), { node } = await fleet.start();
    node.host(
      "worker",
      createMachine({ type: "final", output: () => "é".repeat(70_000) }),
    );
    node.host("boss", boss);
    const parent = node.actor("boss", "1");
    // There is room for the first output.
    for (const throws of [false, isThere]) {
      bug.isThere = throws;
      await fleet.sim.settle(parent.ask({ type: "start" }));
      await fleet.pass(3_000);
    }
    bug.isThere = false;
    const { log } = (await fleet.sim.settle(parent.snapshot())).context;
    assert.match(
      String(log[1]),
      /^The output of worker.* is too large for its parent/,
    );
    assert.deepEqual(await fleet.store.list({ type: "worker", limit: 1 }), []);
  });
}

Deno.test("a deployment keeps the children", async () => {
  const { fleet, host, a, b, ask, workers } = await setUp();
  await ask("start");
  const before = await workers();
  await fleet.sim.settle(Promise.all([a.node.stop(), b.node.stop()]));
  const parent = host(await fleet.start()).node.actor("boss", "1");
  await fleet.pass(3_000);
  assert.deepEqual(await workers(), before);
  await fleet.sim.settle(
    parent.ask({ type: "pass", event: { type: "finish" } }),
  );
  await fleet.pass(3_000);
  assert.deepEqual((await fleet.sim.settle(parent.snapshot())).context.log, [
    "note",
    11,
  ]);
});

Deno.test("a deployment that swaps a running child for other logic damages nothing", async () => {
  const { fleet, a, b, parent, ask, pass, logged, workers } = await setUp();
  const deploy = (machine: typeof boss) =>
    [a, b].forEach(({ node }) => node.host("boss", machine, { replace: true }));
  await ask("start");
  const promise = fromPromise(() => Promise.resolve("promise"));
  deploy(boss.provide({ actors: { worker: promise } }));
  await assert.rejects(
    fleet.sim.settle(parent.snapshot()),
    /another kind of logic/,
  );
  assert.equal((await workers()).length, 1);
  deploy(boss);
  await pass("finish");
  assert.deepEqual(await logged(), ["note", 11]);
});

Deno.test("a child's machine can take the place of fromDurable in a plain test", () => {
  const parent = createActor(boss.provide({ actors: { worker } })).start();
  parent.send({ type: "start" });
  parent.send({ type: "pass", event: { type: "finish" } });
  assert.deepEqual(parent.getSnapshot().context.log, ["note", 11]);
});

Deno.test("a parent can have 500 children, and they go when it finishes", async () => {
  const { fleet, a, workers } = await setUp();
  const more = (count: number) =>
    enqueueActions(({ enqueue }) => {
      for (const key of keysUpTo(count)) {
        enqueue.spawnChild("worker", {
          id: `${count}.${key}`,
          input: { sum: 0 },
        });
      }
    });
  a.node.host(
    "fan",
    createMachine(
      {
        entry: more(500),
        initial: "open",
        states: {
          open: { on: { more: { actions: more(1) }, end: "done" } },
          done: { type: "final" },
        },
      },
      { actors: { worker: fromDurable("worker") } },
    ),
    { deleteDoneAfterMs: 0 },
  );
  const fan = a.node.actor("fan", "1");
  await assert.rejects(
    fleet.sim.settle(fan.ask({ type: "more" })),
    /can have 500 durable children/,
  );
  await fleet.pass(5_000);
  assert.equal((await workers()).length, 500);
  await fleet.sim.settle(fan.ask({ type: "end" }));
  await fleet.pass(70_000);
  assert.deepEqual([await workers(), await a.node.count("fan")], [[], 0]);
});

Deno.test("outside a durable actor, fromDurable says what works", () => {
  let error: unknown;
  const actor = createActor(
    createMachine({ entry: spawnChild(fromDurable("worker")) }),
  );
  actor.subscribe({ error: (thrown) => error = thrown });
  actor.start();
  assert.match(
    String(error),
    /Only a durable actor can start a durable worker/,
  );
  assert.throws(() => fromDurable(worker as never), /name of a hosted type/);
});

Deno.test("refTo reaches a durable actor from hosted and spawned machines, also from a stored context", async () => {
  const fleet = new Fleet();
  const { node } = await fleet.start();
  const teller = createMachine({
    context: { to: refTo("counter", "c") },
    on: {
      now: { actions: sendTo(refTo("counter", "c"), { type: "add" }) },
      later: {
        actions: sendTo(
          ({ context }) => context.to,
          { type: "add" },
          { delay: 60_000 },
        ),
      },
    },
  });
  node.host("teller", teller);
  for (
    const actor of [node.actor("teller", "1"), node.spawn("plain", teller)]
  ) {
    for (const type of ["now", "later"]) {
      await fleet.sim.settle(
        (actor as ReturnType<typeof node.spawn>).ask({ type }),
      );
    }
  }
  await fleet.pass(70_000);
  assert.equal(
    (await fleet.sim.settle(node.actor("counter", "c").snapshot())).context.n,
    4,
  );
  assert.throws(
    () => refTo("counter", "c").send({ type: "add" }),
    /without a node/,
  );
  assert.throws(() => refTo("counter", 7 as never), /must be a string/);
});

Deno.test("a child that no longer fits its machine is deleted with its parent, and so are its children", async () => {
  const { fleet, a, b, parent, ask, workers } = await setUp();
  await ask("start", { input: { below: 1 } });
  assert.equal((await workers()).length, 2);
  const other = createMachine({ initial: "other", states: { other: {} } });
  for (const { node } of [a, b]) node.host("worker", other, { replace: true });
  await fleet.sim.settle(parent.delete());
  await fleet.pass(5_000);
  assert.deepEqual(await workers(), []);
});

Deno.test("a child gets its events although the same turn starts and stops it", async () => {
  const fleet = new Fleet(),
    { node } = await fleet.start(),
    seen: number[] = [];
  const add = { actions: ({ event }: AnyEventObject) => seen.push(event.n) };
  node.host("worker", createMachine({ on: { add } } as never));
  node.host("boss", boss);
  for (const type of ["start", "cancel"]) {
    node.actor("boss", "1").send({ type });
  }
  await fleet.pass(5_000);
  assert.deepEqual(seen, [1]);
  assert.deepEqual(await fleet.store.list({ type: "worker", limit: 1 }), []);
});

Deno.test("create refuses a function in place of its options", async () => {
  const fleet = new Fleet(), { node } = await fleet.start();
  node.host("boss", boss);
  const created = node.actor("boss", "1").create({}, (() => {}) as never);
  await assert.rejects(fleet.sim.settle(created), /given as { transaction }/);
});
