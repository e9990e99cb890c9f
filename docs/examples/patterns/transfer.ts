/**
 * Moves money between two durable accounts. Events between durable actors count exactly once, so none of them needs an id.
 *
 * @module
 */
import type { ByKey } from "rookery";
import { refTo } from "rookery/durable";
import { type AnyActorRef, assign, sendTo, setup } from "xstate";

export const account = setup({
  types: {
    context: {} as { cents: number },
    events: {} as {
      type: "deposit" | "withdraw";
      cents: number;
      by: AnyActorRef;
    },
  },
  actions: {
    answer: sendTo(
      ({ event }) => event.by,
      (_, type: "booked" | "refused") => ({ type }),
    ),
  },
}).createMachine({
  context: { cents: 1000 },
  on: {
    deposit: {
      actions: [
        assign({ cents: ({ context, event }) => context.cents + event.cents }),
        { type: "answer", params: "booked" },
      ],
    },
    withdraw: [
      {
        guard: ({ context, event }) => event.cents > context.cents,
        actions: { type: "answer", params: "refused" },
      },
      {
        actions: [
          assign({
            cents: ({ context, event }) => context.cents - event.cents,
          }),
          { type: "answer", params: "booked" },
        ],
      },
    ],
  },
});

type Order = { from: string; to: string; cents: number };

export const transfer = setup({
  types: {
    input: {} as Order,
    context: {} as Order,
    events: {} as { type: "booked" | "refused" },
  },
}).createMachine({
  context: ({ input }) => input,
  initial: "withdrawing",
  states: {
    withdrawing: {
      entry: sendTo(
        ({ context }) => refTo("account", context.from),
        ({ context, self }) => ({
          type: "withdraw",
          cents: context.cents,
          by: self,
        }),
      ),
      on: { booked: "depositing", refused: "refused" },
    },
    depositing: {
      entry: sendTo(
        ({ context }) => refTo("account", context.to),
        ({ context, self }) => ({
          type: "deposit",
          cents: context.cents,
          by: self,
        }),
      ),
      on: { booked: "done" },
    },
    done: { type: "final" },
    refused: { type: "final" },
  },
});

export interface Actors {
  account: ByKey<typeof account>;
  transfer: ByKey<typeof transfer>;
}
