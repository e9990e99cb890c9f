/** A lot takes bids until its timer closes it, and then bills the winner. */
import { now, refTo } from "rookery/durable";
import { assign, sendTo, setup } from "xstate";
import { type Bid, type Bidding, objection, withBid } from "../shared/bids.ts";
import type { payment } from "./payment.ts";

interface Lot extends Bidding {
  key: string;
  title: string;
  endsAtMs: number;
}

interface Offer {
  by: string;
  title: string;
  startCents: number;
  seconds: number;
}

/** Fails only the current event. The bidder sees its message. */
class Refusal extends Error {
  override name = "Refusal";
}

export const lot = setup({
  types: {
    input: {} as string,
    context: {} as Lot,
    events: {} as ({ type: "offer" } & Offer) | ({ type: "bid" } & Bid),
  },
  delays: { closing: ({ context }) => context.endsAtMs - now() },
  guards: { hasBids: ({ context }) => context.bids.length > 0 },
  actions: {
    bill: sendTo(
      ({ context }) => refTo<typeof payment>("payment", context.key),
      ({ context }) => ({ type: "charge", bid: context.bids[0]! }),
    ),
  },
}).createMachine({
  id: "lot",
  version: "1",
  context: ({ input: key }) => ({
    key,
    title: "",
    seller: "",
    startCents: 0,
    endsAtMs: 0,
    bids: [],
  }),
  initial: "missing",
  states: {
    missing: {
      on: {
        offer: {
          target: "open",
          actions: assign(({ event }) => ({
            title: event.title,
            seller: event.by,
            startCents: event.startCents,
            endsAtMs: now() + event.seconds * 1000,
          })),
        },
      },
    },
    open: {
      after: {
        closing: [{ guard: "hasBids", target: "sold" }, { target: "unsold" }],
      },
      on: {
        bid: {
          actions: assign(({ context, event }) => {
            const reason = objection(context, event);
            if (reason) throw new Refusal(reason);
            return { bids: withBid(context, event) };
          }),
        },
      },
    },
    sold: { entry: "bill" },
    unsold: {},
  },
  on: {
    bid: {
      actions: assign(() => {
        throw new Refusal("This lot is closed.");
      }),
    },
  },
});
