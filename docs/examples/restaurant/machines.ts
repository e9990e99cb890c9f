import {
  type ByKey,
  defineOverlay,
  fromNodes,
  fromOverlay,
  publishTo,
} from "rookery";
import { refTo } from "rookery/durable";
import { assign, sendTo, setup } from "xstate";

type Order = { type: "order"; table: string; item: string };
type Pay = { type: "pay"; table: string };
type Ticket = { type: "ticket"; table: string; item: string };

export const bus = defineOverlay<Ticket>("bus");

/** Keeps a till's events on its own disk until the kitchen has stored them. */
export const outbox = setup({
  types: { events: {} as Order | Pay },
  actions: {
    forward: sendTo(
      ({ event }) => refTo("bill", event.table),
      ({ event }) => event,
    ),
  },
}).createMachine({
  on: { order: { actions: "forward" }, pay: { actions: "forward" } },
});

/** The bill of one table, on the kitchen's disk. */
export const bill = setup({
  types: { context: {} as { items: string[] }, events: {} as Order | Pay },
}).createMachine({
  context: { items: [] },
  on: {
    order: {
      actions: [
        assign({
          items: ({ context, event }) => [...context.items, event.item],
        }),
        publishTo(bus, ({ event }) => ({ ...event, type: "ticket" })),
      ],
    },
    pay: { actions: assign({ items: [] }) },
  },
});

/** Shows the cooks each ticket, and how many tills are connected. */
export const screen = setup({
  types: { events: {} as Ticket | { type: "rookery.nodes"; nodes: string[] } },
  actors: { tickets: fromOverlay(bus, ["ticket"]), tills: fromNodes() },
}).createMachine({
  invoke: [{ src: "tickets" }, { src: "tills" }],
  on: {
    ticket: {
      actions: ({ event }) =>
        console.log(`Cook ${event.item} for table ${event.table}`),
    },
    "rookery.nodes": {
      actions: ({ event }) => console.log(`Tills: ${event.nodes.length}`),
    },
  },
});

export type TillName = `till${string}`;

export interface Actors {
  bill: ByKey<typeof bill>;
  screen: typeof screen;
  /** Each till has its own type, because a type has one store. */
  [till: TillName]: ByKey<typeof outbox>;
}
