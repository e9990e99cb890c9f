/**
 * The HTTP server of this node. Requests don't pass through this machine: the port calls the request handler directly.
 *
 * @module
 */
import { assertEvent, assign, emit, setup } from "xstate";
import { unprovided } from "../src/otp/mod.ts";
import type { HttpListenerEvent } from "../src/ports/world.ts";
import type { Ambient } from "../src/protocol/ambient.ts";
import {
  afterRefusal,
  noRetries,
  type Retries,
} from "../src/protocol/general/backoff.ts";

interface HttpListenerInput {
  /** The first port to try, and the last one if those before it are in use. */
  readonly ports: { readonly first: number; readonly last: number };
  readonly ambient: Ambient;
}

/** Events that an HTTP listener emits. */
export type HttpListenerNotification =
  | Extract<HttpListenerEvent, { type: "http.bound" }>
  | Extract<HttpListenerEvent, { type: "http.refused" }> & {
    readonly retryInMs: number;
  };

interface Context extends HttpListenerInput, Retries {
  /** The port in use or being tried. */
  readonly port: number;
}

/** The composition root provides `server`. */
export const httpListenerMachine = setup({
  types: {
    context: {} as Context,
    events: {} as HttpListenerEvent,
    input: {} as HttpListenerInput,
    emitted: {} as HttpListenerNotification,
    tags: {} as "healthy" | "waiting" | "troubled",
  },
  actors: { server: unprovided("server") },
  delays: { retry: ({ context }) => context.retryInMs },
  guards: {
    anotherPort: ({ context: { port, ports }, event }) =>
      event.type === "http.refused" && event.reason === "address_in_use" &&
      port < ports.last,
  },
  actions: {
    nextPort: assign({ port: ({ context }) => context.port + 1 }),
    resetAttempts: assign({ attempt: 0 }),
    waitLonger: assign(({ context, event }) => {
      const { ports, port } = context;
      // Clients know this port, so keep it.
      assertEvent(event, "http.refused");
      const isKept = event.reason === "not_accepting";
      return { ...afterRefusal(context), port: isKept ? port : ports.first };
    }),
    reportBound: emit(({ event }) => {
      assertEvent(event, "http.bound");
      return event;
    }),
    reportRefused: emit(({ context: { retryInMs }, event }) => {
      assertEvent(event, "http.refused");
      return { ...event, retryInMs };
    }),
  },
}).createMachine({
  id: "http_listener",
  context: ({ input }) => ({
    ...input,
    port: input.ports.first,
    ...noRetries(input.ambient.random()),
  }),
  initial: "open",
  states: {
    open: {
      description: "The server is running.",
      invoke: {
        src: "server",
        id: "server",
        input: ({ context: { port } }: { readonly context: Context }) => ({
          port,
        }),
      },
      initial: "binding",
      on: {
        "http.refused": [
          {
            guard: "anotherPort",
            target: "open",
            reenter: true,
            actions: "nextPort",
          },
          { target: "backoff", actions: ["waitLonger", "reportRefused"] },
        ],
      },
      states: {
        binding: {
          description: "Binds the port.",
          tags: "waiting",
          on: {
            "http.bound": {
              target: "serving",
              actions: ["resetAttempts", "reportBound"],
            },
          },
        },
        serving: {
          description: "Answers requests.",
          tags: "healthy",
        },
      },
    },
    backoff: {
      description:
        "The port was refused. Tries again after a pause, longer each time.",
      tags: "troubled",
      after: { retry: "open" },
    },
  },
});
