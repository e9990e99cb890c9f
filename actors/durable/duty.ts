/**
 * A duty that a node with a store repeats: renewing its lease, polling, scanning for due actors, starting limited work, indexing, or cleaning up.
 *
 * The lease and the running work are kept beside these machines, so a restart of one ends neither.
 *
 * @module
 */
import { assign, fromCallback, sendTo, setup } from "xstate";

/** How a round ended. */
export interface Round {
  /** Time until the next one, in ms. */
  readonly pauseMs: number;
  /** Why it failed, if it did. */
  readonly reason: string | undefined;
}

interface Context extends Round {
  /** Whether something happened during this round that it may have missed. */
  readonly isWoken: boolean;
}

type DutyEvent =
  | { readonly type: "duty.wake" }
  | { readonly type: "round.ended"; readonly round: Round };

/** Provide `rounds`, which does a round for each event that it gets, and sends the events of this machine. */
export const dutyMachine = setup({
  types: {
    context: {} as Context,
    events: {} as DutyEvent,
    tags: {} as "healthy" | "troubled",
  },
  actors: { rounds: fromCallback(() => {}) },
  delays: { pause: ({ context }) => context.pauseMs },
  guards: {
    isWoken: ({ context }) => context.isWoken,
    hasFailed: ({ event }) =>
      "round" in event && event.round.reason !== undefined,
  },
  actions: {
    rememberWake: assign({ isWoken: true }),
    forgetWake: assign({ isWoken: false }),
    planNext: assign(({ event }) => "round" in event ? event.round : {}),
    startRound: sendTo("rounds", { type: "round.start" }),
  },
}).createMachine({
  id: "duty",
  context: { pauseMs: 0, isWoken: false, reason: undefined },
  invoke: { src: "rounds", id: "rounds" },
  initial: "working",
  states: {
    working: {
      description: "Waits for the store.",
      tags: "healthy",
      entry: ["forgetWake", "startRound"],
      on: {
        "round.ended": [
          { guard: "hasFailed", target: "failing", actions: "planNext" },
          { target: "resting", actions: "planNext" },
        ],
        "duty.wake": { actions: "rememberWake" },
      },
    },
    resting: {
      description:
        "Waits for the next round, or for a reason to start it early.",
      tags: "healthy",
      always: { guard: "isWoken", target: "working" },
      after: { pause: "working" },
      on: { "duty.wake": "working" },
    },
    failing: {
      description: "The round failed. Repeats it after a pause.",
      tags: "troubled",
      after: { pause: "working" },
    },
  },
});
