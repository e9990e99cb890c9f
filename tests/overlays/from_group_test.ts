/**
 * `fromGroup` in each kind of actor.
 *
 * @module
 */
import assert from "node:assert/strict";
import { assign, createMachine } from "xstate";
import {
  type ActorHandle,
  fromGroup,
  type GroupEvent,
  type Node,
  registerClass,
  startNode,
} from "../../mod.ts";
import { MemoryStore } from "../../src/durable/mod.ts";
import { simulation } from "../../src/sim/mod.ts";
import { isFullRun, scenario, someOf } from "../support/sim_scenario.ts";

class Gadget {}
registerClass("from_group_test.Gadget", Gadget, {
  encode: () => 0,
  decode: () => assert.fail("Cannot read a Gadget"),
});

const device = createMachine({
  types: {} as {
    context: { n: unknown };
    events: { type: "set"; n: unknown } | { type: "garble" };
  },
  context: { n: 0 },
  on: {
    set: { actions: assign({ n: ({ event }) => event.n }) },
    garble: { actions: assign({ n: () => new Gadget() }) },
  },
});

interface Board {
  values: Record<string, unknown>;
  left: number;
  snapshots: number;
}

const board = createMachine({
  types: {} as {
    context: Board;
    events: GroupEvent<typeof device> | { type: "close" };
  },
  context: { values: {}, left: 0, snapshots: 0 },
  initial: "open",
  states: {
    open: { invoke: { src: fromGroup("devices") }, on: { close: "closed" } },
    closed: {},
  },
  on: {
    "rookery.members": {
      actions: assign(({ context: { values, left }, event }) => ({
        values: Object.fromEntries(
          event.members.map(({ name }) => [name, values[name] ?? null]),
        ),
        left: left + event.left.length,
      })),
    },
    "rookery.snapshot": {
      actions: assign(({ context: { values, snapshots }, event }) => {
        const { name, snapshot: { context: { n } } } = event;
        assert(name in values, `${name} is not listed`);
        assert.notEqual(n, "poison");
        return { values: { ...values, [name]: n }, snapshots: snapshots + 1 };
      }),
    },
  },
});

const options = {
  named: undefined,
  "in-memory": { store: false },
  saved: { store: { everyMs: 200 } },
  durable: {},
} as const;
type Kind = keyof typeof options;

function watch(
  node: Node,
  kind: Kind,
): ActorHandle<{ type: "close" }, { context: Board }> {
  if (kind === "named") {
    node.spawn("board", board);
    return node.actor("board");
  }
  node.host("board", board, { ...options[kind], singleton: "main" } as never);
  return node.actor("board", "main");
}

async function cluster(kind: Kind, seed = 1) {
  const sim = simulation({ seed }),
    store = new MemoryStore(),
    failures: string[] = [];
  const start = (host: number, more: object = {}): Promise<Node> =>
    sim.settle(
      startNode(
        { distribution: { cookie: "test" }, ...more },
        sim.host(`10.0.0.${host}`),
        (event) => {
          if (
            event.type === "listener_failed" || event.type === "actor_crashed"
          ) failures.push(event.reason);
        },
      ),
    );
  const hub = await start(1, { durable: { store } }), field = await start(2);
  const watcher = watch(hub, kind);
  async function read(): Promise<Board> {
    await sim.advanceAsync(6_000);
    return (await sim.settle(watcher.snapshot())).context;
  }
  const add = (name: string, node = field) =>
    node.spawn(name, device, { groups: ["devices"] });
  return { sim, store, hub, field, watcher, failures, start, read, add };
}

const memberCount = isFullRun ? 500 : 150;

for (
  const kind of someOf("kinds of watchers", Object.keys(options) as Kind[])
) {
  Deno.test(`${kind}: a watcher follows ${memberCount} members through the kill of their node`, async () => {
    const { sim, field, start, read, add, failures } = await cluster(kind);
    const names = Array.from({ length: memberCount }, (_, n) => `device${n}`);
    const all = (value: number) =>
      Object.fromEntries(names.map((name) => [name, value]));
    for (const name of names) add(name);
    field.group("devices").broadcast({ type: "set", n: 7 });
    assert.deepEqual((await read()).values, all(7));

    sim.network.host("10.0.0.2").kill();
    await sim.settle(field.stop());
    const { values, left } = await read();
    assert.deepEqual({ values, left }, { values: {}, left: memberCount });
    assert(sim.clock.timersWaiting < 100, "timers of members remain");

    const next = await start(3);
    for (const name of names) add(name, next);
    assert.deepEqual((await read()).values, all(0));
    assert.deepEqual(failures, []);
  });

  scenario(
    `${kind}: a watcher gets snapshots only of listed members, and ends with the truth`,
    async (seed) => {
      const { sim, hub, field, read, add, failures } = await cluster(
        kind,
        seed,
      );
      const { random } = sim.host("10.0.0.9");
      const below = (count: number) => random.bytes(1)[0]! % count;
      const running = new Map<string, ReturnType<typeof add>>();
      const truth: Record<string, number> = {};
      await read();
      for (let n = 1; n <= 300; n++) {
        const name = `device${below(8)}`, member = running.get(name);
        if (!member) {
          running.set(name, add(name, name < "device3" ? hub : field));
          truth[name] = 0;
        } else if (below(3) > 0) {
          member.send({ type: "set", n });
          truth[name] = n;
        } else {
          member.stop();
          running.delete(name);
          delete truth[name];
        }
        if (below(40) === 0) {
          sim.network.partition([["10.0.0.1"], ["10.0.0.2"]]);
        }
        if (below(20) === 0) sim.network.heal();
        if (below(2) === 0) await sim.advanceAsync(below(3) ** 10);
      }
      sim.network.heal();
      await sim.advanceAsync(30_000);
      const { values, left } = await read();
      assert.deepEqual({ values, failures }, { values: truth, failures: [] });
      assert(left > 0);
    },
  );

  Deno.test(`${kind}: a watcher that leaves the invoking state gets nothing more`, async () => {
    const { sim, watcher, read, add } = await cluster(kind);
    const member = add("a");
    await read();
    await sim.settle(watcher.ask({ type: "close" }));
    member.send({ type: "set", n: 1 });
    add("b");
    assert.deepEqual((await read()).values, { a: 0 });
  });
}

for (const kind of ["saved", "durable"] as const) {
  Deno.test(`a snapshot on which a ${kind} watcher fails hides no other`, async () => {
    const { read, add, failures } = await cluster(kind);
    const [a, b, c] = [add("a"), add("b"), add("c")];
    for (const member of [a, c]) member.send({ type: "set", n: "poison" });
    await read();
    b.send({ type: "set", n: 1 });
    assert.equal((await read()).values.b, 1);
    assert.match(failures.join(), /poison/);
  });
}

Deno.test("a durable watcher with a slow store gets only the latest", async () => {
  const { sim, store, read, add } = await cluster("durable");
  const member = add("a");
  await read();
  const { promise: resumed, resolve: resume } = Promise.withResolvers<void>();
  const append = store.append.bind(store);
  store.append = (...given) => resumed.then(() => append(...given));
  for (let n = 1; n <= 100; n++) {
    member.send({ type: "set", n });
    const visitor = add(`visitor${n}`);
    await sim.advanceAsync(10);
    visitor.stop();
  }
  await sim.advanceAsync(10);
  resume();
  const { values, snapshots } = await read();
  assert.deepEqual(values, { a: 100 });
  assert(snapshots <= 6, `${snapshots} snapshots`);
});

Deno.test("a snapshot that can't be read is reported, and the next one arrives", async () => {
  const { read, add, failures } = await cluster("named");
  const member = add("a");
  member.send({ type: "garble" });
  await read();
  assert.match(failures.join(), /Gadget/);
  member.send({ type: "set", n: 1 });
  assert.deepEqual((await read()).values, { a: 1 });
});

Deno.test("fromGroup refuses a handle in place of a name", () => {
  assert.throws(() => fromGroup({ name: "devices" } as never), /group's name/);
});

Deno.test("a watcher that has stopped, even at once, reads no more snapshots", async () => {
  const { hub, watcher, read, add, failures } = await cluster("named");
  const member = add("a");
  await read();
  watcher.send({ type: "close" });
  hub.spawn("brief", board).stop();
  await read();
  member.send({ type: "garble" });
  await read();
  assert.deepEqual(failures, []);
});
