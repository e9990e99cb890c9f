/**
 * An expense: its manager approves or rejects it, and the bank pays it once.
 *
 * @module
 */
import process from "node:process";
import { effectId } from "rookery/durable";
import { assign, fromPromise, setup } from "xstate";

export interface Claim {
  employee: string;
  manager: string;
  purpose: string;
  cents: number;
}

/** The bank will not pay, however often it is asked. */
export class Declined extends Error {}

const pay = fromPromise<void, Claim>(async ({ input, self, signal }) => {
  const bank = process.env.BANK_URL;
  if (!bank) {
    return console.log(`Paid ${input.cents} cents to ${input.employee}`);
  }
  const response = await fetch(bank, {
    method: "POST",
    headers: { "idempotency-key": effectId(self) }, // the same in all attempts
    body: JSON.stringify(input),
    signal,
  });
  const answer = `The bank answered ${response.status} ${await response
    .text()}`;
  if (response.status === 402) throw new Declined(answer);
  if (!response.ok) throw new Error(answer);
});

export const expense = setup({
  types: {
    input: {} as Claim,
    context: {} as Claim & { isPaid: boolean; problem?: string },
    events: {} as { type: "approve" } | { type: "reject" },
    output: {} as { isPaid: boolean },
  },
  actors: { pay },
}).createMachine({
  id: "expense",
  context: ({ input }) => ({ ...input, isPaid: false }),
  initial: "waiting",
  states: {
    waiting: { on: { approve: "paying", reject: "rejected" } },
    paying: {
      invoke: {
        src: "pay",
        input: ({ context }) => context,
        onDone: { target: "paid", actions: assign({ isPaid: true }) },
        // After other errors the bank may have paid. They park the expense, and `retry()` asks again with the same key.
        onError: {
          guard: ({ event }) => event.error instanceof Declined,
          target: "failed",
          actions: assign({ problem: ({ event }) => String(event.error) }),
        },
      },
    },
    paid: { type: "final" },
    rejected: { type: "final" },
    failed: { type: "final" },
  },
  output: ({ context }) => ({ isPaid: context.isPaid }),
});
