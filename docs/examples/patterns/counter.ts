import { postpone, type Reply, reply } from "rookery";
import { assign, fromPromise, setup } from "xstate";

/** `addOne` reads a number from a database, adds one, and writes it back. */
export const counterWith = (addOne: () => Promise<number>) =>
  setup({
    types: {
      context: {} as { caller?: Reply<number> },
      events: {} as { type: "increment"; reply: Reply<number> },
    },
    actors: { addOne: fromPromise(addOne) },
  }).createMachine({
    context: {},
    initial: "idle",
    states: {
      idle: {
        on: {
          increment: {
            target: "busy",
            actions: assign(({ event }) => ({ caller: event.reply })),
          },
        },
      },
      busy: {
        on: { increment: postpone },
        invoke: {
          src: "addOne",
          onDone: {
            target: "idle",
            actions: reply(({ event }) => event.output, {
              to: ({ context }) => context.caller,
            }),
          },
          onError: {
            target: "idle",
            actions: reply(({ event }) => Promise.reject(event.error), {
              to: ({ context }) => context.caller,
            }),
          },
        },
      },
    },
  });
