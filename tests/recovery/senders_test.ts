/**
 * What a saved actor keeps about durable senders, which have a new name after each deployment.
 *
 * @module
 */
import assert from "node:assert/strict";
import { MemoryStore, refTo } from "rookery/durable";
import { assign, createMachine, sendTo } from "xstate";
import { range, Sites } from "./sites.ts";

Deno.test("a saved actor's row stops growing with the deployments of its senders", async () => {
  await using all = new Sites();
  const store = new MemoryStore(), devices = new MemoryStore();
  const center = await all.start(store), board = center.actor("board", "1");
  center.host(
    "board",
    createMachine({
      context: { count: 0 },
      on: {
        add: { actions: assign({ count: ({ context }) => context.count + 1 }) },
      },
    }),
    { store: { everyMs: 5_000 } },
  );
  const actions = sendTo(refTo("board", "1"), { type: "add" });
  const remembered: number[] = [];
  for (const _ of range(4)) {
    const edge = await all.start(devices);
    edge.host("device", createMachine({ on: { add: { actions } } }));
    await all.burst(
      400,
      (n) => edge.actor("device", `${n}`).ask({ type: "add" }),
    );
    for (const _ of range(70)) {
      board.send({ type: "add" });
      await all.sim.advanceAsync(1_000);
    }
    await all.sim.settle(edge.stop());
    const { state } = (await store.load("board/1"))!;
    remembered.push(JSON.parse(state).receipts.senders.length);
    assert.ok(state.length < 100_000, `${state.length} characters`);
  }
  assert.deepEqual(remembered, [400, 800, 1_024, 1_024]);
  assert.equal((await all.sim.settle(board.snapshot())).context.count, 4 * 470);
});
