/**
 * An account that has a secret in everything it returns, throws and emits.
 *
 * @module
 */
import { type Reply, reply } from "rookery";
import { t } from "rookery/erlang";
import { assign, emit, setup } from "xstate";

export const secret = "pin-4711";

export const account = setup({
  types: {
    input: {} as { owner: string } | void,
    context: {} as { owner: string; cents: number; by: string; secret: string },
    events: {} as
      | { type: "deposit"; cents: number; by?: string }
      | { type: "withdraw"; cents: number }
      | { type: "give"; owner: string }
      | { type: "note"; text: string }
      | { type: "balance"; reply: Reply<number> }
      | { type: "silent"; reply: Reply<number> }
      | { type: "statement"; reply: Reply<{ cents: number; secret: string }> }
      | { type: "fail" }
      | { type: "close" },
    emitted: {} as
      | { type: "deposited"; total: number; secret: string }
      | { type: "noted"; text: string }
      | { type: "opened" }
      | { type: "closed"; secret: string },
    output: {} as string,
  },
}).createMachine({
  context: ({ input }) => {
    const { owner } = input ?? { owner: "ann" };
    if (owner === "") throw new Error(secret);
    return { owner, cents: 0, by: "", secret };
  },
  initial: "open",
  states: {
    open: {
      entry: emit({ type: "opened" }),
      on: {
        deposit: {
          actions: [
            assign(({ context, event }) => ({
              cents: context.cents + event.cents,
              by: event.by ?? "",
            })),
            emit(({ context }) => ({
              type: "deposited",
              total: context.cents,
              secret,
            })),
          ],
        },
        withdraw: {
          guard: ({ context, event }) =>
            context.cents > 0 && event.cents <= context.cents,
          actions: assign(({ context, event }) => ({
            cents: context.cents - event.cents,
          })),
        },
        give: { actions: assign(({ event: { owner } }) => ({ owner })) },
        note: {
          actions: emit(({ event: { text } }) => ({ type: "noted", text })),
        },
        balance: { actions: reply(({ context }) => context.cents) },
        silent: { actions: assign({}) },
        statement: {
          actions: reply(({ context: { cents } }) => ({ cents, secret })),
        },
        fail: {
          actions: [
            emit({ type: "noted", text: "undone" }),
            assign(() => {
              throw new RangeError(secret);
            }),
          ],
        },
        close: {
          guard: ({ context }) => context.cents === 0,
          target: "closed",
        },
      },
    },
    closed: {
      type: "final",
      entry: [
        emit({ type: "noted", text: "last" }),
        emit({ type: "closed", secret }),
      ],
    },
  },
  output: secret,
});

export const accountEvents = {
  deposit: { cents: t.int },
  balance: { reply: t.int },
  silent: { reply: t.int },
  fail: {},
  close: {},
};
