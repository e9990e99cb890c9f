import { type ByKey, startNode } from "rookery";
import { assign, createMachine } from "xstate";

const room = createMachine({
  types: { events: {} as { type: "move" } },
  context: { moves: 0 },
  on: {
    move: { actions: assign({ moves: ({ context }) => context.moves + 1 }) },
  },
});

const cookie = crypto.randomUUID(); // the nodes' shared secret

async function start() {
  const node = await startNode<{ room: ByKey<typeof room> }>({
    topologies: { game: { multicast_if: "127.0.0.1" } }, // only this computer
    distribution: { cookie },
  });
  node.host("room", room, { store: false, idleMs: 60_000 });
  return node;
}

const [a, b] = await Promise.all([start(), start()]);
await a.actor("room", "42").ask({ type: "move" });
await a.stop(); // its rooms move to b

const { context } = await b.actor("room", "42").ask({ type: "move" });
console.log(context.moves); // 2
await b.stop(); // the last node, so it reports the room as lost
