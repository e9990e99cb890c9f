// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import * as v from "valibot";
import { assign, createMachine, fromCallback, spawnChild } from "xstate";
import { ActorError, reply } from "rookery";
import { fromSteps, MemoryStore, now } from "rookery/durable";
import { add, keysUpTo, Nodes, room } from "./rooms.ts";

Deno.test("without a cookie, the first ask needs no time, and the node stops at once", async () => {
  await using all = new Nodes();
  const node = await all.start({});
  node.host("room", room, { store: false });
  assert.deepEqual(node.health(), { isReady: true, blockers: [] });
  assert.equal(await node.actor("room", "a/b").ask(add), 1);
  assert.equal((await node.actor("room", "a/b").snapshot()).context.n, 1);
  assert.equal(await node.actor("room", "a").ask(add), 1);
  await node.stop();
  assert.deepEqual(all.seen("state_lost"), [{
    actor: "room/*",
    node: "n@10.0.0.1",
    reason: "stopped",
    message: "the node stopped, and no other host took over",
  }]);
  await assert.rejects(node.actor("room", "a").ask(add), { code: "stopped" });
  assert.throws(() => node.host("hall", room, { store: false }), {
    code: "stopped",
  });
});

Deno.test("a new cluster answers within 3 s, and a further host is ready at once", async () => {
  for (const size of [1, 3]) {
    await using all = new Nodes();
    const nodes = [];
    for (const _ of keysUpTo(size)) nodes.push(await all.start());
    for (const node of nodes) node.host("room", room, { store: false });
    assert.deepEqual(nodes[0].health().blockers, ["keyed/room"]);
    const asks = Promise.all(
      nodes.map((node) => node.actor("room", "1").ask(add)),
    );
    assert.ok(await all.timeOf(asks) < 2_300);
    assert.deepEqual((await asks).sort(), [1, 2, 3].slice(0, size));
    const beganMs = all.sim.clock.nowMs();
    await all.host();
    assert.ok(all.sim.clock.nowMs() - beganMs < 500);
  }
});

Deno.test("host lists what is wrong with its options", async () => {
  await using all = new Nodes();
  const node = await all.start({});
  const refuses = (options: object, text: RegExp, machine: any = room) =>
    assert.throws(
      () => node.host("room", machine, { store: false, ...options }),
      text,
    );
  assert.throws(
    () => node.host("room", room),
    /durable: \{ store \}.*store: false/,
  );
  refuses(
    { work: {}, index: {} },
    /work: needs a store[^]*index: needs a store/,
  );
  refuses({ idle: 5 }, /idle: unknown option. Use store, idleMs/);
  for (const idleMs of [0, NaN, "5"]) refuses({ idleMs }, /idleMs: expected/);
  for (const keysMax of [0, 1.5]) refuses({ keysMax }, /keysMax: expected/);
  refuses({ intensity: { restarts: 1 } }, /intensity: expected/);
  refuses({ input: {} }, /input: expected a function/);
  refuses({ singleton: true }, /Invalid key for room: it must be a string/);
  refuses({}, /fromSteps needs a store/, fromSteps(() => Promise.resolve()));
  refuses(
    {},
    /spawnChild needs the name/,
    createMachine({ entry: spawnChild(room) }),
  );
  node.host("room", room, { store: false, keysMax: Infinity, work: undefined });
  refuses({}, /The name room is already in use/);
});

Deno.test("methods that need a store say so", async () => {
  await using all = new Nodes();
  const node = await all.host(
    room,
    {},
    { durable: { store: new MemoryStore() } },
  );
  const actor = node.actor("room", "1");
  const text = (name: string) => ({
    message: `${name} needs a store, but room is hosted with store: false`,
  });
  const methods =
    "create delete enqueue retry schedule schedules unschedule waiting";
  for (const name of methods.split(" ")) {
    await assert.rejects(actor[name](add), text(name));
  }
  for (const name of ["list", "count"]) {
    await assert.rejects(node[name]("room"), text(name));
  }
  assert.throws(() => actor.log("chat"), text("log"));
  assert.equal(node.keyed.count("room"), 0);
});

Deno.test("accepts refuses events, and the actor never gets them", async () => {
  await using all = new Nodes();
  const accepts = v.object({ type: v.literal("add") });
  const node = await all.host(room, { accepts }, {});
  const actor = node.actor("room", "1");
  await assert.rejects(actor.ask({ type: "crash" }), /Invalid event "crash"/);
  actor.send({ type: "crash" });
  assert.equal(await actor.ask(add), 1);
  await all.pass(1_000);
  assert.deepEqual(all.seen("message_dropped").map(({ to }) => to), ["room/1"]);
});

Deno.test("a node with keysMax keys starts no more, but takes those of a host that stops", async () => {
  await using all = new Nodes();
  const first = await all.host(room, { keysMax: 3, idleMs: 20_000 });
  const caller = await all.start();
  const ask = (key: string) => all.settle(caller.actor("room", key).ask(add));
  for (const key of "abc") await ask(key);
  const error: unknown = await ask("d").catch((error) => error);
  assert.ok(error instanceof ActorError);
  assert.equal(error.code, "busy");
  assert.match(
    error.message,
    /room\/d: n@10.0.0.1 has 3 keys of room, and keysMax is 3/,
  );
  caller.actor("room", "e").send(add);
  await all.until(() => all.seen("message_dropped").length > 0);
  assert.match(all.seen("message_dropped")[0].reason, /keysMax is 3/);
  await all.host(room, { keysMax: 1, idleMs: 20_000 });
  await all.settle(first.stop());
  for (const key of "abc") assert.equal(await ask(key), 2);
  await all.pass(26_000);
  assert.equal(await ask("d"), 1);
});

Deno.test("a key is idle only without calls, watchers and work", async () => {
  await using all = new Nodes();
  const node = await all.host(room, { idleMs: 1_000, singleton: "main" }, {});
  const actor = (key: string) => node.actor("room", key);
  actor("idle").send(add);
  actor("finished").send({ type: "close" });
  actor("working").send({ type: "work" });
  const subscription = actor("watched").subscribe({});
  for (const _ of keysUpTo(4)) {
    await actor("called").snapshot();
    await all.pass(900);
  }
  const keys = () => [...node.keyed.keys("room")].sort();
  assert.deepEqual(keys(), ["called", "main", "watched", "working"]);
  subscription.unsubscribe();
  await all.pass(1_300);
  assert.deepEqual(keys(), ["main", "working"]);
  assert.equal(await actor("idle").ask(add), 1);
});

Deno.test("a subscriber keeps a key that changes faster than its requests travel", async () => {
  await using all = new Nodes();
  let starts = 0;
  const ticking = createMachine({
    initial: "on",
    states: { on: { after: { 10: "off" } }, off: { after: { 10: "on" } } },
  });
  await all.host(ticking, { idleMs: 500, input: () => void starts++ });
  all.sim.network.setLink("10.0.0.2", "10.0.0.1", {
    delayMsMin: 40,
    delayMsMax: 40,
  });
  const subscription = (await all.start()).actor("room", "1").subscribe({});
  await all.pass(3_000);
  subscription.unsubscribe();
  assert.equal(starts, 1);
});

Deno.test("a key that crashes starts afresh, and must wait once it exceeds its budget", async () => {
  await using all = new Nodes();
  const intensity = { restarts: 1, withinMs: 5_000 };
  const node = await all.host(room, { intensity }, {});
  const actor = node.actor("room", "1");
  const crash = () =>
    assert.rejects(all.settle(actor.ask({ type: "crash" })), {
      code: "exit",
      message: /as ordered/,
    });
  await actor.ask(add);
  await crash();
  assert.equal(await actor.ask(add), 1);
  await crash();
  assert.equal(await node.actor("room", "2").ask(add), 1);
  const waitedMs = await all.timeOf(actor.ask(add));
  assert.ok(waitedMs >= 1_000 && waitedMs < 1_200, `${waitedMs}`);
  await crash();
  assert.deepEqual(
    all.seen("actor_crashed").map(({ actor }) => actor),
    Array(3).fill("keyed/room/1"),
  );
  assert.deepEqual(
    all.seen("actor_suspended").map(({ restartInMs }) => restartInMs),
    [1_000, 2_000],
  );
  assert.match(
    node.meter.text(),
    /rookery_crashes_total\{actor="keyed\/room"\} 3/,
  );
});

Deno.test("a crash during the start fails the call, wherever it is thrown", async () => {
  const fail = () => {
    throw new Error("no start");
  };
  const cases = [
    [room, { input: fail }],
    [createMachine({ context: fail }), {}],
    [createMachine({ entry: fail }), {}],
  ] as const;
  for (const [machine, options] of cases) {
    await using all = new Nodes();
    const node = await all.host(machine, options, {});
    await assert.rejects(node.actor("room", "1").ask(add), {
      code: "exit",
      message: /no start/,
    });
    assert.equal(all.seen("actor_crashed").length, 1);
    assert.equal(node.keyed.count("room"), 0);
  }
});

Deno.test("a crash ends the children of a key, and no late error is lost", async () => {
  await using all = new Nodes();
  let running = 0;
  const late = Promise.withResolvers<void>();
  const listener = fromCallback(() => {
    running++;
    return () => {
      running--;
      throw new Error("in the cleanup");
    };
  });
  const node = await all.host(
    createMachine({
      invoke: { src: createMachine({ invoke: { src: listener } }) },
      on: {
        slow: { actions: () => late.promise },
        crash: { actions: () => Promise.reject(new Error("async")) },
      },
    }),
    {},
    {},
  );
  const actor = node.actor("room", "1");
  await actor.ask({ type: "slow" }).catch(assert.fail);
  assert.equal(running, 1);
  actor.send({ type: "crash" });
  await all.pass(1);
  late.reject(new Error("too late"));
  await all.pass(1);
  assert.equal(running, 0);
  const reasons = all.seen("actor_crashed").map(({ reason }) => reason).join(
    "\n",
  );
  for (const text of [/async/, /in the cleanup/, /too late/]) {
    assert.match(reasons, text);
  }
});

Deno.test("a singleton starts without a caller, once, and again after a crash", async () => {
  await using all = new Nodes();
  let starts = 0;
  const options = { singleton: "main", input: () => void starts++ };
  const nodes = [await all.host(room, options), await all.host(room, options)];
  await all.pass(100);
  assert.equal(starts, 1);
  for (const _ of keysUpTo(4)) {
    nodes[0].actor("room", "main").send({ type: "crash" });
  }
  await all.pass(500);
  assert.equal(starts, 4);
  await all.pass(1_000);
  assert.equal(starts, 5);
  assert.deepEqual(nodes.map((node) => node.keyed.count("room")).sort(), [
    0,
    1,
  ]);
});

Deno.test("without store: false, the same options make a durable singleton", async () => {
  await using all = new Nodes();
  const node = await all.start({ durable: { store: new MemoryStore() } });
  node.host("room", room, { singleton: "main", idleMs: 1, work: {} });
  node.host("hall", createMachine({ context: () => assert.fail("no hall") }), {
    singleton: "1",
  });
  await all.pass(100);
  const { existed } = await all.settle<any>(
    node.actor("room", "main").create(),
  );
  assert.equal(existed, true);
  assert.match(
    all.seen("store_warning")[0].message,
    /Cannot start hall\/1: .*no hall/,
  );
});

Deno.test("hosts are in the tree, and their restart ends no key", async () => {
  await using all = new Nodes();
  const first = await all.host();
  const keys = keysUpTo(20);
  const addAll = () =>
    all.settle(
      Promise.all(keys.map((key) => first.actor("room", key).ask(add))),
    );
  const phase = () => first.root.system.get("keyed/room").getSnapshot().value;
  await addAll();
  for (const [at, path] of ["keyed/room", "keyed", "actors/room"].entries()) {
    assert.equal(first.restart(path), "restarted");
    const other = await all.host();
    assert.deepEqual(await addAll(), keys.map(() => at + 2));
    await all.pass(100);
    assert.ok(other.keyed.count("room") > 0);
    assert.equal(phase(), "serving");
    assert.deepEqual(all.seen("state_lost"), []);
  }
  const stopped = first.stop();
  assert.equal(phase(), "leaving");
  await all.settle(stopped);
});

Deno.test("replace continues each key with the new machine", async () => {
  await using all = new Nodes();
  const node = await all.host(room, {}, {});
  const actor = node.actor("room", "1");
  await actor.ask(add);
  const faster = createMachine({
    ...room.config,
    on: {
      add: {
        actions: [
          assign({ n: ({ context }: any) => context.n + 10 }),
          reply(() => now() as never),
        ],
      },
    },
  } as any);
  node.host("room", faster, { store: false, replace: true });
  await all.pass(1);
  assert.equal(await actor.ask(add), Math.floor(all.sim.clock.wallMs()));
  assert.equal((await actor.snapshot()).context.n, 11);
});
