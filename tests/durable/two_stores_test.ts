import assert from "node:assert/strict";
import { MemoryStore } from "rookery/durable";
import { counter, Fleet, type FleetNode, keysUpTo } from "./fleet.ts";

function addToAll(fleet: Fleet, { node }: FleetNode, type = "counter") {
  const asks = keysUpTo(20).map((key) =>
    node.actor(type, key).ask({ type: "add" })
  );
  return fleet.sim.settle(Promise.all(asks));
}

Deno.test("connected nodes that host a type on different stores warn once, and keep its calls to themselves", async () => {
  const fleet = new Fleet(true);
  const first = await fleet.start();
  await addToAll(fleet, first);
  const second = await fleet.start({ durable: { store: new MemoryStore() } });
  await fleet.until(() => first.node.nodes().length === 1);
  await fleet.pass(1_000);
  assert.deepEqual(await addToAll(fleet, first), Array(20).fill(2));
  assert.deepEqual(await addToAll(fleet, second), Array(20).fill(1));
  await fleet.pass(120_000);
  for (const [own, other] of [[first, second], [second, first]] as const) {
    const warnings = own.reported("store_warning").map((event) =>
      JSON.stringify(event)
    );
    assert.equal(warnings.length, 2);
    assert.match(
      warnings.join(),
      new RegExp(`${other.node.name} hosts counter too, but on another store`),
    );
  }
});

Deno.test("different types may have different stores, and a node that has lost its lease is no stranger", async () => {
  const fleet = new Fleet(true);
  const [first, paused] = await fleet.several(2);
  const store = new MemoryStore();
  const other = await fleet.start({ hosts: false, durable: { store } });
  other.node.host("tally", counter);
  await fleet.pass(6_000);
  assert.deepEqual(await addToAll(fleet, first, "tally"), Array(20).fill(1));
  assert.deepEqual(await addToAll(fleet, other), Array(20).fill(1));
  assert.equal(await store.countMatches("tally", {}), 20);
  paused.link.isUp = false;
  await fleet.pass(60_000);
  for (const { reported } of [first, other]) {
    assert.deepEqual(reported("store_warning"), []);
  }
});
