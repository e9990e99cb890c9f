/**
 * An order at a coffee shop. It is a durable actor: if its node dies, another one continues it.
 *
 * @module
 */
import { setup } from "xstate";

export const orderMachine = setup({
  types: { events: {} as { type: "place" } | { type: "cancel" } },
  delays: { charging: 1_500, grinding: 2_000, brewing: 3_000, serving: 1_500 },
}).createMachine({
  id: "order",
  description: "An order, from the payment to the cup.",
  initial: "open",
  states: {
    open: {
      description: "Waits until the guest places the order.",
      on: { place: "paying" },
    },
    paying: {
      description: "Charges the card.",
      after: { charging: "making" },
      on: { cancel: "cancelled" },
    },
    making: {
      description: "Makes the coffee.",
      initial: "grinding",
      states: {
        grinding: {
          description: "Grinds the beans.",
          after: { grinding: "brewing" },
        },
        brewing: {
          description: "The coffee runs into the cup.",
          after: { brewing: "#order.serving" },
        },
      },
    },
    serving: {
      description: "Takes the cup to the table.",
      after: { serving: "served" },
    },
    served: { description: "The guest has the coffee.", type: "final" },
    cancelled: { description: "The guest has left.", type: "final" },
  },
});
