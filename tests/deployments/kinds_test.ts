/**
 * One key has one state, while a deployment changes the kind of a type, and while a new host looks for its cluster.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { refTo } from "rookery/durable";
import { createMachine, sendTo } from "xstate";
import {
  add,
  keysUpTo,
  room,
  saved,
  SavingNodes,
} from "../keyed/saved/nodes.ts";
import { sampleOf } from "../support/sim_scenario.ts";

const kinds = {
  durable: { store: undefined },
  saved,
  memory: { store: false },
};

const mixed = /Cannot call room: .* hosts it as durable, and .* option store/;

for (const [from, to] of sampleOf(
  "changes of kind",
  [
    ["memory", "durable"],
    ["durable", "memory"],
    ["saved", "durable"],
    ["durable", "saved"],
  ] as const,
  3,
)) {
  Deno.test(`while a deployment changes a type from ${from} to ${to}, all its calls are refused`, async () => {
    await using all = new SavingNodes();
    const caller = await all.withStore(),
      old = await all.saving(room, kinds[from]);
    assert.equal(await all.ask(old, "1", add), 1);
    const next = await all.saving(room, kinds[to]);
    await all.pass(2_000);
    for (const node of [old, next, caller]) {
      for (const key of "12") {
        await assert.rejects(all.ask(node, key, add), mixed);
        await assert.rejects(all.contextOf(node, key), mixed);
      }
      if (from === "memory" || to === "memory") continue;
      await assert.rejects(all.settle(node.actor("room", "1").delete()), mixed);
    }
    await all.settle(old.stop());
    await all.pass(100);
    const isKept = from !== "memory" && to !== "memory";
    assert.equal(await all.ask(next, "1", add), isKept ? 2 : 1);
    assert.equal(await all.ask(caller, "2", add), 1);
  });

  // The durable host takes such an event from the store, and its states don't carry over to memory.
  if (to === "memory") continue;
  Deno.test(`events from a durable actor wait until the type is only ${to}, and no longer ${from}`, async () => {
    await using all = new SavingNodes();
    const old = await all.saving(room, kinds[from]);
    const next = await all.saving(room, kinds[to]);
    await all.pass(2_000);
    const tell = { actions: sendTo(() => refTo("room", "1"), add) };
    next.host("sender", createMachine({ on: { tell } }));
    await all.settle(next.actor("sender", "1").ask({ type: "tell" }));
    await all.pass(5_000);
    await all.settle(old.stop());
    await all.pass(40_000);
    assert.equal(await all.ask(next, "1", add), 2);
  });
}

Deno.test("a singleton in memory starts only once the durable host has left", async () => {
  await using all = new SavingNodes();
  const old = await all.saving(room, kinds.durable);
  const next = await all.saving(room, { store: false, singleton: "main" });
  await all.pass(5_000);
  assert.equal(next.keyed.count("room"), 0);
  await all.settle(old.stop());
  await all.pass(100);
  assert.equal(next.keyed.count("room"), 1);
});

Deno.test("beside a host that saves a type, one in memory starts no key anew that has a save", async () => {
  await using all = new SavingNodes();
  const keys = keysUpTo(8), options = { idleMs: 5_000 };
  const addAll = (node: any) =>
    all.settle(
      Promise.all(keys.map((key) => node.actor("room", key).ask(add))),
    );
  const next = await all.saving(room, options);
  await addAll(next);
  await all.pass(20_000);
  assert.equal(next.keyed.count("room"), 0);
  const old = await all.saving(room, { ...options, ...kinds.memory });
  assert.deepEqual(await addAll(old), keys.map(() => 2));
  await all.settle(next.stop());
  assert.deepEqual(await addAll(old), keys.map(() => 3));
});

Deno.test("all hosts in memory take keys again once the last host that saves has left", async () => {
  // With this seed, two hosts take keys again before the third learns of the stop.
  await using all = new SavingNodes(2);
  const olds: any[] = [];
  while (olds.length < 3) olds.push(await all.saving(room, kinds.memory));
  const next = await all.saving(room), keys = keysUpTo(30);
  const addAll = () =>
    all.settle(
      Promise.all(keys.map((key) => olds[0].actor("room", key).ask(add))),
    );
  await addAll();
  await all.pass(10_000);
  assert.equal(next.keyed.count("room"), keys.length);
  await all.settle(next.stop());
  await all.pass(10_000);
  assert.deepEqual(await addAll(), keys.map(() => 2));
  for (const old of olds) assert(old.keyed.count("room") > 0, old.name);
});

async function searching(all: SavingNodes, lookUp: unknown, options: object) {
  const distribution = { cookie: "biscuit", connect: [lookUp] };
  const node = await all.withStore({ topologies: {}, distribution });
  node.host("room", room, options);
  return node;
}

Deno.test("a host whose lookup is slow starts no second copy of a key", async () => {
  await using all = new SavingNodes();
  const first = await searching(all, () => [], kinds.memory);
  assert.equal(await all.ask(first, "1", add), 1);
  const slow = () =>
    new Promise((end) =>
      all.sim.clock.setTimeout(() => end([first.name]), 3_000)
    );
  const second = await searching(all, slow, kinds.memory);
  assert.equal(await all.ask(second, "1", add), 2);
});

Deno.test("a host whose lookup hangs runs the keys that have a store", async () => {
  for (const options of [kinds.durable, saved]) {
    await using all = new SavingNodes();
    const node = await searching(all, () => new Promise(() => {}), options);
    assert.ok(await all.timeOf(node.actor("room", "1").ask(add)) < 3_000);
  }
});
