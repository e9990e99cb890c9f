/**
 * Runs this node's share of the keys of a type without a store.
 *
 * It works in short rounds, so that thousands of keys move without blocking the event loop. The keys are kept beside this
 * machine, so a restart of the machine ends none of them.
 *
 * @module
 */
import { cancel, fromCallback, raise, sendTo, setup } from "xstate";

/** The states of the machine. */
export type Phase =
  | "searching"
  | "meeting"
  | "serving"
  | "moving"
  | "leaving"
  | "left";

export type HostEvent =
  | { readonly type: `host.${Phase}` }
  /** Replaces the time of the next round. */
  | { readonly type: "round.planned"; readonly pauseMs: number }
  | { readonly type: "round.due" };

/** Provide `keys`, which does a round for each event that it gets, and sends the events of this machine. */
export const hostMachine = setup({
  types: {
    events: {} as HostEvent,
    tags: {} as "healthy" | "waiting",
  },
  actors: { keys: fromCallback(() => {}) },
  actions: {
    cancelRound: cancel("round"),
    planRound: raise({ type: "round.due" }, {
      id: "round",
      delay: ({ event }) => "pauseMs" in event ? event.pauseMs : 0,
    }),
    runRound: sendTo("keys", { type: "round.start" }),
  },
}).createMachine({
  id: "keyed_host",
  invoke: { src: "keys", id: "keys" },
  initial: "searching",
  on: {
    "round.planned": { actions: ["cancelRound", "planRound"] },
    "round.due": { actions: "runRound" },
    "host.meeting": ".meeting",
    "host.serving": ".serving",
    "host.moving": ".moving",
    "host.leaving": ".leaving",
    "host.left": ".left",
  },
  states: {
    searching: {
      description:
        "Looks for other hosts of its type, which may have its keys. The node isn't ready.",
      tags: "waiting",
    },
    meeting: {
      description:
        "Waits to hear from a host. Keys that run here answer, and no other key starts or arrives.",
      tags: "waiting",
    },
    serving: {
      description: "Starts its keys when they are called, and has no others.",
      tags: "healthy",
    },
    moving: {
      description:
        "Also has keys of other hosts. Hands each over as soon as it isn't working.",
      tags: "healthy",
    },
    leaving: {
      description:
        "The node stops. Its keys take no more messages, and move to the other hosts.",
      tags: "waiting",
    },
    left: {
      description: "Has no keys left, and the other hosts know that.",
    },
  },
});
