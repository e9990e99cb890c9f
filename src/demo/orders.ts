/**
 * Durable orders, which the demo keeps in memory. The card of order 17 is never charged, so that one is stuck.
 *
 * @module
 */
import { type AnyStateMachine, fromPromise, setup } from "xstate";
import type { Node } from "../api/node.ts";

const stuckNumber = 17, orderCount = 24;

const orderMachine: AnyStateMachine = setup({
  types: {
    context: {} as { number: number; cents: number },
    input: {} as number,
    events: {} as { type: "pay" | "cancel" | "ship" },
  },
  actors: {
    charge: fromPromise<void, number>(({ input }) =>
      input === stuckNumber
        ? Promise.reject(new Error("The bank does not answer"))
        : Promise.resolve()
    ),
  },
  delays: { expiry: 24 * 3_600_000, delivery: 120_000 },
}).createMachine({
  id: "order",
  context: ({ input }) => ({ number: input, cents: 450 + 125 * input }),
  initial: "open",
  states: {
    open: {
      description: "Waits for the customer.",
      on: { pay: "paying", cancel: "cancelled" },
      after: { expiry: "cancelled" },
    },
    paying: {
      description: "Charges the card.",
      invoke: {
        id: "charge",
        src: "charge",
        input: ({ context }) => context.number,
        onDone: "packing",
      },
      on: { cancel: "cancelled" },
    },
    packing: {
      description: "Waits for the warehouse.",
      on: { ship: "shipping" },
    },
    shipping: {
      description: "Is on its way.",
      after: { delivery: "delivered" },
    },
    delivered: { description: "Has arrived.", type: "final" },
    cancelled: { description: "Was not paid.", type: "final" },
  },
});

/** Hosts the orders, and leaves some in each state. */
export async function openOrders(node: Node): Promise<void> {
  node.host("order", orderMachine, {
    input: Number,
    // Frequent attempts would make order 17 a critical problem, on which the inspector opens.
    work: { charge: { attempts: 20, pauseMs: 24 * 3_600_000 } },
  });
  await Promise.all(Array.from({ length: orderCount }, async (_, at) => {
    const number = at + 1, order = node.actor("order", String(number));
    await order.create(number);
    if (number > stuckNumber) return;
    await order.ask({ type: "pay" });
    if (number % 3 > 0) return;
    await order.waitFor((state) => state.matches("packing"));
    await order.ask({ type: "ship" });
  }));
}
