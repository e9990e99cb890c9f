/**
 * A coffee grinder: an ordinary actor, which loses its state when it crashes.
 *
 * @module
 */
import { assign, setup } from "xstate";
import type { Reply } from "../../src/api/actors.ts";
import { reply } from "../../src/api/reply.ts";

export const grinderMachine = setup({
  types: {
    context: {} as { readonly cups: number },
    events: {} as
      | { type: "grind"; reply: Reply<number> }
      | { type: "stone" },
  },
  delays: { grinding: 2_000, cooling: 1_000 },
  actions: {
    count: assign({ cups: ({ context }) => context.cups + 1 }),
    answer: reply(({ context }) => context.cups),
    breakDown: () => {
      throw new Error("There is a stone in the grinder");
    },
  },
}).createMachine({
  id: "grinder",
  description: "Grinds beans, and counts the cups.",
  context: { cups: 0 },
  initial: "ready",
  states: {
    ready: {
      description: "Waits for the next cup.",
      on: {
        grind: { target: "grinding", actions: ["count", "answer"] },
      },
    },
    grinding: {
      description: "Grinds beans for one cup.",
      after: { grinding: "cooling" },
      on: { stone: { actions: "breakDown" } },
    },
    cooling: {
      description: "Lets the motor cool down.",
      after: { cooling: "ready" },
    },
  },
});
