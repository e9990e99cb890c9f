import { createMachine } from "xstate";

export const order = createMachine({
  types: { events: {} as { type: "pay" } | { type: "refund" } },
  initial: "open",
  states: {
    open: { on: { pay: "paid" } },
    paid: { on: { refund: "refunded" } },
    refunded: {},
  },
});
