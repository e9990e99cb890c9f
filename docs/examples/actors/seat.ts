import { fromHandlers } from "rookery";

export const seat = fromHandlers({
  context: { holder: "" },
  handlers: {
    hold({ context, enqueue, refuse }, { user }: { user: string }) {
      if (context.holder) return refuse("taken");
      context.holder = user;
      enqueue.raise({ type: "expire" }, { id: "hold", delay: 600_000 });
    },
    release({ context, enqueue }) {
      context.holder = "";
      enqueue.cancel("hold");
    },
    expire({ context, enqueue }) {
      enqueue.emit({ type: "expired", user: context.holder });
      context.holder = "";
    },
  },
});
