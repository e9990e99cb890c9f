/**
 * One entry of a cache. Callers that miss at the same time share one load, and its error. A value expires after a minute.
 *
 *     node.host("entry", entryWith(load), { store: false, input: (key) => key });
 *
 * @module
 */
import { type Reply, reply } from "rookery";
import { assign, enqueueActions, fromPromise, setup } from "xstate";

export const entryWith = (load: (key: string) => Promise<string>) =>
  setup({
    types: {
      input: {} as string,
      context: {} as { key: string; value: string; callers: Reply<string>[] },
      events: {} as { type: "get"; reply: Reply<string> },
    },
    actors: { load: fromPromise<string, string>(({ input }) => load(input)) },
    actions: {
      keepCaller: assign(({ context, event }) => ({
        callers: [...context.callers, event.reply],
      })),
      answerAll: enqueueActions(
        ({ context, enqueue }, answer: string | Promise<string>) => {
          for (const caller of context.callers) {
            enqueue(reply(() => answer, { to: () => caller }));
          }
          enqueue.assign({ callers: [] });
        },
      ),
    },
  }).createMachine({
    context: ({ input: key }) => ({ key, value: "", callers: [] }),
    initial: "empty",
    states: {
      empty: { on: { get: { target: "loading", actions: "keepCaller" } } },
      loading: {
        on: { get: { actions: "keepCaller" } },
        invoke: {
          src: "load",
          input: ({ context }) => context.key,
          onDone: {
            target: "fresh",
            actions: [
              assign(({ event }) => ({ value: event.output })),
              { type: "answerAll", params: ({ event }) => event.output },
            ],
          },
          onError: {
            target: "empty",
            actions: {
              type: "answerAll",
              params: ({ event }) => Promise.reject(event.error),
            },
          },
        },
      },
      fresh: {
        on: { get: { actions: reply(({ context }) => context.value) } },
        after: { 60_000: "empty" },
      },
    },
  });
