/**
 * A silent bug across two nodes, to find with recent events. A depot hands parcels to a courier, who confirms each delivery.
 * For every third parcel, the depot writes the town in lower case. The courier's guard then refuses it, and nothing throws.
 *
 * @module
 */
import { assign, cancel, raise, setup } from "xstate";
import type { Node } from "../api/node.ts";
import { nodeOf } from "../processes/typed/node_of.ts";

/** The first parcel that gets lost. */
export const lostParcel = "p-1";

/** The numbers begin anew every few minutes, so that the recent events always have {@linkcode lostParcel}. */
const parcelsMax = 60;

interface Parcel {
  readonly type: "deliver";
  readonly id: string;
  readonly town: string;
}

const depotMachine = setup({
  types: {
    context: {} as { count: number },
    events: {} as { type: "delivered" | "overdue"; id: string },
  },
  delays: { packing: 2_000 },
  actions: {
    countParcel: assign({
      count: ({ context }) => context.count % parcelsMax + 1,
    }),
    handOver: ({ context: { count }, self }) =>
      nodeOf(self).actor("courier").send({
        type: "deliver",
        id: `p-${count}`,
        town: count % 3 === 1 ? "rookham" : "Rookham",
      }),
    awaitReceipt: raise(
      ({ context }) => ({ type: "overdue" as const, id: `p-${context.count}` }),
      { id: "overdue", delay: 3_000 },
    ),
    stopWaiting: cancel("overdue"),
  },
}).createMachine({
  id: "depot",
  description: "Hands parcels to the courier on west. Some never arrive.",
  context: { count: 0 },
  initial: "waiting",
  states: {
    waiting: {
      description: "Waits for the courier's receipt.",
      entry: ["countParcel", "handOver", "awaitReceipt"],
      exit: "stopWaiting",
      on: { delivered: "packing", overdue: "lost" },
    },
    packing: {
      description: "Packs the next parcel.",
      after: { packing: "waiting" },
    },
    lost: {
      description:
        "No receipt came. Search the recent events for the parcel's id.",
      after: { packing: "waiting" },
    },
  },
});

const courierMachine = setup({
  types: {
    context: {} as { id: string },
    events: {} as Parcel,
  },
  delays: { ride: 1_000 },
  guards: { isOnRoute: ({ event }) => event.town === "Rookham" },
  actions: {
    takeParcel: assign({ id: ({ event }) => event.id }),
    confirm: ({ context: { id }, self }) =>
      nodeOf(self).actor("depot").send({ type: "delivered", id }),
  },
}).createMachine({
  id: "courier",
  description: "Delivers the parcels of the depot on south, in Rookham.",
  context: { id: "" },
  initial: "ready",
  states: {
    ready: {
      description: "Waits for a parcel.",
      on: {
        deliver: {
          guard: "isOnRoute",
          target: "riding",
          actions: "takeParcel",
        },
      },
    },
    riding: {
      description: "Delivers the parcel, then sends a receipt.",
      after: { ride: { target: "ready", actions: "confirm" } },
    },
  },
});

export function startPost(south: Node, west: Node): void {
  west.spawn("courier", courierMachine);
  south.spawn("depot", depotMachine);
}
