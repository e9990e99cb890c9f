/**
 * The states of the connection of `rookery/client`.
 *
 * No client runs this machine, since XState would double its size. `src/client/connection.ts` has the same states as a
 * union, and the tests check each of its transitions against this chart.
 *
 * @module
 */
import { setup } from "xstate";

const leaving = {
  "last subscription ends": "idle",
  "close()": "closed",
} as const;

const active = { ...leaving, pagehide: "hidden" } as const;

const streaming = {
  ...active,
  "needs another stream, a socket opens, or reconnect()": "preparing",
  "fails, ends or falls silent": "backoff",
  "is refused": "refused",
} as const;

export const clientConnectionMachine = setup({}).createMachine({
  id: "client_connection",
  initial: "idle",
  states: {
    idle: {
      description: "Has no subscriptions. A socket closes after its last call.",
      on: { "subscription begins": "preparing", "close()": "closed" },
    },
    preparing: {
      description:
        "Gathers the subscriptions of one task, and gives a new socket a second to open.",
      on: {
        "has its transport": "connecting",
        "socket opens or fails, or reconnect()": "preparing",
        ...active,
      },
    },
    connecting: {
      description: "Has requested a stream, on the socket or by HTTP.",
      on: { "something arrives": "open", online: "preparing", ...streaming },
    },
    open: {
      description:
        "Receives updates. Beside an event stream, it tries a socket whenever one is due.",
      on: streaming,
    },
    backoff: {
      description: "Waits for its turn among all retries of the client.",
      on: {
        "is due, online, visible, a socket opens, or reconnect()": "preparing",
        ...active,
      },
    },
    hidden: {
      description: "The browser keeps the page for its Back button.",
      on: { pageshow: "preparing", ...leaving },
    },
    refused: {
      description: "Doesn't retry, since it needs other credentials.",
      on: { "subscription begins, or reconnect()": "preparing", ...leaving },
    },
    closed: { description: "Fails whatever begins.", type: "final" },
  },
});
