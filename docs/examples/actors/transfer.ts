// A handler that moves money between two actors, with a step for each call.
import { type ByKey, fromHandlers, nodeOf } from "rookery";

export const account = fromHandlers({
  context: { cents: 0, isOpen: true },
  handlers: {
    add({ context, refuse }, { cents }: { cents: number }) {
      if (!context.isOpen) return refuse("closed");
      if (context.cents + cents < 0) return refuse("insufficient");
      return context.cents += cents;
    },
  },
});

type Order = { from: string; to: string; cents: number };

export const transfer = fromHandlers({
  context: { isDone: false },
  work: {
    async run({ context, refuse, self, step }, { from, to, cents }: Order) {
      if (context.isDone) return;
      if (!(cents > 0)) return refuse("not_positive");
      const node = nodeOf<{ account: ByKey<typeof account> }>(self);
      const add = (name: string, key: string, cents: number) =>
        step(
          name,
          ({ id }) =>
            node.actor("account", key).ask({ type: "add", cents }, { id })
              .then(() => true, (error) => {
                if (error.code === "refused") return false;
                throw error; // a timeout, so the step must run again
              }),
        );
      if (!await add("withdraw", from, -cents)) return refuse("not_covered");
      if (!await add("deposit", to, cents)) {
        if (await add("refund", from, cents)) return refuse("not_accepted");
        throw new Error("The refund was refused"); // parks the transfer
      }
      context.isDone = true;
    },
  },
});
