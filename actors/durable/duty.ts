/**
 * A duty that a node with a store repeats: renewing its lease, polling, scanning for due actors, or cleaning up.
 *
 * The lease and the running work are kept beside these machines, so a restart of one ends neither.
 *
 * @module
 */
import { assign, fromCallback, fromPromise, setup } from "xstate";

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

/** Provide `round`, and `wakes`, which sends `duty.wake`. */
export const dutyMachine = setup({
  types: {
    context: {} as Context,
    events: {} as { readonly type: "duty.wake" },
    tags: {} as "healthy" | "troubled",
  },
  actors: {
    round: fromPromise<Round>(() =>
      Promise.reject(new Error("Provide the actor `round` of the duty machine"))
    ),
    wakes: fromCallback(() => {}),
  },
  delays: { pause: ({ context }) => context.pauseMs },
  guards: {
    isWoken: ({ context }) => context.isWoken,
    hasFailed: (_, { reason }: Round) => reason !== undefined,
  },
  actions: {
    rememberWake: assign({ isWoken: true }),
    forgetWake: assign({ isWoken: false }),
    planNext: assign((_, round: Round) => round),
  },
}).createMachine({
  id: "duty",
  context: { pauseMs: 0, isWoken: false, reason: undefined },
  invoke: { src: "wakes", id: "wakes" },
  initial: "working",
  states: {
    working: {
      description: "Waits for the store.",
      tags: "healthy",
      entry: "forgetWake",
      invoke: {
        src: "round",
        id: "round",
        onDone: [{
          guard: { type: "hasFailed", params: ({ event }) => event.output },
          target: "failing",
          actions: { type: "planNext", params: ({ event }) => event.output },
        }, {
          target: "resting",
          actions: { type: "planNext", params: ({ event }) => event.output },
        }],
      },
      on: { "duty.wake": { actions: "rememberWake" } },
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
