/**
 * The sub-agent: a durable actor of its own that answers one question about the shop's orders, and ends.
 *
 * @module
 */
import { assign, fromPromise, setup } from "xstate";
import { lookUp } from "./model.ts";

const read = fromPromise<string, string>(({ input, signal }) =>
  lookUp(input, signal)
);

export const researcher = setup({
  types: {
    input: {} as { question: string },
    context: {} as { question: string; findings: string },
    output: {} as string,
  },
  actors: { read },
}).createMachine({
  id: "researcher",
  context: ({ input }) => ({ ...input, findings: "The research has failed." }),
  initial: "reading",
  states: {
    reading: {
      invoke: {
        src: "read",
        input: ({ context }) => context.question,
        onDone: {
          target: "done",
          actions: assign({ findings: ({ event }) => event.output }),
        },
        onError: {
          target: "done",
          actions: ({ event }) => console.error(event.error),
        },
      },
    },
    done: { type: "final" },
  },
  output: ({ context }) => context.findings,
});
