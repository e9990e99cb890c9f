/** Charges the winner. It has the key of its lot and takes one `charge`, so a lot is paid once. */
import process from "node:process";
import { effectId } from "rookery/durable";
import { assign, fromPromise, setup } from "xstate";
import type { Bid } from "../shared/bids.ts";

/** Returns the work that sends a charge with `post`, which a test can replace. */
export const bankVia = (post: typeof fetch) =>
  fromPromise<void, Bid>(async ({ input, self, signal }) => {
    const url = process.env.BANK_URL;
    if (!url) return console.log("Without BANK_URL, nobody is charged:", input);
    const response = await post(url, {
      method: "POST",
      headers: {
        "content-type": "application/json",
        // The same for each attempt, on any node.
        "idempotency-key": effectId(self),
      },
      body: JSON.stringify(input),
      signal,
    });
    const text = await response.text();
    if (!response.ok) throw new Error(`Bank error ${response.status}: ${text}`);
  });

export const payment = setup({
  types: {
    context: {} as { bid?: Bid },
    events: {} as { type: "charge"; bid: Bid },
  },
  actors: { bank: bankVia(fetch) },
}).createMachine({
  id: "payment",
  version: "1",
  context: {},
  initial: "waiting",
  states: {
    waiting: {
      on: {
        charge: {
          target: "charging",
          actions: assign({ bid: ({ event }) => event.bid }),
        },
      },
    },
    // Without `onError`, Rookery makes ten attempts and then parks the payment for an operator.
    charging: {
      invoke: {
        id: "bank",
        src: "bank",
        input: ({ context }) => context.bid!,
        onDone: "paid",
      },
    },
    paid: { type: "final" },
  },
});
