/** The cart of durable_test.ts, with a new delay. */
import { type AnyStateMachine, createMachine } from "xstate";

export const cart: AnyStateMachine = createMachine({
  id: "cart",
  after: { 5000: { actions: () => {} } },
});
