/**
 * The programs whose replays replays_test.ts keeps: the classic bugs, and two whose steps have unusual names.
 *
 * @module
 */
import assert from "node:assert/strict";
import { startNode } from "rookery";
import type { StartCluster } from "rookery/sim";
import { createMachine, spawnChild } from "xstate";
import { bugs, type Program } from "../explore/classic_bugs.ts";

/** An order in memory, whose state a kill loses. It has a child without an id, which takes a step after a second. */
function orderWith(key: string): Program {
  const child = createMachine({
    initial: "new",
    states: { new: { after: { 1_000: "old" } }, old: {} },
  });
  const order = createMachine(
    {
      initial: "open",
      states: {
        open: { on: { pay: "paid" } },
        paid: { entry: spawnChild("child") },
      },
    },
    { actors: { child } },
  );
  return async (start: StartCluster) => {
    const cluster = await start({
      async a({ world }) {
        const node = await startNode({ topologies: {} }, world);
        node.host("order", order, { store: false });
        return node;
      },
    });
    await cluster.request((node) =>
      node.actor("order", key).send({ type: "pay" })
    );
    await cluster.eventually(async ({ a }) => {
      const { value } = await a.actor("order", key).snapshot();
      assert.equal(value, "paid", "Lost");
    });
  };
}

export const programs: Record<string, Program> = {
  ...bugs,
  key_like_a_generated_id: orderWith("x:1"),
  key_with_quotes: orderWith('a "b"; c\\d #2;e#3; f'),
};
