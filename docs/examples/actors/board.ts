// A saved actor keeps its state through a restart.
import { type ByKey, startNode } from "rookery";
import { MemoryStore } from "rookery/durable";
import { assign, createMachine } from "xstate";

const board = createMachine({
  types: { events: {} as { type: "add" } },
  context: { notes: 0 },
  on: {
    add: { actions: assign({ notes: ({ context }) => context.notes + 1 }) },
  },
});

const store = new MemoryStore(); // or "boards.db", or the URL of PostgreSQL

for (const run of ["first", "second"]) {
  const node = await startNode<{ board: ByKey<typeof board> }>({
    topologies: {},
    durable: { store },
  });
  node.host("board", board, { store: { everyMs: 1000 }, idleMs: 60_000 });
  const { context } = await node.actor("board", "1").ask({ type: "add" });
  console.log(run, context.notes); // first 1, second 2
  await node.stop();
}
