// A tree of durable children, which splits its input and sums the results.
import { startNode } from "rookery";
import { fromDurable, MemoryStore } from "rookery/durable";
import { assign, type PromiseActorLogic, setup } from "xstate";

// A machine can't name its own type, so give the output and the input.
const part = fromDurable<PromiseActorLogic<number, number[]>>("sum");

const sum = setup({
  types: { input: [] as number[], context: { total: 0, left: 0 } },
  actors: { part },
}).createMachine({
  context: ({ input: items, spawn }) => {
    if (items.length === 1) return { total: items[0]!, left: 0 };
    const half = items.length >> 1;
    spawn("part", { input: items.slice(0, half) });
    spawn("part", { input: items.slice(half) });
    return { total: 0, left: 2 };
  },
  initial: "adding",
  states: {
    adding: {
      always: { guard: ({ context }) => context.left === 0, target: "done" },
      on: {
        "xstate.done.actor.*": {
          actions: assign(({ context, event }) => ({
            total: context.total + event.output,
            left: context.left - 1,
          })),
        },
      },
    },
    done: { type: "final" },
  },
  output: ({ context }) => context.total,
});

const durable = { store: new MemoryStore() };
const node = await startNode({ topologies: {}, durable });
node.host("sum", sum, { requireCreate: true });
await node.actor("sum", "all").create([1, 2, 3, 4, 5]);
console.log(await node.actor("sum", "all").result()); // 15
await node.stop();
