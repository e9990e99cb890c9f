import { type ByKey, startNode } from "rookery";
import { serve } from "rookery/serve";
import { assign, setup } from "xstate";

const list = setup({
  types: {
    context: {} as { items: string[] },
    events: {} as { type: "add"; text: string },
  },
}).createMachine({
  context: { items: ["Tea"] },
  on: {
    add: {
      actions: assign({
        items: ({ context, event }) => [...context.items, event.text],
      }),
    },
  },
});

export const node = await startNode<{ list: ByKey<typeof list> }>({
  topologies: {},
});
node.host("list", list, { store: false });

export const api = serve(node, {
  list: {
    events: ["add"],
    authorize: () => true,
    view: ({ context }) => context,
  },
});

export type Api = typeof api;
