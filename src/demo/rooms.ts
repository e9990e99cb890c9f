/**
 * Rooms of a quiz: actors by key without a store. The cluster spreads them over its nodes, and moves them with their
 * rounds and timers when a node starts or stops.
 *
 * @module
 */
import { type AnyStateMachine, assign, setup } from "xstate";
import type { Node } from "../api/node.ts";

export const roomKeys: readonly string[] = [
  ...["art", "books", "films", "food", "games", "history"],
  ...["maps", "music", "nature", "science", "space", "sports"],
];

const roomMachine: AnyStateMachine = setup({
  types: {
    context: {} as { round: number; thinkingMs: number },
    input: {} as string,
    events: {} as { type: "skip" },
  },
  delays: { thinking: ({ context }) => context.thinkingMs, applause: 1_500 },
  actions: { nextRound: assign({ round: ({ context }) => context.round + 1 }) },
}).createMachine({
  id: "room",
  description: "Asks one question after another, on whichever node it runs.",
  // Each room has its own pace.
  context: ({ input }) => ({
    round: 1,
    thinkingMs: 3_000 + 300 * Math.max(0, roomKeys.indexOf(input)),
  }),
  initial: "asking",
  states: {
    asking: {
      description: "Shows a question.",
      after: { thinking: "answered" },
      on: { skip: "answered" },
    },
    answered: {
      description: "Shows the answer.",
      after: { applause: { target: "asking", actions: "nextRound" } },
    },
  },
});

export function hostRooms(node: Node): void {
  node.host("room", roomMachine, { store: false, input: (key) => key });
}

/** An observer starts a key, and starts it again if its node dies. */
export function openRooms(node: Node): void {
  for (const key of roomKeys) node.actor("room", key).subscribe({});
}
