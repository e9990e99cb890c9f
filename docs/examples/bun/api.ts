import { type ByKey, startNode } from "rookery";
import { serve } from "rookery/serve";
import { createMachine } from "xstate";

const door = createMachine({
  initial: "shut",
  states: { shut: { on: { open: "ajar" } }, ajar: { on: { close: "shut" } } },
});

export const node = await startNode<{ door: ByKey<typeof door> }>({
  topologies: {},
});
node.host("door", door, { store: false });

export const api = serve(
  node,
  {
    door: {
      events: ["open", "close"],
      authorize: ({ key }) => key === "front",
      view: ({ value }) => ({ value }),
    },
  },
  { socket: true, publicSocket: true },
);
