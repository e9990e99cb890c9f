// An event from one durable actor to another is committed with its sender.
import { type ByKey, type Reply, reply, startNode } from "rookery";
import { MemoryStore } from "rookery/durable";
import assert from "node:assert/strict";
import { assign, createMachine, sendTo } from "xstate";

const stock = createMachine({
  types: {
    context: {} as { left: number },
    events: {} as { type: "take" } | { type: "count"; reply: Reply<number> },
  },
  context: { left: 10 },
  on: {
    take: { actions: assign({ left: ({ context }) => context.left - 1 }) },
    count: { actions: reply(({ context }) => context.left) },
  },
});

const node = await startNode<
  { stock: ByKey<typeof stock>; order: ByKey<{ type: "pay" }> }
>({
  topologies: {},
  durable: { store: new MemoryStore() },
});
const tea = node.actor("stock", "tea");
const order = createMachine({
  on: { pay: { actions: sendTo(tea.ref, { type: "take" }) } },
});
node.host("stock", stock);
node.host("order", order);

await node.actor("order", "42").ask({ type: "pay" });
await tea.waitFor(({ context }) => context.left < 10);
assert.equal(await tea.ask({ type: "count" }), 9);
await node.stop();
