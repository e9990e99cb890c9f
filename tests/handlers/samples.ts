/**
 * A bank, a seat and an order, which the tests run under faults.
 *
 * @module
 */
import { type ByKey, fromHandlers, nodeOf } from "rookery";

export interface Transfer {
  readonly from: string;
  readonly to: string;
  readonly cents: number;
}

export const openingCents = 1_000;

export const account = fromHandlers({
  context: { cents: openingCents },
  handlers: {
    deposit: ({ context }, { cents }: { cents: number }) =>
      context.cents += cents,
    withdraw({ context, refuse }, { cents }: { cents: number }) {
      if (cents > context.cents) return refuse("insufficient");
      return context.cents -= cents;
    },
  },
});

/** It asks both accounts, so they never wait for each other. The step of a withdrawal ends only after `withdrawn`. */
export function tellerWith(withdrawn: (id: string) => unknown = () => {}) {
  return fromHandlers({
    context: {},
    work: {
      async transfer({ step, self, enqueue, refuse }, transfer: Transfer) {
        const { from, to, cents } = transfer;
        const node = nodeOf<{ account: ByKey<typeof account> }>(self);
        const left = await step("withdraw", async ({ id }) => {
          const left = await answerOf(
            node.actor("account", from).ask(
              { type: "withdraw", cents },
              { id },
            ),
          );
          await withdrawn(id);
          return left;
        });
        if (typeof left === "string") return refuse(left);
        const { ref } = node.actor("account", to);
        enqueue.sendTo(ref, { type: "deposit", cents });
        return left;
      },
    },
  });
}

/** A hold that ends during the payment waits for its outcome. `charge` resolves to false if the card is declined. */
export function seatWith(
  charge: (user: string, id: string) => Promise<boolean>,
  holdMs: number,
) {
  return fromHandlers({
    context: { holder: "", sold: false },
    handlers: {
      hold({ context, refuse, enqueue }, { user }: { user: string }) {
        if (context.holder) return refuse("taken");
        context.holder = user;
        enqueue.raise({ type: "expire" }, { delay: holdMs });
        return "held";
      },
      expire({ context }) {
        if (!context.sold) context.holder = "";
      },
    },
    work: {
      async pay({ context, refuse, step }, { user }: { user: string }) {
        if (context.holder !== user || context.sold) return refuse("not_held");
        const isPaid = await step("charge", ({ id }) => charge(user, id));
        if (!isPaid) return refuse("declined");
        context.sold = true;
        return "sold";
      },
    },
  });
}

export interface Services {
  charge(id: string): Promise<unknown>;
  /** Resolves to false if the item is out of stock. */
  ship(id: string): Promise<boolean>;
  refund(id: string): Promise<unknown>;
}

/** The order is paid, and then shipped or refunded. */
export function orderWith({ charge, ship, refund }: Services) {
  return fromHandlers({
    context: { status: "open" },
    work: {
      async place({ context, refuse, step }) {
        if (context.status !== "open") return refuse("placed");
        await step("charge", ({ id }) => charge(id));
        const isShipped = await step("ship", ({ id }) => ship(id));
        if (!isShipped) await step("refund", ({ id }) => refund(id));
        return context.status = isShipped ? "shipped" : "refunded";
      },
    },
  });
}

/** Resolves to the answer, or to the reason of a refusal. */
export function answerOf(asked: Promise<unknown>): Promise<unknown> {
  return asked.catch((error) =>
    error.code === "refused" ? error.reason : Promise.reject(error)
  );
}
