/** What a replica does for all its actors: hosting types, and passing messages on. */
import assert from "node:assert/strict";
import { MemoryStore } from "rookery/durable";
import { createMachine, fromCallback } from "xstate";
import { createWithin, enqueue } from "../../src/durable/caller/enqueue.ts";
import type { Batch } from "../../src/durable/format/message.ts";
import { counter, Fleet } from "./fleet.ts";
import { minimalStore, type TestNode, World } from "./world.ts";
import { migrating } from "../support/migrations.ts";

const machine = createMachine({
  id: "m",
  initial: "idle",
  on: { note: { actions: () => {} } },
  states: {
    idle: { on: { listen: "listening" } },
    listening: { invoke: { src: fromCallback(() => {}) } },
  },
});

let lastNumber = 0;

function batchOf(type: string, more?: Partial<Batch>): Batch {
  const message = { n: ++lastNumber, event: { type }, isRequest: true };
  return { to: "m/1", from: "caller", messages: [message], ...more };
}

/** Two replicas, of which the first holds `m/1`. */
async function setUp() {
  const world = new World();
  const [holder, other] = ["a", "b"].map((name) =>
    world.start(name, [machine])
  ) as [TestNode, TestNode];
  await world.pass(3_000);
  await world.settle(holder.host.receive(batchOf("listen")));
  return { world, holder, other };
}

Deno.test("messages are passed on to the holder, but at most twice", async () => {
  const { world, other } = await setUp();
  const pass = (hops: number) =>
    world.settle(other.host.receive(batchOf("note", { hops })));
  assert.equal((await pass(1))[0]!.type, "snapshot");
  await assert.rejects(pass(2), /Another process runs the actor/);
});

Deno.test("a draining holder has messages repeated until it has handed its actor over", async () => {
  const { world, holder } = await setUp();
  const drained = holder.host.drain();
  await assert.rejects(
    world.settle(holder.host.receive(batchOf("note"))),
    /The actor is being handed over/,
  );
  await world.settle(drained);
  await world.settle(holder.host.receive(batchOf("note")));
  assert.deepEqual(holder.host.loaded, []);
});

Deno.test("a replica has messages repeated that are for a type it lacks, or come after it has closed", async () => {
  const { world, other } = await setUp();
  const receive = (to: string) =>
    world.settle(other.host.receive(batchOf("note", { to })));
  await assert.rejects(receive("unknown/1"), /doesn't host the type/);
  await world.settle(other.host.close());
  await assert.rejects(receive("m/2"), /The node is stopping/);
  await assert.rejects(
    world.settle(other.host.watch("m/1", 1, 1_000)),
    /The node is stopping/,
  );
  await world.settle(other.host.drain());
  await assert.rejects(receive("m/2"), /The node is stopping/);
});

Deno.test("a draining replica loads no actor for a grant", async () => {
  const { world, other: { host } } = await setUp();
  await world.settle(host.drain());
  void host.prepare("m/2");
  const granted = host.grant("m/3", "work", "lease", "queue");
  assert.deepEqual([host.loaded, await world.settle(granted)], [[], false]);
});

Deno.test("a replica counts the work that runs, by type", async () => {
  const { holder, other } = await setUp();
  assert.deepEqual([holder, other].map(({ host }) => [...host.running()]), [
    [["m", 1]],
    [["m", 0]],
  ]);
});

Deno.test("waiting() takes the first step of an actor that a transaction has created", async () => {
  const store = new MemoryStore();
  Object.assign(store, { addLetterWithin: store.addLetter });
  const fleet = new Fleet(false, store), { node } = await fleet.start();
  await fleet.pass(10_000);
  await createWithin(store, "counter/1", "null", () => Promise.resolve());
  const waiting = node.actor("counter", "1").waiting();
  assert.equal((await fleet.sim.settle(waiting)).for, "event");
});

Deno.test("host says what is wrong with its arguments", async () => {
  const { node } = await new Fleet().start();
  assert.throws(
    () => node.host("m", fromCallback(() => {}) as unknown as typeof machine),
    /only machines can be stored/,
  );
  assert.throws(
    () => node.host("m", machine, { deleteDoneAfterMs: -1 }),
    RangeError,
  );
  node.host("m", machine);
  await assert.rejects(
    node.actor("m", "1").schedule("", { cron: "0 0 * * *" }, { type: "note" }),
    /its name must be a string that isn't empty/,
  );
});

Deno.test("a node that doesn't host a type searches by the fields that a former one has filled in", async () => {
  const fleet = new Fleet(), { sim } = fleet, { node } = await fleet.start();
  node.host("m", machine, { index: { colour: () => "red" } });
  await sim.settle(node.actor("m", "1").create());
  await fleet.pass(1_000);
  await sim.settle(node.stop());
  const reader = (await fleet.start()).node;
  const count = reader.count("m", { where: { colour: "red" } });
  assert.equal(await sim.settle(count), 1);
});

Deno.test("an actor is woken for a timer that migrate sets, and an incomplete timer is an error", async () => {
  const fleet = new Fleet(), { sim } = fleet, { node } = await fleet.start();
  const actor = node.actor("counter", "1");
  await sim.settle(actor.create());
  const deploy = (version: string, timer: object) =>
    node.host("counter", createMachine({ ...counter.config, version }), {
      replace: true,
      migrate: migrating((state) => ({ ...state, timers: [timer as never] })),
    });
  deploy("2", { event: { type: "add" } });
  await assert.rejects(sim.settle(actor.snapshot()), /timers\[0\] needs/);
  const dueAtMs = sim.clock.wallMs() + 3_600_000;
  deploy("3", { event: { type: "add" }, dueAtMs });
  await sim.settle(actor.snapshot());
  await fleet.pass(1_000);
  assert.equal((await fleet.store.load("counter/1"))!.dueAtMs, dueAtMs);
});

Deno.test("a request for a newer snapshot ends at once if there is one, in memory or in the store", async () => {
  const { world, holder, other } = await setUp();
  const answers = [holder, other].map(({ host }) =>
    host.watch("m/1", 0, 60_000)
  );
  const startMs = world.clock.nowMs();
  const outcomes = await world.settle(Promise.all(answers));
  assert.deepEqual(
    [outcomes.map(({ type }) => type), world.clock.nowMs() - startMs],
    [["snapshot", "done"], 0],
  );
});

Deno.test("closing waits for the append that is under way", async () => {
  const { world, holder } = await setUp(), log: string[] = [];
  const append = world.store.append.bind(world.store);
  world.store.append = async (batch) => {
    await new Promise<void>((done) => world.clock.setTimeout(done, 100));
    log.push("stored");
    return await append(batch);
  };
  const answered = holder.host.receive(batchOf("note"));
  await world.pass(1);
  await world.settle(holder.host.close());
  assert.deepEqual([log, (await answered)[0]!.type], [["stored"], "snapshot"]);
});

Deno.test("finished actors are looked for only if some can be old enough", async () => {
  const fleet = new Fleet(), { node } = await fleet.start();
  node.host("m", machine, { deleteDoneAfterMs: Infinity });
  await fleet.pass(61_000);
  assert.equal(fleet.calls.done, undefined);
});

Deno.test("while appends fail, waiting() says so, and no single actor is blamed", async () => {
  const fleet = new Fleet(), { node, link, reported } = await fleet.start();
  const actor = node.actor("counter", "1");
  link.fails = (method) => method === "append";
  actor.send({ type: "add" });
  await fleet.pass(1_000);
  assert.equal((await fleet.sim.settle(actor.waiting())).for, "store");
  assert.deepEqual(reported("store_warning"), []);
});

Deno.test("an actor that doesn't fit is reported once and left alone, until a deployment brings a machine that fits", async () => {
  const fleet = new Fleet(), { node, reported } = await fleet.start();
  const timed = createMachine({
    initial: "a",
    states: { a: { after: { 60_000: "b" } }, b: {} },
  });
  node.host("m", timed);
  await fleet.sim.settle(node.actor("m", "1").create());
  await fleet.pass(40_000);
  node.host("m", machine, { replace: true });
  // With a second replica, searches are frequent.
  await fleet.start({ hosts: false });
  await fleet.pass(30_000);
  assert.equal(reported("actor_crashed").length, 1);
  node.host("m", timed, { replace: true });
  await fleet.pass(3_000);
  assert.equal(await node.count("m", { state: "b" }), 1);
});

Deno.test("an actor whose row can't be read is left alone for a moment", async () => {
  const fleet = new Fleet(), { node, link } = await fleet.start();
  let loads = 0;
  link.fails = (method) => method === "load" && ++loads > 0;
  await node.actor("counter", "1").enqueue({ type: "add" });
  await fleet.pass(1_900);
  assert.equal(loads, 1);
});

Deno.test("a draining replica passes messages for a free actor on to one that stays", async () => {
  const { world, holder, other } = await setUp();
  await world.settle(other.host.drain());
  await world.settle(other.host.receive(batchOf("listen", { to: "m/2" })));
  assert.deepEqual(
    [other.host.loaded, holder.host.loaded],
    [[], ["m/1", "m/2"]],
  );
});

Deno.test("a draining replica takes events itself if no other one is left", async () => {
  const world = new World(), { host } = world.start("a", [machine]);
  await world.pass(1_000);
  await world.settle(host.drain());
  const [outcome] = await world.settle(host.receive(batchOf("note")));
  assert.equal(outcome!.type, "snapshot");
});

Deno.test("a store that can't forget actors is not asked to", async () => {
  const fleet = new Fleet(false, minimalStore(new MemoryStore()));
  const { reported } = await fleet.start();
  await fleet.pass(61_000);
  assert.deepEqual(reported("store_warning"), []);
});

Deno.test("a page of a list takes one query, and the next follows a key with a slash", async () => {
  const fleet = new Fleet(), { sim } = fleet, { node } = await fleet.start();
  node.host("m", machine, { index: { colour: () => "red" } });
  for (const key of ["a/z", "b"]) {
    await sim.settle(node.actor("m", key).create());
  }
  fleet.calls = {};
  const { next } = await node.list("m", { limit: 1 });
  assert.deepEqual([fleet.calls.list, fleet.calls.load], [1, undefined]);
  const { actors } = await node.list("m", { after: next });
  assert.deepEqual(actors.map(({ key }) => key), ["b"]);
});

Deno.test("waiting() of an actor that exists reads its row once", async () => {
  const fleet = new Fleet(), { node } = await fleet.start();
  const actor = node.actor("counter", "1");
  await fleet.sim.settle(actor.create());
  fleet.calls = {};
  await fleet.sim.settle(actor.waiting());
  assert.equal(fleet.calls.load, 1);
});

Deno.test("a replica polls at once for an event that it has enqueued, and often after one from elsewhere", async () => {
  const fleet = new Fleet(), { sim, store } = fleet;
  const { node } = await fleet.start(), event = { type: "add" };
  await fleet.pass(10_000);
  const countAfter = async (sent: Promise<unknown>, ms: number) => {
    await sent;
    await fleet.pass(ms);
    const { state } = (await store.load("counter/1"))!;
    return JSON.parse(state).machine.snapshot.context.n;
  };
  const own = node.actor("counter", "1").enqueue(event);
  assert.equal(await countAfter(sim.settle(own), 1), 1);
  // With a second replica, an idle one polls every 300 ms.
  await fleet.start({ hosts: false });
  await fleet.pass(10_000);
  const send = () => enqueue(store, "counter/1", JSON.stringify(event), {});
  assert.equal(await countAfter(send(), 310), 2);
  for (const n of [3, 4, 5]) assert.equal(await countAfter(send(), 40), n);
});
