/**
 * The TCP port that other nodes connect to, and that EPMD reports to them. Accepted connections bypass this machine:
 * its port offers them to `connections`, which claims them.
 *
 * @module
 */
import { type AnyActorLogic, assertEvent, assign, emit, setup } from "xstate";
import { effect, fromPort } from "../../src/otp/mod.ts";
import type { Endpoint } from "../../src/ports/world.ts";
import { type Ambient, nextRandom } from "../../src/protocol/ambient.ts";
import { backoffMs } from "../../src/protocol/general/backoff.ts";

interface ListenerInput {
  /** System id of the actor that receives `listener.listening` and `listener.lost`. */
  readonly follower: string;
  readonly ambient: Ambient;
}

type ListenerEvent =
  /** The port is bound. */
  | { readonly type: "listener.bound" } & Endpoint
  /** The system refused the port or took it back. */
  | { type: "listener.refused"; reason: string; message: string }
  /** Requests `listener.listening`, which a restarted follower has missed. */
  | { type: "listener.ask" };

/** Events for the follower. */
type ListenerNotice =
  | { readonly type: "listener.listening"; readonly port: number }
  | { readonly type: "listener.lost" };

/** Events for the node. */
export type ListenerNotification =
  | { readonly type: "listener.bound" } & Endpoint
  | {
    readonly type: "listener.refused";
    readonly reason: string;
    readonly message: string;
    readonly retryInMs: number;
  };

interface Context extends ListenerInput {
  /** The bound address. */
  readonly local: Endpoint;
  /** Refusals in a row. */
  readonly attempt: number;
  /** Time until the next attempt, in ms. */
  readonly retryInMs: number;
  /** For the next pause, in `[0, 1)`. */
  readonly random: number;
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
  actors: {
    tcp: fromPort(() => {
      throw new Error("Provide the actor `tcp` of the listener machine");
    }) as AnyActorLogic,
  },
  delays: { retry: ({ context }) => context.retryInMs },
  actions: {
    storeAddress: assign(({ context, event }) =>
      event.type === "listener.bound"
        ? { local: { address: event.address, port: event.port }, attempt: 0 }
        : context
    ),
    waitLonger: assign(({ context: { attempt, random } }) => ({
      attempt: attempt + 1,
      retryInMs: backoffMs(attempt, random),
      random: nextRandom(random),
    })),
    reportBound: emit(({ context }) => ({
      type: "listener.bound" as const,
      ...context.local,
    })),
    reportRefused: emit(({ context: { retryInMs }, event }) => {
      assertEvent(event, "listener.refused");
      const { reason, message } = event;
      return {
        type: "listener.refused" as const,
        reason,
        message,
        retryInMs,
      };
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
    attempt: 0,
    retryInMs: 0,
    random: input.ambient.random(),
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
