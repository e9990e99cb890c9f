/**
 * The states of a durable actor while it is in a replica's memory.
 *
 * No node runs this machine, since three steps of XState for each turn would slow every call down.
 * `src/durable/activation/activation.ts` has the same states as a union, and the tests check each of its transitions against
 * this chart.
 *
 * @module
 */
import { setup } from "xstate";

/** What follows a load or a turn. */
const next = { "has more to do": "ready", "has nothing to do": "resting" };

/** How a turn begins. */
const turn = {
  "needs a read": "loading",
  "turn changes the state": "writing",
  "turn changes nothing": "verifying",
};

/** Whether the work of a stored state may start. */
const release = { ...next, "lease is in doubt": "doubting" };

/** The same after a turn, which may have many effects. */
const effects = { ...release, "effects take long": "releasing" };

const stall = { "store fails": "stalled" };

export const activationMachine = setup({}).createMachine({
  id: "activation",
  initial: "starting",
  on: {
    "is idle, abandoned or run elsewhere": ".ended",
    "fails while it holds the claim": ".giving_up",
  },
  states: {
    starting: {
      description: "Waits until what has caused it is in the mailbox.",
      on: { "needs its row": "loading", "is probably new": "writing" },
    },
    loading: {
      description: "Waits for its row, its inbox or receipts.",
      on: { ...turn, ...release, ...stall },
    },
    ready: {
      description: "Waits for the driver to give it a turn.",
      on: { ...turn, ...next },
    },
    writing: {
      description: "Waits for the store to accept the append of its turn.",
      on: {
        ...effects,
        ...stall,
        "append is rejected": "comparing",
        "message is refused": "writing",
        "other step is refused": "backing_off",
        "guess is refused": "loading",
      },
    },
    comparing: {
      description:
        "Reads the row to learn whether its own append or another one was stored.",
      on: { ...effects, ...stall },
    },
    verifying: {
      description:
        "The turn has changed nothing. Asks whether the row is still the latest.",
      on: { ...next, ...stall, "row is outdated": "loading" },
    },
    doubting: {
      description:
        "The state is stored. Its work waits until the lease is renewed or lost.",
      on: effects,
    },
    releasing: {
      description:
        "The state is stored. Its effects pause, so that timers and sockets get a turn.",
      on: effects,
    },
    resting: {
      description: "Waits for an item or for its time.",
      on: { "is woken": "ready" },
    },
    stalled: {
      description: "Pauses before it makes the failed call again.",
      on: {
        "repeats a load": "loading",
        "repeats a write": "writing",
        "repeats a comparison": "comparing",
        "repeats a verification": "verifying",
      },
    },
    backing_off: {
      description:
        "The database refuses a step for which no caller waits. Pauses before it takes the step again.",
      on: { "pause ends, or a message arrives": "ready" },
    },
    giving_up: {
      description: "Gives up the claim, so that another replica can try.",
      on: stall,
    },
    ended: { description: "Has left the memory.", type: "final" },
  },
});
