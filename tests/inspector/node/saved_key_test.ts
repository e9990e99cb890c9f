import assert from "node:assert/strict";
import { postpone } from "rookery";
import { MemoryStore } from "rookery/durable";
import { assign, setup } from "xstate";
import { savedKeyOf } from "../../../src/inspector/node/saved_key.ts";
import { jsonOf } from "../../../src/inspector/watch/json_value.ts";
import { runNode } from "../../../src/node.ts";
import { simulation } from "../../../src/sim/mod.ts";

const references = { read: () => undefined, write: () => undefined };

const bids = new Map([["ann", new Date(5)]]);

const lot = setup({
  actors: { reminder: setup({}).createMachine({ after: { 60_000: {} } }) },
}).createMachine({
  context: { bids: new Map<string, Date>() },
  initial: "new",
  states: {
    new: { on: { list: { target: "open", actions: assign({ bids }) } } },
    open: { invoke: { id: "a b", src: "reminder" }, after: { 90_000: "sold" } },
    sold: { type: "final" },
  },
});

Deno.test("a save shows its state, its values, and the timers of children too", async () => {
  const sim = simulation({ seed: 1 }), store = new MemoryStore();
  const node = await sim.settle(
    runNode(
      { topologies: {}, durable: { store } },
      { world: sim.host("10.0.0.1") },
    ),
  );
  node.host("lot", lot, { store: { everyMs: 100 }, idleMs: 1_000 });
  const read = async () => savedKeyOf(await store.load("lot/1"), references);
  assert.equal(await read(), null);
  await sim.settle(node.actor("lot", "1").ask({ type: "list" }));
  await sim.advanceAsync(20_000);
  assert.equal(node.keyed!.count("lot"), 0);
  const { timers, dueAtMs, ...state } = (await read())!;
  assert.deepEqual(state, {
    value: "open",
    status: "active",
    context: jsonOf({ bids }),
  });
  assert.deepEqual(
    timers.map(({ name, atMs }) => [name, atMs - dueAtMs!]),
    [["a b: 60000", 0], ["90000", 30_000]],
  );

  const row = (await store.load("lot/1"))!;
  const unreadable = { ...row, state: row.state.replace('"map"', '"odd"') };
  const { value, context } = savedKeyOf(unreadable, references)!;
  assert.equal(value, "open");
  assert.match(JSON.stringify(context), /Cannot read .* odd/);

  await sim.advanceAsync(100_000);
  assert.deepEqual(await read(), {
    ...state,
    value: "sold",
    status: "done",
    timers: [],
  });
  await sim.settle(node.actor("lot", "1").delete());
  assert.equal(await read(), null);
  await sim.settle(node.stop());
});

Deno.test("a save shows the events that are postponed in it", async () => {
  const sim = simulation({ seed: 1 }), store = new MemoryStore();
  const node = await sim.settle(
    runNode(
      { topologies: {}, durable: { store } },
      { world: sim.host("10.0.0.1") },
    ),
  );
  const closed = setup({}).createMachine({ on: { bid: postpone } });
  node.host("lot", closed, { store: { everyMs: 100 } });
  node.actor("lot", "1").send({ type: "bid" });
  await sim.advanceAsync(5_000);
  const { postponed } = savedKeyOf(await store.load("lot/1"), references)!;
  assert.deepEqual(postponed?.map((it) => [it.type, it.count]), [["bid", 1]]);
  await sim.settle(node.stop());
});
