/**
 * Runs this node's share of the keys of a keyed type.
 *
 * It works in short rounds, so that thousands of keys move without blocking the event loop. The keys are kept beside this
 * machine, so a restart of the machine ends none of them.
 *
 * @module
 */
import { fromCallback, setup } from "xstate";

/** The states of the machine. */
export type Phase =
  | "searching"
  | "meeting"
  | "serving"
  | "moving"
  | "leaving"
  | "left";

export interface HostEvent {
  readonly type: `host.${Phase}`;
}

/** Provide `rounds`, which does the work, and sends the present phase and each change. */
export const hostMachine = setup({
  types: {
    events: {} as HostEvent,
    tags: {} as "healthy" | "waiting",
  },
  actors: { rounds: fromCallback(() => {}) },
}).createMachine({
  id: "keyed_host",
  invoke: { src: "rounds", id: "rounds" },
  initial: "searching",
  on: {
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
