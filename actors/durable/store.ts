/**
 * Whether the store of a node's durable actors works.
 *
 * @module
 */
import { assign, fromCallback, setup } from "xstate";

export type StoreEvent =
  | { readonly type: "store.ready" }
  | { readonly type: "store.failed"; readonly reason: string };

/** Provide `health`, which sends the present condition and each change. */
export const storeMachine = setup({
  types: {
    context: {} as { readonly reason: string },
    events: {} as StoreEvent,
    tags: {} as "healthy" | "waiting" | "troubled",
  },
  actors: { health: fromCallback(() => {}) },
  actions: {
    rememberReason: assign(({ event }) => ({
      reason: event.type === "store.failed" ? event.reason : "",
    })),
  },
}).createMachine({
  id: "store",
  context: { reason: "" },
  invoke: { src: "health", id: "health" },
  initial: "opening",
  on: {
    "store.ready": { target: ".ready", actions: "rememberReason" },
    "store.failed": { target: ".failing", actions: "rememberReason" },
  },
  states: {
    opening: {
      description: "Connects, and creates or migrates the tables.",
      tags: "waiting",
    },
    ready: { description: "The node reads and writes.", tags: "healthy" },
    failing: {
      description:
        "The node takes no new actors. Running work continues, and its results wait for the store.",
      tags: "troubled",
    },
  },
});
