/**
 * Timers and events go in the order of their times, and a call follows its node's `enqueue`, in every store.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any -- each test has its own machine
import assert from "node:assert/strict";
import { fromHandlers, type Node, postpone, startNode } from "rookery";
import {
  type DurableStore,
  fromDurable,
  MemoryStore,
  PostgresStore,
  SqliteStore,
} from "rookery/durable";
import { simulation } from "rookery/sim";
import {
  type AnyStateMachine,
  assign,
  createMachine,
  fromPromise,
  sendTo,
} from "xstate";
import { Enqueued } from "../../src/durable/caller/enqueued.ts";
import { DataRefused } from "../../src/durable/store/append_rows.ts";
import { worldAt } from "../compat/stored/bank.ts";
import { needs } from "../support/needs.ts";
import { patienceMs } from "../support/netns_process.ts";
import { PostgresServer } from "../support/postgres.ts";
import { delayBy, hang, intercepted } from "../support/store_link.ts";
import { Replicas } from "./replicas.ts";
import { someOf } from "../support/sim_scenario.ts";
import { unchanged } from "../support/migrations.ts";

const patient = { timeoutMs: patienceMs };
const hourMs = 3_600_000;

let folder: string;
let server: PostgresServer | undefined;
Deno.test.beforeAll(async () => {
  folder = await Deno.makeTempDir();
});
Deno.test.afterAll(async () => {
  await server?.[Symbol.asyncDispose]();
  await Deno.remove(folder, { recursive: true });
});

/** Starts a node so many hours after a midnight, lets `use` work with it, and stops it. Between two of them, no node runs. */
type At = (
  hours: number,
  use: (node: Node) => Promise<unknown>,
) => Promise<void>;

function testStores(name: string, run: (at: At) => Promise<void>): void {
  const settingsOf = (store: DurableStore) => ({
    topologies: {},
    warnings: false,
    drain_ms: 0,
    durable: { store, lease_ms: patienceMs },
  });
  Deno.test(`memory: ${name}`, () => {
    const sim = simulation({ seed: 1 }), memory = new MemoryStore();
    const store = intercepted(memory, delayBy(sim.clock, 5));
    const startMs = sim.clock.wallMs();
    let count = 0;
    return run(async (hours, use) => {
      const leftMs = startMs + hours * hourMs - sim.clock.wallMs();
      await sim.advanceAsync(Math.max(0, leftMs));
      const world = sim.host(`10.0.0.${++count}`);
      const node = await sim.settle(startNode(settingsOf(store), world));
      await sim.settle(use(node).finally(() => node.stop()));
    });
  });
  for (const kind of someOf(name, ["SQLite", "PostgreSQL"])) {
    const ignore = kind !== "SQLite" && needs("postgres");
    Deno.test(`${kind}: ${name}`, { ignore }, async () => {
      await using store = kind === "SQLite"
        ? new SqliteStore(`${folder}/${crypto.randomUUID()}.db`)
        : new PostgresStore(
          await (server ??= await PostgresServer.start()).newSchema(),
        );
      await run(async (hours, use) => {
        const world = worldAt(Date.UTC(2020, 0, 1) + hours * hourMs);
        const node = await startNode(settingsOf(store), world);
        await use(node).finally(() => node.stop());
      });
    });
  }
}

function machineOf(config: object, actors: object = {}): AnyStateMachine {
  return createMachine(config as never, { actors } as never);
}

/** Hosts a machine, and returns one of its actors. */
function hosted(node: Node, machine: AnyStateMachine, options = {}): any {
  node.host("m", machine, options);
  return node.actor("m", "1");
}

function enqueue(node: Node, type: string, count = 1): Promise<unknown> {
  const actor = node.actor("m", "1");
  return Promise.all(
    Array.from({ length: count }, () => actor.enqueue({ type })),
  );
}

const add = { actions: assign({ n: ({ context }: any) => context.n + 1 }) };

/** Counts `add` and `bill` for ten hours. */
const counter = machineOf({
  context: { n: 0 },
  on: { look: { actions: () => {} } },
  initial: "open",
  states: {
    open: { after: { [10 * hourMs]: "closed" }, on: { add, bill: add } },
    closed: {},
  },
});

/** Unlike a read, an event waits for overdue timers. */
async function look(actor: any): Promise<[unknown, unknown]> {
  const { value, context } = await actor.ask({ type: "look" }, patient);
  return [value, context.n];
}

for (const count of [1, 600]) {
  testStores(
    `after an outage, a deadline goes between ${count} earlier events and the later ones`,
    async (at) => {
      await at(0, (node) => hosted(node, counter).create());
      await at(9, (node) => enqueue(node, "add", count));
      await at(11, (node) => enqueue(node, "add", 2));
      await at(12, async (node) => {
        assert.deepEqual(await look(hosted(node, counter)), ["closed", count]);
      });
    },
  );
}

testStores(
  "a missed occurrence goes before a later timer, although a still later event was stored first",
  async (at) => {
    await at(0, async (node) => {
      const actor = hosted(node, counter);
      await actor.schedule("early", { cron: "0 9 * * *" }, { type: "bill" });
      await actor.schedule("late", { cron: "0 11 * * *" }, { type: "bill" });
    });
    await at(11, (node) => enqueue(node, "add"));
    await at(12, async (node) => {
      assert.deepEqual(await look(hosted(node, counter)), ["closed", 1]);
    });
  },
);

/** An order with one deadline for all its states. */
function orderOf(charge: unknown, deadline: unknown = "expired") {
  return machineOf(
    {
      on: { look: { actions: () => {} } },
      initial: "open",
      states: {
        open: {
          after: { [10 * hourMs]: deadline },
          initial: "unpaid",
          states: {
            unpaid: { on: { pay: "charging" } },
            charging: { invoke: { src: "charge" } },
          },
        },
        expired: {},
      },
    },
    { charge },
  );
}

for (const kind of ["promise", "limited promise", "durable child"]) {
  testStores(`no ${kind} starts that a missed timer cancels`, async (at) => {
    let charges = 0;
    const charge = fromPromise(() => Promise.resolve(++charges));
    const order = orderOf(
      kind === "durable child" ? fromDurable("payment") : charge,
    );
    const work = kind === "limited promise" && { charge: { concurrency: 2 } };
    const host = (node: Node) => {
      node.host(
        "payment",
        machineOf({ invoke: { src: "charge" } }, { charge }),
      );
      return hosted(node, order, work ? { work } : {});
    };
    await at(0, (node) => host(node).create());
    await at(9, async (node) => {
      await enqueue(node, "pay");
      await enqueue(node, "look", 300);
    });
    await at(12, async (node) => {
      const actor = host(node);
      assert.equal((await look(actor))[0], "expired");
      while ((await actor.waiting(patient)).for !== "event") await look(actor);
    });
    assert.equal(charges, 0);
  });
}

/** Has ten hours for two children, and notes what it gets in that time. */
const foreman = machineOf(
  {
    context: { n: [] },
    on: { look: { actions: () => {} } },
    initial: "open",
    states: {
      open: {
        after: { [10 * hourMs]: "closed" },
        invoke: ["a", "b"].map((id) => ({
          id,
          src: "part",
          input: ({ self }: any) => ({ id, parent: self }),
          onDone: { actions: note(() => `${id} done`) },
        })),
        on: { add: { actions: note(({ id = "add" }) => id) } },
      },
      closed: {},
    },
  },
  { part: fromDurable("part") },
);

function note(textOf: (event: any) => string) {
  return assign({
    n: ({ context, event }: any) => [...context.n, textOf(event)],
  });
}

const part = machineOf({
  context: ({ input }: any) => input,
  initial: "busy",
  states: {
    busy: {
      on: {
        finish: "done",
        report: {
          actions: sendTo(
            ({ context }: any) => context.parent,
            ({ context }: any) => ({ type: "add", id: context.id }),
          ),
        },
      },
    },
    done: { type: "final" },
  },
});

testStores(
  "after an outage of a parent, its deadline follows what its children sent in time",
  async (at) => {
    const keys: Record<string, string> = {};
    const tell = (type: string, id: string) => (node: Node) => {
      node.host("part", part);
      return node.actor("part", keys[id]!).ask({ type }, patient);
    };
    await at(0, async (node) => {
      node.host("part", part);
      const parent = hosted(node, foreman);
      await parent.create();
      while (await node.count("part") < 2) await look(parent);
      for (const { key } of (await node.list("part")).actors) {
        keys[(await node.actor("part", key).snapshot()).context.id] = key;
      }
    });
    await at(5, tell("report", "b"));
    await at(6, (node) => enqueue(node, "add"));
    await at(7, tell("report", "a"));
    await at(8, tell("finish", "a"));
    await at(11, tell("finish", "b"));
    await at(12, async (node) => {
      node.host("part", part);
      const parent = hosted(node, foreman);
      const expected = ["closed", ["b", "add", "a", "a done"]];
      assert.deepEqual(await look(parent), expected);
      while (await node.count("part") > 0) await look(parent);
      assert.deepEqual(await look(parent), expected);
    });
  },
);

for (const restarts of [false, true]) {
  testStores(
    `interrupted work ${
      restarts ? "restarts if its" : "stays stopped unless its"
    } missed timer leaves it alone`,
    async (at) => {
      let starts = 0;
      const order = orderOf(
        fromPromise(() => (starts++, hang())),
        restarts ? { actions: () => {} } : "expired",
      );
      await at(0, (node) => hosted(node, order).ask({ type: "pay" }, patient));
      await at(9, (node) => enqueue(node, "look"));
      await at(12, (node) => look(hosted(node, order)));
      assert.equal(starts, restarts ? 2 : 1);
    },
  );
}

/** Collects rows, and flushes them after the turn of the first. `more` adds to its root. */
function batcherOf(onFlush: (count: number) => void, more = {}) {
  const flush = [
    ({ context }: any) => onFlush(context.n),
    assign({ n: 0 }),
  ];
  return machineOf({
    ...more,
    context: { n: 0 },
    on: { look: { actions: () => {} } },
    initial: "empty",
    states: {
      empty: { on: { row: { ...add, target: "collecting" } } },
      collecting: {
        on: { row: add },
        after: { 0: { target: "empty", actions: flush } },
      },
    },
  });
}

for (const hasDeadline of [false, true]) {
  testStores(
    `a timer that is set during a backlog takes turns with it${
      hasDeadline ? ", also while an earlier one waits" : ""
    }`,
    async (at) => {
      const sizes: number[] = [], all = Promise.withResolvers<void>();
      const batcher = batcherOf(
        (size) => {
          sizes.push(size);
          if (sizes.reduce((a, b) => a + b) === 800) all.resolve();
        },
        hasDeadline ? { after: { [10 * hourMs]: { actions: () => {} } } } : {},
      );
      await at(0, (node) => hosted(node, batcher).create());
      await at(9, (node) => enqueue(node, "row", 800));
      await at(12, (node) => (hosted(node, batcher), all.promise));
      assert.ok(sizes.length >= 3, `${sizes}`);
    },
  );
}

testStores(
  "a backlog doesn't overflow a state whose flush waits for a missed timer",
  async (at) => {
    let flushed = 0;
    const flush = fromPromise(({ input }: any) =>
      Promise.resolve(flushed += input)
    );
    const keep = assign(({ context }: any) => ({
      rows: [...context.rows, "x".repeat(300)],
    }));
    const hub = machineOf(
      {
        context: { rows: [] },
        after: { [10 * hourMs]: { actions: () => {} } },
        on: { row: { actions: keep }, look: { actions: () => {} } },
        initial: "idle",
        states: {
          idle: {
            always: {
              guard: ({ context }: any) => context.rows.length > 0,
              target: "flushing",
              actions: assign(({ context }: any) => ({
                n: context.rows.length,
                rows: [],
              })),
            },
          },
          flushing: {
            invoke: {
              src: "flush",
              input: ({ context }: any) => context.n,
              onDone: "idle",
            },
          },
        },
      },
      { flush },
    );
    await at(0, (node) => hosted(node, hub).create());
    await at(9, (node) => enqueue(node, "row", 1_500));
    await at(12, async (node) => {
      const actor = hosted(node, hub);
      await enqueue(node, "look");
      await look(actor);
      await actor.waitFor(({ value }: any) => value === "idle", patient);
    });
    assert.equal(flushed, 1_500);
  },
);

testStores("a timer doesn't wait for events that wait for it", async (at) => {
  let sent = 0;
  const all = Promise.withResolvers<void>();
  const send = () => ++sent === 5 && all.resolve();
  const mailer = machineOf({
    initial: "pausing",
    states: {
      pausing: { on: { mail: postpone }, after: { [10 * hourMs]: "ready" } },
      ready: { on: { mail: { actions: send } } },
    },
  });
  await at(0, (node) => hosted(node, mailer).create());
  await at(9, (node) => enqueue(node, "mail", 5));
  await at(12, (node) => {
    hosted(node, mailer, { postponedMax: 2 });
    return all.promise;
  });
});

testStores(
  "a full actor finds a timely event before its deadline",
  async (at) => {
    const machine = machineOf({
      on: { look: { actions: () => {} } },
      initial: "trial",
      states: {
        trial: {
          on: { job: postpone, cancel: "cancelled" },
          after: { [10 * hourMs]: "charged" },
        },
        charged: {},
        cancelled: { on: { job: {} } },
      },
    });
    await at(0, (node) => hosted(node, machine).create());
    await at(9, async (node) => {
      await enqueue(node, "job", 600);
      await enqueue(node, "cancel");
    });
    await at(12, async (node) => {
      const [value] = await look(hosted(node, machine, { postponedMax: 2 }));
      assert.equal(value, "cancelled");
    });
  },
);

testStores("a read doesn't wait for a timer behind a backlog", async (at) => {
  await at(0, (node) => hosted(node, counter).create());
  await at(9, (node) => enqueue(node, "add", 600));
  await at(12, async (node) => {
    const actor = hosted(node, counter);
    assert.equal((await actor.snapshot(patient)).value, "open");
    assert.deepEqual(await look(actor), ["closed", 600]);
  });
});

testStores(
  "each call follows the events that its node has enqueued",
  (at) =>
    at(0, async (node) => {
      const actor = hosted(node, counter);
      await enqueue(node, "add");
      assert.equal((await actor.snapshot(patient)).context.n, 1);
      await enqueue(node, "add", 600);
      assert.deepEqual(await look(actor), ["open", 601]);
      await enqueue(node, "add");
      await actor.delete(patient);
      await enqueue(node, "look");
      assert.deepEqual(await look(actor), ["open", 0]);
    }),
);

testStores(
  "a handler runs after one whose event was enqueued",
  (at) =>
    at(0, async (node) => {
      const actor = hosted(
        node,
        fromHandlers({
          context: { to: "old" },
          handlers: { ship: ({ context }) => context.to },
          work: {
            async move({ context, step }) {
              context.to = await step("find", () => "new");
            },
          },
        }),
      );
      await actor.create();
      await enqueue(node, "move");
      assert.equal(await actor.ask({ type: "ship" }, patient), "new");
    }),
);

/** A host whose calls of the store take `link.delayMs`, and a node that only calls. */
async function startPair(
  shop: Replicas,
  machine: AnyStateMachine,
  options = {},
) {
  const { sim, store } = shop, link = { delayMs: 20 };
  const slow = intercepted(
    store,
    (call) => delayBy(sim.clock, link.delayMs)(call),
  );
  const host = await shop.start(slow), web = await shop.start();
  const near = hosted(host, machine, options);
  await sim.settle(near.create());
  return { sim, link, slow, host, web, near, far: web.actor("m", "1") as any };
}

Deno.test("an event that is sent just before a punctual timer goes first", async () => {
  await using shop = new Replicas();
  const machine = machineOf({
    initial: "trial",
    states: {
      trial: { after: { 20_000: "charged" }, on: { cancel: "cancelled" } },
      charged: {},
      cancelled: {},
    },
  });
  const { sim, near } = await startPair(shop, machine);
  const { dueAtMs } = (await shop.store.load("m/1"))!;
  await sim.advanceAsync(dueAtMs! - sim.clock.wallMs() - 1);
  const body = `@\t\t${sim.clock.wallMs()}\n!{"type":"cancel"}`;
  await shop.store.addLetter({ to: "m/1", body });
  await sim.advanceAsync(5_000);
  assert.equal((await sim.settle<any>(near.snapshot())).value, "cancelled");
});

Deno.test("a result that has come in time goes before the deadline, although the store was slow", async () => {
  await using shop = new Replicas();
  const { sim } = shop;
  const charge = fromPromise(() => delayBy(sim.clock, 500)(async () => {}));
  const machine = machineOf(
    {
      on: { look: { actions: assign({ n: 1 }) } },
      initial: "charging",
      states: {
        charging: {
          invoke: { src: "charge", onDone: "paid" },
          after: { 1_000: "expired" },
        },
        paid: {},
        expired: {},
      },
    },
    { charge },
  );
  const { link, near } = await startPair(shop, machine);
  link.delayMs = 1_500;
  near.send({ type: "look" });
  await sim.advanceAsync(100);
  link.delayMs = 20;
  await sim.advanceAsync(5_000);
  assert.equal((await sim.settle<any>(near.snapshot())).value, "paid");
});

Deno.test("an event without a time follows an overdue timer, unless an event behind it came in time", async () => {
  for (const isFollowed of [false, true]) {
    await using shop = new Replicas();
    const { sim, host, web } = await startPair(shop, counter);
    await sim.settle(host.stop());
    await shop.store.addLetter({ to: "m/1", body: '!{"type":"add"}' });
    if (isFollowed) await sim.settle(enqueue(web, "add"));
    await sim.settle(web.stop());
    await sim.advanceAsync(11 * hourMs);
    const found = await sim.settle(look(hosted(await shop.start(), counter)));
    assert.deepEqual(found, ["closed", isFollowed ? 2 : 0]);
  }
});

/** Counts `add`, and has a timer of 100 ms that never ends. */
function tickerOf(onTick: () => void = () => {}, more = {}, actors = {}) {
  const tick = { target: "on", reenter: true, actions: onTick };
  return machineOf({
    context: { n: 0 },
    on: { add, look: { actions: () => {} }, ...more },
    initial: "on",
    states: { on: { after: { 100: tick } } },
  }, actors);
}

Deno.test("ticks and calls take turns with a backlog that is newer than the tick", async () => {
  await using shop = new Replicas();
  const { sim, link, web, near } = await startPair(shop, tickerOf());
  link.delayMs = 150;
  await sim.settle(enqueue(web, "add", 3_000));
  await sim.advanceAsync(1_500);
  const [, n] = await sim.settle(look(near));
  assert.ok(n as number > 0 && n as number < 3_000, `${n} events`);
});

Deno.test("a timer that is set during a backlog takes turns with it after a restart with a migration", async () => {
  await using shop = new Replicas();
  const { sim } = shop, slow = intercepted(shop.store, delayBy(sim.clock, 150));
  const web = await shop.start(), host = await shop.start(slow);
  await sim.settle(enqueue(web, "add", 2_000));
  hosted(host, counter);
  for (let ms = 0; !await shop.store.load("m/1"); ms += 50) {
    assert.ok(ms < 10_000, "the actor starts");
    await sim.advanceAsync(50);
  }
  shop.kill(host);
  await sim.settle(web.stop());
  await sim.advanceAsync(11 * hourMs);
  const options = { migrate: unchanged };
  const next = machineOf({ ...counter.config, version: "2" });
  const actor = hosted(await shop.start(slow), next, options);
  const [value, n] = await sim.settle(look(actor));
  assert.ok(value === "closed" && n as number < 2_000, `${n} events`);
});

Deno.test("a promise starts although a slow store makes each timer late", async () => {
  await using shop = new Replicas();
  let starts = 0;
  const region = (ms: number) => ({
    initial: "on",
    states: { on: { after: { [ms]: { target: "on", reenter: true } } } },
  });
  const machine = machineOf(
    {
      type: "parallel",
      states: {
        a: region(10),
        b: region(70),
        job: {
          initial: "idle",
          states: {
            idle: { on: { go: "busy" } },
            busy: { invoke: { src: "job" } },
          },
        },
      },
    },
    { job: fromPromise(() => (starts++, hang())) },
  );
  const { sim, link, near } = await startPair(shop, machine);
  link.delayMs = 1_200;
  near.send({ type: "go" });
  await sim.advanceAsync(20_000);
  assert.equal(starts, 1);
  link.delayMs = 1;
});

Deno.test("a call follows its event at another node, and not the traffic that never pauses behind it", async () => {
  await using shop = new Replicas();
  const machine = tickerOf(undefined, {
    mark: { actions: assign({ marked: true }) },
  });
  const { sim, link, web, far } = await startPair(shop, machine);
  link.delayMs = 100;
  const flood = await shop.start();
  await sim.settle(enqueue(flood, "add", 600));
  await sim.settle(enqueue(web, "mark"));
  let context: any;
  void far.snapshot(patient).then((found: any) => context = found.context);
  for (let round = 0; !context; round++) {
    assert.ok(round < 40, "the call is answered");
    await sim.settle(enqueue(flood, "add", 300));
    await sim.advanceAsync(300);
  }
  assert.equal(context.marked, true);
  link.delayMs = 1;
});

Deno.test("a call doesn't wait for an enqueued event that a full or parked actor can't take", async () => {
  await using shop = new Replicas();
  const machine = machineOf(
    {
      on: { job: postpone, look: { actions: () => {} } },
      initial: "idle",
      states: {
        idle: { on: { go: "failing" } },
        failing: { invoke: { src: "fail" } },
      },
    },
    { fail: fromPromise(() => Promise.reject(new Error("broken"))) },
  );
  const options = {
    postponedMax: 1,
    work: { fail: { attempts: 1 } },
  };
  const { sim, host, near } = await startPair(shop, machine, options);
  await sim.settle(enqueue(host, "job", 3));
  await sim.settle(near.ask({ type: "go" }));
  await sim.advanceAsync(15_000);
  await sim.settle(enqueue(host, "job"));
  await assert.rejects(sim.settle(near.ask({ type: "look" })), {
    code: "parked",
  });
});

Deno.test("timers and calls don't wait for an event whose step the store refuses", async () => {
  await using shop = new Replicas();
  const { sim, store } = shop;
  let ticks = 0;
  const picky = intercepted(store, async (call, method, [appends]) => {
    await delayBy(sim.clock, 5)(async () => {});
    const isBad = method === "append" &&
      JSON.stringify(appends).includes("marked");
    if (isBad) throw new DataRefused("a constraint");
    return await call();
  });
  const machine = tickerOf(() => ticks++, {
    mark: { actions: assign({ marked: true }) },
  });
  const host = await shop.start(picky), actor = hosted(host, machine);
  await sim.settle(actor.create());
  await sim.settle(enqueue(host, "mark"));
  assert.equal(
    (await sim.settle<any>(actor.ask({ type: "add" }))).context.n,
    1,
  );
  ticks = 0;
  await sim.advanceAsync(3_000);
  assert.ok(ticks > 0);
});

Deno.test("a node that has enqueued for too many actors remembers their types", () => {
  const enqueued = new Enqueued();
  enqueued.add("a/1", 5);
  const first = enqueued.latestMs("a/1")!;
  enqueued.add("a/1", 5);
  enqueued.followed("a/1", first);
  assert.ok(enqueued.latestMs("a/1")! > first);
  enqueued.followed("a/1", enqueued.latestMs("a/1")!);
  assert.equal(enqueued.latestMs("a/1"), undefined);
  for (let n = 0; n <= 50_000; n++) enqueued.add(`a/${n}`, 10);
  assert.ok(enqueued.latestMs("a/0")! >= 10);
  assert.equal(enqueued.latestMs("b/0"), undefined);
});
