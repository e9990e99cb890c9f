/**
 * A client that connects when its first query arrives. A connection can't be stored or moved, so this is a named actor:
 *
 *     node.spawn("database", clientWith(connect));
 *
 * @module
 */
import { postpone, type Reply, reply } from "rookery";
import { assign, fromPromise, setup } from "xstate";

export interface Connection {
  query(text: string): Promise<string>;
}

export const clientWith = (connect: () => Promise<Connection>) =>
  setup({
    types: {
      context: {} as { connection?: Connection; error?: unknown },
      events: {} as
        | { type: "query"; text: string; reply: Reply<string> }
        | { type: "closed" }, // send this when the connection breaks
    },
    actors: { connect: fromPromise(connect) },
  }).createMachine({
    context: {},
    initial: "offline",
    states: {
      offline: { on: { query: { ...postpone, target: "connecting" } } },
      connecting: {
        on: { query: postpone },
        invoke: {
          src: "connect",
          onDone: {
            target: "online",
            actions: assign(({ event }) => ({ connection: event.output })),
          },
          onError: {
            target: "failed",
            actions: assign(({ event }) => ({ error: event.error })),
          },
        },
      },
      online: {
        on: {
          // These replies are promises, so the queries overlap.
          query: {
            actions: reply(({ context, event }) =>
              context.connection!.query(event.text)
            ),
          },
          closed: "offline",
        },
      },
      // In `offline`, a waiting query would start the next attempt at once.
      failed: {
        on: {
          query: {
            actions: reply(({ context }) => Promise.reject(context.error)),
          },
        },
        after: { 1_000: "offline" },
      },
    },
  });
