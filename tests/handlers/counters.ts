/**
 * The same counter with handlers and as a handwritten machine, to compare their cost. Each event adds one, and answers with the
 * sum: `now` in its step, `later` after a promise, and `stepped` after a `step`.
 *
 * @module
 */
import { fromHandlers, postpone, type Reply, reply } from "rookery";
import { fromSteps } from "rookery/durable";
import { type AnyStateMachine, assign, fromPromise, setup } from "xstate";

export type Add = "now" | "later" | "stepped";

interface Context {
  sum: number;
  records: object[];
  caller?: Reply<number> | undefined;
}

const atOnce = (): Promise<number> => Promise.resolve(1);

function contextWith(length: number): () => Context {
  const record = (_: unknown, id: number) => ({ id, name: "record" });
  return () => ({ sum: 0, records: Array.from({ length }, record) });
}

export function withHandlers(records: number, one = atOnce): AnyStateMachine {
  return fromHandlers({
    context: contextWith(records),
    handlers: { now: ({ context }) => ++context.sum },
    work: {
      later: async ({ context }) => context.sum += await one(),
      stepped: async ({ context, step }) =>
        context.sum += await step("one", () => 1),
    },
  });
}

export function handwritten(records: number, one = atOnce): AnyStateMachine {
  const base = setup({
    types: {
      context: {} as Context,
      events: {} as { type: Add; reply: Reply<number> },
    },
    actors: {
      later: fromPromise(one),
      stepped: fromSteps(({ step }) => step("one", () => 1)),
    },
    actions: {
      add: assign(({ context }, by: number) => ({ sum: context.sum + by })),
      keepCaller: assign(({ event }) => ({ caller: event.reply })),
    },
  });
  const busy = (src: "later" | "stepped") =>
    base.createStateConfig({
      on: { now: postpone, later: postpone, stepped: postpone },
      invoke: {
        src,
        onDone: {
          target: "idle",
          actions: [
            { type: "add", params: ({ event }) => event.output },
            reply(({ context }) => context.sum, {
              to: ({ context }) => context.caller,
            }),
            assign({ caller: undefined }),
          ],
        },
      },
    });
  return base.createMachine({
    context: contextWith(records),
    initial: "idle",
    states: {
      idle: {
        on: {
          now: {
            actions: [
              { type: "add", params: 1 },
              reply(({ context }) => context.sum),
            ],
          },
          later: { target: "later", actions: "keepCaller" },
          stepped: { target: "stepped", actions: "keepCaller" },
        },
      },
      later: busy("later"),
      stepped: busy("stepped"),
    },
  });
}
