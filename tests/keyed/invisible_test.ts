/**
 * What a machine and its callers must not notice of a move.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { reply } from "rookery";
import { effectId, MemoryStore, refTo } from "rookery/durable";
import {
  assign,
  createActor,
  createMachine,
  fromCallback,
  fromPromise,
  fromTransition,
  sendTo,
  setup,
  spawnChild,
  stopChild,
} from "xstate";
import { connecting } from "../support/sim_distribution.ts";
import { add, handOver, keysUpTo, Nodes, room } from "./rooms.ts";
import { isFullRun } from "../support/sim_scenario.ts";

const contextOf = async (all: Nodes, node: any, key = "1") =>
  (await all.settle<any>(node.actor("room", key).snapshot())).context;

Deno.test("a promise that restarts after a move has the same effectId, also if it asks late", async () => {
  await using all = new Nodes();
  const selves: object[] = [];
  const charge = fromPromise(({ self }) =>
    new Promise(() => selves.push(self))
  );
  const order = setup({ actors: { charge } }).createMachine({
    invoke: { src: "charge" },
  });
  const old = await all.host(order);
  await contextOf(all, old);
  await handOver(all, old, order);
  assert.equal(selves.length, 2);
  assert.equal(effectId(selves[0]!), effectId(selves[1]!));
});

Deno.test("a move repeats no snapshot of a child, and hides no later one", async () => {
  await using all = new Nodes();
  const meter = fromTransition((_, { units }: any) => units, 0);
  const account = setup({ actors: { meter } }).createMachine({
    context: { charged: 0 },
    invoke: {
      id: "meter",
      src: "meter",
      onSnapshot: {
        actions: assign(({ context, event }) => ({
          charged: context.charged + event.snapshot.context,
        })),
      },
    },
    on: { use: { actions: sendTo("meter", ({ event }) => event) } },
  });
  const old = await all.host(account);
  old.actor("room", "1").send({ type: "use", units: 10 });
  const next = await handOver(all, old, account);
  assert.equal((await contextOf(all, next)).charged, 10);
  next.actor("room", "1").send({ type: "use", units: 3 });
  assert.equal((await contextOf(all, next)).charged, 13);
});

Deno.test("a child that fails as it is created leads to onError", async () => {
  await using all = new Nodes();
  const player = setup({ actors: { voice: createMachine({}) } })
    .createMachine({ invoke: { src: "voice", systemId: "voice" } });
  const game = setup({ actors: { player } }).createMachine({
    invoke: { src: "player" },
    initial: "joining",
    states: {
      joining: { on: { join: "joined" } },
      joined: { invoke: { src: "player", onError: "refused" } },
      refused: {},
    },
  });
  const actor = (await all.host(game, {}, {})).actor("room", "1");
  await all.settle(actor.ask({ type: "join" }));
  assert.equal((await all.settle<any>(actor.snapshot())).value, "refused");
});

Deno.test("an actor that ends stops a child that it no longer lists, which plain XState leaves running", async () => {
  await using all = new Nodes();
  let running = 0;
  const watch = fromCallback(() => {
    running++;
    return () => running--;
  });
  // The second child takes the place of the first among the children.
  const spawnWatch = spawnChild("watch", { id: "watch" });
  const guard = createMachine(
    { entry: [spawnWatch, spawnWatch] },
    { actors: { watch } },
  );
  const door = setup({ actors: { guard } }).createMachine({
    initial: "locked",
    states: {
      locked: { invoke: { src: "guard" }, on: { open: "open" } },
      open: {},
    },
  });
  const old = await all.host(door);
  await all.settle(old.actor("room", "stays").ask({ type: "open" }));
  assert.equal(running, 0);
  await contextOf(all, old);
  const next = await handOver(all, old, door);
  assert.equal(running, 2);
  await all.settle(next.actor("room", "1").ask({ type: "open" }));
  assert.equal(running, 0);
  createActor(door).start().send({ type: "open" });
  assert.equal(running, 1);
});

Deno.test("an actor that ends before its start frees the system ids below it, which plain XState keeps taken", async () => {
  await using all = new Nodes();
  const idle = createMachine({});
  // XState removes `voice` from the children at once, but would stop it only when `player` starts.
  const player = setup({ actors: { idle } }).createMachine({
    entry: [
      spawnChild("idle", { id: "voice", systemId: "voice" }),
      stopChild("voice"),
    ],
  });
  const game = createMachine(
    {
      context: { isTaken: false },
      initial: "waiting",
      states: {
        waiting: { on: { join: "joining" } },
        joining: { invoke: { src: "player" }, always: "refused" },
        refused: {
          on: {
            look: {
              actions: assign(({ system }) => ({
                isTaken: !!system.get("voice"),
              })),
            },
          },
        },
      },
    },
    { actors: { player } },
  );
  const isTakenOn = async (node: any) => {
    node.actor("room", "1").send({ type: "look" });
    return (await contextOf(all, node)).isTaken;
  };
  const old = await all.host(game);
  old.actor("room", "1").send({ type: "join" });
  assert.equal(await isTakenOn(old), false);
  assert.equal(await isTakenOn(await handOver(all, old, game)), false);
  const plain = createActor(game).start();
  for (const type of ["join", "look"]) plain.send({ type });
  assert.equal(plain.getSnapshot().context.isTaken, true);
});

Deno.test("an open ask that has waited behind the event of a key on its own node holds no later message up", async () => {
  await using all = new Nodes();
  const gate = createMachine({
    context: { waiting: undefined as any },
    on: {
      greet: { actions: sendTo(refTo("room", "2"), { type: "hello" }) },
      wait: { actions: assign(({ event }) => ({ waiting: event.reply })) },
      open: { actions: ({ context }) => context.waiting("open") },
    },
  });
  const node = await all.host(gate), actor = node.actor("room", "1");
  await contextOf(all, node);
  actor.send({ type: "greet" });
  const answer = actor.ask({ type: "wait" });
  actor.send({ type: "open" });
  assert.equal(await all.settle(answer), "open");
});

Deno.test("a kept reply moves under any name, whether or not its caller still waits", async () => {
  await using all = new Nodes();
  const channel = createMachine({
    context: { waiting: [] as any[] },
    on: {
      next: {
        actions: assign(({ context, event }) => ({
          waiting: [...context.waiting, event.reply],
        })),
      },
      post: {
        actions: [
          ({ context }) => context.waiting.forEach((answer, at) => answer(at)),
          reply(({ context }) =>
            context.waiting.map(({ signal }) => signal.aborted) as never
          ),
        ],
      },
    },
  });
  const old = await all.host(channel),
    actor = (await all.start()).actor("room", "1");
  const next = { type: "next" }, timeoutMs = 50_000;
  await assert.rejects(all.settle(actor.ask(next, { timeoutMs: 3_000 })), {
    code: "timeout",
  });
  const polls = [
    actor.ask(next, { timeoutMs }),
    actor.ask(next, { timeoutMs, id: "a" }),
  ];
  await handOver(all, await handOver(all, old, channel), channel);
  assert.deepEqual(await all.settle(actor.ask({ type: "post" })), [
    true,
    false,
    false,
  ]);
  assert.deepEqual(await all.settle(Promise.all(polls)), [1, 2]);
});

Deno.test("long replies that keys remember don't make a batch too large", async () => {
  await using all = new Nodes();
  const report = createMachine({
    on: { add: { actions: reply(() => "x".repeat(40_000) as never) } },
  });
  const settings = connecting({ frame_bytes_max: 100_000 }),
    keys = keysUpTo(30);
  const old = await all.host(report, {}, settings);
  for (const key of keys) {
    await all.settle(old.actor("room", key).ask(add, { id: "a" }));
  }
  const next = await all.host(report, {}, settings);
  await all.settle(old.stop());
  assert.equal(next.keyed.count("room"), keys.length);
  assert.deepEqual(
    [all.seen("state_lost"), all.seen("state_warning")],
    [[], []],
  );
});

for (const kind of ["key in memory", "durable actor", "named actor"]) {
  for (
    const way of kind === "named actor" ? ["sendTo"] : ["sendTo", "a handle"]
  ) {
    Deno.test(`events that a key sends to a ${kind} with ${way} keep their order through a move`, async () => {
      assert.deepEqual(await notesAroundMove(kind, way), [1, 2]);
    });
  }
}

/** Lets a key send one note over a slow link, and after its move one over a fast link. Returns them as they arrive. */
async function notesAroundMove(kind: string, way: string): Promise<number[]> {
  await using all = new Nodes();
  const got: number[] = [], old = await all.start(), next = await all.start();
  const home = await all.start({
    ...connecting(),
    durable: { store: new MemoryStore() },
  });
  const hall = createMachine({
    on: { note: { actions: ({ event }) => void got.push(event.n) } },
  });
  if (kind === "named actor") home.spawn("hall", hall);
  else {
    home.host(
      "hall",
      hall,
      kind === "durable actor" ? {} : { store: false },
    );
  }
  const host = (node: any) => {
    const handle = kind === "named actor"
      ? node.actor("hall")
      : node.actor("hall", "1");
    const note = ({ event: { n } }: any) => ({ type: "note", n });
    const actions: any = way === "sendTo"
      ? sendTo(handle.ref, note)
      : (given: any) => void handle.send(note(given));
    node.host("room", createMachine({ on: { pass: { actions } } }), {
      store: false,
    });
  };
  host(old);
  await all.pass(3_000);
  await contextOf(all, old);
  all.sim.network.setLink("10.0.0.1", "10.0.0.3", {
    delayMsMin: 500,
    delayMsMax: 500,
  });
  old.actor("room", "1").send({ type: "pass", n: 1 });
  host(next);
  const stopped = old.stop();
  await all.until(() => next.keyed.count("room") === 1);
  next.actor("room", "1").send({ type: "pass", n: 2 });
  await all.settle(stopped);
  await all.until(() => got.length === 2);
  return got;
}

Deno.test("keys stay where they run if their new owner can't run them, and go to any host at a stop", async () => {
  await using all = new Nodes();
  const machineWith = (state: string) =>
    createMachine({
      context: { n: 0 },
      initial: state,
      states: { [state]: {} },
      on: { add: { actions: assign({ n: ({ context }) => context.n + 1 }) } },
    });
  const current = await all.host(machineWith("editing")), keys = keysUpTo(20);
  const addAll = (node: any) =>
    all.settle(
      Promise.all(
        keys.map(async (key) =>
          (await node.actor("room", key).ask(add)).context.n
        ),
      ),
    );
  await addAll(current);
  const rolledBack = await all.host(machineWith("open"));
  await all.pass(10_000);
  assert.deepEqual(await addAll(rolledBack), keys.map(() => 2));
  const [warning, ...more] = all.seen("state_warning");
  assert.match(warning.message, /^n@10.0.0.2 can't run it.*editing/s);
  assert.deepEqual(more, []);
  const next = await handOver(all, current, machineWith("editing"));
  assert.deepEqual(await addAll(rolledBack), keys.map(() => 3));
  assert.deepEqual(
    [next.keyed.count("room"), all.seen("state_lost")],
    [20, []],
  );
});

Deno.test("a durable actor's event waits until a full host has room for its key", async () => {
  await using all = new Nodes();
  const node = await all.host(
    room,
    { keysMax: 1, idleMs: 5_000 },
    { durable: { store: new MemoryStore() } },
  );
  node.host("order", room);
  await contextOf(all, node, "other");
  const tell = { type: "tell", to: refTo("room", "1"), events: [add] };
  await all.settle(node.actor("order", "1").ask(tell));
  await all.pass(8_000);
  assert.equal((await contextOf(all, node)).n, 1);
  assert.deepEqual(all.seen("message_dropped"), []);
});

Deno.test("a key isn't idle while somebody is present, also after a move", async () => {
  await using all = new Nodes();
  const old = await all.host(room, { idleMs: 2_000 });
  await all.settle(old.actor("room", "1").reportPresent(["ada"]));
  const next = await handOver(all, old, room, { idleMs: 2_000 });
  await all.pass(8_000);
  assert.equal(next.keyed.count("room"), 1);
  await all.pass(8_000);
  assert.equal(next.keyed.count("room"), 0);
});

Deno.test("events that wait for a key to move cross the network about once", async () => {
  await using all = new Nodes();
  const old = await all.host();
  await all.settle(old.actor("room", "1").ask({ type: "work" }));
  await all.host();
  const actor = (await all.start()).actor("room", "1");
  await all.settle(actor.snapshot());
  const stopped = old.stop();
  const texts = await parsedDuring(async () => {
    for (let round = 0; round < 40; round++) {
      for (let left = 10; left > 0; left--) {
        actor.send({ ...add, mark: "counted" });
      }
      await all.pass(100);
    }
    await all.settle(stopped);
    assert.equal(await all.settle(actor.ask(add)), 401);
  });
  const copies = texts.split("counted").length - 1;
  assert.ok(copies >= 400 && copies < 800, `${copies} copies`);
});

Deno.test("what a join costs each pair of hosts doesn't grow with their number", async () => {
  const charsOfPair = async (count: number) => {
    await using all = new Nodes();
    const nodes: any[] = [];
    while (nodes.length < count) nodes.push(await all.start());
    for (const node of nodes.slice(1)) {
      node.host("room", room, { store: false });
    }
    await all.pass(3_000);
    const texts = await parsedDuring(async () => {
      nodes[0].host("room", room, { store: false });
      await all.pass(500);
    });
    assert.ok(
      nodes[0].health().isReady && nodes[0].nodes().length === count - 1,
    );
    return texts.length / (count * (count - 1));
  };
  const few = await charsOfPair(4),
    many = await charsOfPair(isFullRun ? 16 : 10);
  assert.ok(many < 1.2 * few, `${few} and ${many} characters`);
});

/** Returns all JSON that nodes read meanwhile. */
async function parsedDuring(work: () => Promise<void>): Promise<string> {
  const { parse } = JSON;
  let texts = "";
  JSON.parse = (text, reviver) => {
    texts += text;
    return parse(text, reviver);
  };
  await work().finally(() => JSON.parse = parse);
  return texts;
}
