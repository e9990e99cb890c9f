/**
 * The TCP port that other nodes connect to, and that EPMD reports to them. Accepted connections bypass this machine:
 * its port offers them to `connections`, which claims them.
 *
 * @module
 */
import { assertEvent, assign, emit, setup } from "xstate";
import { effect, unprovided } from "../../src/otp/mod.ts";
import type { Endpoint } from "../../src/ports/world.ts";
import type { Ambient } from "../../src/protocol/ambient.ts";
import {
  afterRefusal,
  noRetries,
  type Retries,
} from "../../src/protocol/general/backoff.ts";
import type { ListenerPortEvent } from "../../src/ports/distribution/events.ts";

interface ListenerInput {
  /** System id of the actor that receives `listener.listening` and `listener.lost`. */
  readonly follower: string;
  readonly ambient: Ambient;
}

type ListenerEvent =
  | ListenerPortEvent
  /** Requests `listener.listening`, which a restarted follower has missed. */
  | { type: "listener.ask" };

/** Events for the follower. */
export type ListenerNotice =
  | { readonly type: "listener.listening"; readonly port: number }
  | { readonly type: "listener.lost" };

/** Events for the node. */
export type ListenerNotification =
  | ListenerPortEvent & { type: "listener.bound" }
  | ListenerPortEvent & { type: "listener.refused"; retryInMs: number };

interface Context extends ListenerInput, Retries {
  /** The bound address. */
  readonly local: Endpoint;
}

/** The statechart of a listener. Provide `tcp`. */
export const listenerMachine = setup({
  types: {
    context: {} as Context,
    events: {} as ListenerEvent,
    input: {} as ListenerInput,
    emitted: {} as ListenerNotification,
    tags: {} as "healthy" | "waiting" | "troubled",
  },
  actors: { tcp: unprovided("tcp") },
  delays: { retry: ({ context }) => context.retryInMs },
  actions: {
    storeAddress: assign(({ context, event }) =>
      event.type === "listener.bound"
        ? { local: { address: event.address, port: event.port }, attempt: 0 }
        : context
    ),
    waitLonger: assign(({ context }) => afterRefusal(context)),
    reportBound: emit(({ context }) => ({
      type: "listener.bound" as const,
      ...context.local,
    })),
    reportRefused: emit(({ context: { retryInMs }, event }) => {
      assertEvent(event, "listener.refused");
      return { ...event, retryInMs };
    }),
    notifyListening: notifyFollower(({ local: { port } }) => ({
      type: "listener.listening",
      port,
    })),
    notifyLost: notifyFollower(() => ({ type: "listener.lost" })),
  },
}).createMachine({
  id: "listener",
  context: ({ input }) => ({
    ...input,
    local: { address: "", port: 0 },
    ...noRetries(input.ambient.random()),
  }),
  initial: "open",
  states: {
    open: {
      description: "Has a socket, or is about to bind it.",
      invoke: { src: "tcp", id: "tcp" },
      initial: "binding",
      on: {
        "listener.refused": {
          target: "backoff",
          actions: ["waitLonger", "reportRefused"],
        },
      },
      states: {
        binding: {
          description: "Waits for the system to bind the port.",
          tags: "waiting",
          on: {
            "listener.bound": { target: "listening", actions: "storeAddress" },
          },
        },
        listening: {
          description: "Accepts connections from other nodes.",
          tags: "healthy",
          entry: ["reportBound", "notifyListening"],
          exit: "notifyLost",
          on: { "listener.ask": { actions: "notifyListening" } },
        },
      },
    },
    backoff: {
      description:
        "The system refused the port. Retries after a pause, which grows each time.",
      tags: "troubled",
      after: { retry: "open" },
    },
  },
});

function notifyFollower(noticeOf: (context: Context) => ListenerNotice) {
  return effect<Context, ListenerEvent>(({ context, outbox }) =>
    outbox.sendToPath(context.follower, noticeOf(context))
  );
}
