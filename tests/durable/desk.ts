/**
 * A machine that keeps its callers waiting until another event answers them.
 *
 * @module
 */
import { type Reply, reply } from "rookery";
import { t } from "rookery/erlang";
import { assign, enqueueActions, fromPromise, raise, setup } from "xstate";

export interface DeskContext {
  readonly callers: Readonly<Record<string, Reply<string>>>;
  /** Counts the steps of `wait` and `note`. */
  readonly steps: number;
}

export type DeskEvent =
  | { type: "wait"; name: string; reply: Reply<string> }
  /** Answers each caller with its name, padded to `length`. */
  | { type: "serve"; length?: number }
  /** Answers one caller, and leaves its `reply` in the context. */
  | { type: "answer"; name: string; text: string }
  | { type: "note" | "work" | "drop" | "fail" | "finish" };

export const desk = setup({
  types: { context: {} as DeskContext, events: {} as DeskEvent },
  actors: {
    /** Never ends, unless a host provides another one. */
    work: fromPromise(() => new Promise<void>(() => {})),
    write: fromPromise(() => Promise.reject(new Error("disk full"))),
  },
}).createMachine({
  context: { callers: {}, steps: 0 },
  initial: "open",
  states: {
    open: {},
    working: {
      invoke: {
        src: "work",
        onDone: { target: "open", actions: raise({ type: "serve" }) },
      },
    },
    failing: { invoke: { src: "write" } },
    done: { type: "final" },
  },
  on: {
    wait: {
      actions: assign(({ context: { callers, steps }, event }) => ({
        callers: { ...callers, [event.name]: event.reply },
        steps: steps + 1,
      })),
    },
    serve: {
      actions: enqueueActions(({ context, event, enqueue }) => {
        for (const [name, caller] of Object.entries(context.callers)) {
          enqueue(
            reply(() => name.padEnd(event.length ?? 0), { to: () => caller }),
          );
        }
        enqueue.assign({ callers: {} });
      }),
    },
    answer: {
      actions: reply(({ event }) => event.text, {
        to: ({ context, event }) => context.callers[event.name],
      }),
    },
    note: { actions: assign({ steps: ({ context }) => context.steps + 1 }) },
    drop: { actions: assign({ callers: {} }) },
    work: ".working",
    fail: ".failing",
    finish: ".done",
  },
});

export const deskEvents = {
  wait: { name: t.text, reply: t.text },
  serve: {},
  drop: {},
};

/** Resolves to the answer of a call, or else to the code or the message of its error. */
export function outcomeOf(call: Promise<unknown>): Promise<unknown> {
  return call.catch(({ code, message }) => code ?? message);
}
