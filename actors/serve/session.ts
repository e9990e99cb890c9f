/**
 * The states of a client's session on a server, for a WebSocket and an event stream alike.
 *
 * No server runs this machine, since it would add to the memory of each connection. `src/serve/session.ts` has the same
 * states, and the tests check each of its transitions against this chart.
 *
 * @module
 */
import { setup } from "xstate";

export const sessionMachine = setup({}).createMachine({
  id: "serve_session",
  initial: "greeting",
  states: {
    greeting: {
      description:
        "Waits for the client's headers. The request for an event stream has brought them.",
      on: {
        "headers arrive": "identifying",
        "is silent, refused or dismissed": "closed",
      },
    },
    identifying: {
      description: "Waits for admission and for identify.",
      on: {
        "has a user": "open",
        "has no user, meets a limit, or is dismissed": "closed",
      },
    },
    open: {
      description:
        "Carries subscriptions and calls, sends heartbeats, and reauthorizes.",
      on: {
        "is dismissed, or its credentials may be old": "draining",
        "client leaves, is silent or breaks the protocol": "closed",
      },
    },
    draining: {
      description:
        "Starts no call, and waits for the answers to those that have started.",
      on: { "calls have ended, time is up, or client leaves": "closed" },
    },
    closed: {
      description:
        "Has left the memory. A socket counts until its runtime has closed it.",
      type: "final",
    },
  },
});
