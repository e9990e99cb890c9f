import assert from "node:assert/strict";
import { assign, createActor, createMachine, sendParent, setup } from "xstate";
import {
  type AnyRef,
  childOf,
  childrenOf,
  type Logic,
  membersOf,
  pathOf,
  pool,
  startTree,
  supervisor,
} from "../../src/otp/mod.ts";
import { VirtualClock } from "../../src/sim/clock.ts";
import { causes, endOf, Trace } from "./traces.ts";
import type { PoolSpec, PoolState } from "../../src/otp/pool.ts";

type MemberEvent = { type: "boom" | "finish" | "ping" | "speak" };

/** A member that counts `ping`, sends to its parent, crashes or completes on request. */
const member = setup({
  types: {
    context: {} as { name: string; pings: number },
    events: {} as MemberEvent,
    input: {} as { name: string },
  },
  actions: {
    crash: ({ context }) => {
      throw new Error(`${context.name} boom`);
    },
  },
}).createMachine({
  context: ({ input }) => ({ ...input, pings: 0 }),
  on: {
    boom: { actions: "crash" },
    finish: ".finished",
    ping: {
      actions: assign({ pings: ({ context }) => context.pings + 1 }),
    },
    speak: {
      actions: sendParent(({ context }) => ({
        type: "spoken",
        name: context.name,
      })),
    },
  },
  initial: "alive",
  states: { alive: {}, finished: { type: "final" } },
  output: ({ context }) => `${context.pings} pings`,
});

/** A pool below an owner that records its events and crashes on `boom`. */
function startPool(
  spec: Partial<PoolSpec<MemberEvent, { name: string }>> = {},
) {
  const events: Record<string, unknown>[] = [];
  const logic = pool<MemberEvent, { name: string }>({
    logic: member as Logic<MemberEvent, { name: string }>,
    ...spec,
  });
  const clock = new VirtualClock();
  const tree = startTree(
    createMachine({
      invoke: { src: logic, id: "pool" },
      on: {
        boom: {
          actions: () => {
            throw new Error("owner boom");
          },
        },
        "*": { actions: ({ event }) => void events.push(event) },
        "xstate.error.actor.*": {
          actions: ({ event }) => {
            throw event.error;
          },
        },
      },
    }),
    { clock },
  );
  const ref = childOf(tree.root, "pool")!;
  return {
    ...tree,
    events,
    clock,
    pool: ref,
    start: (...ids: string[]) => {
      for (const id of ids) {
        ref.send({ type: "pool.start", id, input: { name: id } });
      }
    },
    end: (id: string) => ref.send({ type: "pool.stop", id }),
    send: (id: string, type: MemberEvent["type"]) =>
      ref.send({ type: "pool.send", id, event: { type } }),
    member: (id: string) => membersOf(ref).get(id)!,
    names: () => [...membersOf(ref).keys()].join(" "),
    drops: () => (ref.getSnapshot() as PoolState).dropped,
  };
}

Deno.test("members start one by one, each an actor with a path of its own", () => {
  const { start, names, member, pool, stop } = startPool();
  start("a", "b");
  assert.equal(names(), "a b");
  assert.equal(pathOf(member("a")), "pool/a");
  assert.equal(member("a").getSnapshot().context.name, "a");
  assert.deepEqual(childrenOf(pool), [member("a"), member("b")]);
  stop();
});

Deno.test("a member gets events by its id; events for missing members are counted", () => {
  const { start, send, member, drops, stop } = startPool();
  start("a", "b");
  send("a", "ping");
  send("nobody", "ping");
  assert.equal(member("a").getSnapshot().context.pings, 1);
  assert.equal(member("b").getSnapshot().context.pings, 0);
  assert.deepEqual(drops(), { full: 0, missed: 1 });
  stop();
});

Deno.test("a member stops alone; stopping a missing one has no effect", () => {
  const { start, end, names, member, events, stop } = startPool();
  start("a", "b");
  const a = member("a");
  end("a");
  end("nobody");
  assert.equal(a.getSnapshot().status, "stopped");
  assert.equal(names(), "b");
  assert.deepEqual(events, []);
  stop();
});

Deno.test("starting an existing member has no effect", () => {
  const { start, send, member, stop } = startPool();
  start("a");
  send("a", "ping");
  start("a");
  assert.equal(member("a").getSnapshot().context.pings, 1);
  stop();
});

Deno.test("a member beyond the limit is refused and counted, until one leaves", () => {
  const { start, end, names, drops, stop } = startPool({ membersMax: 2 });
  start("a", "b", "c");
  assert.equal(names(), "a b");
  assert.equal(drops().full, 1);
  end("a");
  start("c");
  assert.equal(names(), "b c");
  stop();
});

Deno.test("a temporary member that crashes is removed, and the owner gets the error", () => {
  const { start, send, names, events, stop } = startPool();
  start("a", "b");
  send("a", "boom");
  assert.equal(names(), "b");
  const [{ type, id, error }] = events as [Record<string, unknown>];
  assert.deepEqual([type, id, causes(error)], ["pool.lost", "a", ["a boom"]]);
  stop();
});

Deno.test("a temporary member that completes is removed, and the owner gets its output", () => {
  const { start, send, names, events, stop } = startPool();
  start("a");
  send("a", "ping");
  send("a", "finish");
  assert.equal(names(), "");
  assert.deepEqual(events, [
    { type: "pool.completed", id: "a", output: "1 pings" },
  ]);
  stop();
});

Deno.test("a transient member that crashes restarts with its first input", () => {
  const { start, send, member, events, stop } = startPool({
    restart: "transient",
  });
  start("a");
  const first = member("a");
  send("a", "ping");
  send("a", "boom");
  assert.notEqual(member("a"), first);
  assert.deepEqual(member("a").getSnapshot().context, { name: "a", pings: 0 });
  send("a", "finish");
  assert.deepEqual(events.map(({ type }) => type), ["pool.completed"]);
  stop();
});

Deno.test("a permanent member that completes restarts", () => {
  const { start, send, member, events, stop } = startPool({
    restart: "permanent",
  });
  start("a");
  send("a", "finish");
  assert.equal(member("a").getSnapshot().status, "active");
  assert.deepEqual(events, []);
  stop();
});

Deno.test("a pool that exceeds its budget crashes and stops all members", async () => {
  const { start, send, member, closed, lifecycle } = startPool({
    restart: "permanent",
    intensity: { restarts: 1, withinMs: 1_000 },
  });
  start("a", "b", "c");
  const b = member("b");
  send("a", "boom");
  send("c", "boom");
  assert.equal(b.getSnapshot().status, "stopped");
  assert.deepEqual(await closed.catch(causes), [
    "pool gave up: c needed more than 1 restarts within 1000 ms",
    "c boom",
  ]);
  const types = lifecycle.recent().map(({ type }) => type);
  const starts = types.filter((type) => type === "started").length;
  const ends = types.filter((type) => /stopped|crashed/.test(type)).length;
  assert.equal(starts, ends);
});

Deno.test("restarts outside the window don't count", () => {
  const { start, send, clock, member, stop } = startPool({
    restart: "permanent",
    intensity: { restarts: 1, withinMs: 1_000 },
  });
  start("a");
  for (let round = 0; round < 5; round++) {
    send("a", "boom");
    clock.advance(1_001);
  }
  assert.equal(member("a").getSnapshot().status, "active");
  stop();
});

Deno.test("events that a member sends to its parent reach the pool's parent", () => {
  const { start, send, events, stop } = startPool();
  start("a");
  send("a", "speak");
  assert.deepEqual(events, [{ type: "spoken", name: "a" }]);
  stop();
});

Deno.test("inspection shows members, and the pool as the sender of their events", () => {
  const { root, start, send, member, pool, stop } = startPool();
  const born: AnyRef[] = [];
  const arrows: [string | undefined, string][] = [];
  const inspection = root.system.inspect(
    // deno-lint-ignore no-explicit-any
    ({ type, actorRef, sourceRef, event }: any) => {
      if (type === "@xstate.actor") born.push(actorRef);
      if (type === "@xstate.event" && event.type === "ping") {
        arrows.push([sourceRef?.id, actorRef.id]);
      }
    },
  );
  start("a");
  send("a", "ping");
  assert.deepEqual(born, [member("a")]);
  assert.deepEqual(arrows, [[pool.id, "a"]]);
  inspection.unsubscribe();
  stop();
});

Deno.test("a stopped pool stops its members, newest first", () => {
  const trace = new Trace();
  const { pool, start, stop } = startPool({ logic: trace.worker("m") });
  const events: string[] = [];
  start("a", "b");
  const members = [...membersOf(pool).values()];
  for (const ref of members) {
    ref.subscribe({ complete: () => events.push(ref.id) });
  }
  stop();
  assert.deepEqual(events, ["b", "a"]);
  assert.equal(membersOf(pool).size, 0);
  assert.deepEqual(trace.open, []);
});

Deno.test("an owner that crashes stops the pool and its members", async () => {
  const trace = new Trace();
  const tree = startPool({ logic: trace.worker("m") });
  tree.start("a", "b");
  tree.root.send({ type: "boom" });
  assert.deepEqual(trace.open, []);
  assert.deepEqual(await endOf(tree), ["owner boom"]);
});

Deno.test("timers of members end with them", () => {
  const alarm = createMachine({
    initial: "waiting",
    states: {
      waiting: { after: { 1_000: "rung" }, on: { ping: "waiting" } },
      rung: {},
    },
  });
  const { start, end, clock, pool, stop } = startPool({ logic: alarm });
  start("a", "b", "c");
  assert.equal(clock.timersWaiting, 3);
  end("b");
  assert.equal(clock.timersWaiting, 2);
  stop();
  assert.equal(clock.timersWaiting, 0);
  assert.equal(pool.getSnapshot().status, "stopped");
});

Deno.test("a member that crashes while it starts is reported as lost", () => {
  const stillborn = createMachine({
    entry: () => {
      throw new Error("stillborn");
    },
  });
  const { start, names, events, stop } = startPool({ logic: stillborn });
  start("a");
  assert.equal(names(), "");
  assert.deepEqual(events.map(({ type }) => type), ["pool.lost"]);
  stop();
});

Deno.test("a member may be stopped and started again from within its own step", () => {
  const phoenix = createMachine({
    on: {
      ping: {
        actions: [
          sendParent({ type: "pool.stop", id: "a" }),
          sendParent({ type: "pool.start", id: "a" }),
        ],
      },
    },
  });
  const { start, send, member, stop } = startPool({ logic: phoenix });
  start("a");
  const first = member("a");
  send("a", "ping");
  assert.notEqual(member("a"), first);
  assert.equal(first.getSnapshot().status, "stopped");
  assert.equal(member("a").getSnapshot().status, "active");
  stop();
});

Deno.test("an event about an earlier member with the same id is ignored", () => {
  const { start, names, events, pool, stop } = startPool();
  start("a");
  const error = new Error("long ago");
  pool.send({ type: "xstate.error.actor.a", actorId: "a", error });
  pool.send({ type: "xstate.done.actor.a", actorId: "a" });
  assert.equal(names(), "a");
  assert.deepEqual(events, []);
  stop();
});

Deno.test("a supervised pool restarts empty after it gave up", () => {
  const logic = pool({
    logic: member,
    restart: "permanent",
    intensity: { restarts: 0, withinMs: 1 },
  });
  const tree = startTree(supervisor({
    id: "app",
    strategy: "one_for_one",
    children: [{ id: "pool", logic }],
  }));
  const first = childOf(tree.root, "pool")!;
  first.send({ type: "pool.start", id: "a", input: { name: "a" } });
  first.send({ type: "pool.send", id: "a", event: { type: "boom" } });
  const second = childOf(tree.root, "pool")!;
  assert.notEqual(second, first);
  assert.equal(membersOf(second).size, 0);
  tree.stop();
});

Deno.test("a pool may be the root, and then has no parent to notify", () => {
  const root = createActor(
    pool({ logic: member }),
  ).start();
  root.send({ type: "pool.start", id: "a", input: { name: "a" } });
  root.send({ type: "pool.send", id: "a", event: { type: "boom" } });
  assert.equal(membersOf(root as AnyRef).size, 0);
  root.stop();
});

Deno.test("a thousand members come and go, and none is left", () => {
  const { start, end, pool, lifecycle, stop } = startPool();
  const ids = Array.from({ length: 1_000 }, (_, at) => `m${at}`);
  const before = lifecycle.count;
  start(...ids);
  assert.equal(membersOf(pool).size, 1_000);
  for (const id of ids) end(id);
  assert.equal(membersOf(pool).size, 0);
  assert.deepEqual(childrenOf(pool), []);
  assert.equal(lifecycle.count - before, 2_000);
  stop();
});

Deno.test("a pool and a supervisor refuse a machine that lacks an implementation", () => {
  const child = createMachine({ on: { pay: { actions: "chrage" } } });
  const parent = createMachine({ invoke: { src: child } });
  for (const logic of [child, parent]) {
    assert.throws(() => pool({ logic }), /A pool can't run.*"chrage"/);
    const children = [{ id: "till", logic }];
    assert.throws(
      () => supervisor({ id: "team", strategy: "one_for_one", children }),
      /till.* can't run.*"chrage"/,
    );
  }
  pool({ logic: child.provide({ actions: { chrage() {} } }) });
});
