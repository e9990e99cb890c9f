/**
 * Registers this node's port with EPMD, where other nodes look it up. If the host has no EPMD, this node serves it, for
 * all nodes of the host.
 *
 * When a program on this host stops this EPMD (`epmd -kill`), it frees the port for a while, then registers with the
 * EPMD that took over.
 *
 * @module
 */
import { type AnyActorLogic, assertEvent, assign, emit, setup } from "xstate";
import { effect, fromPort } from "../../src/otp/mod.ts";
import { type Ambient, nextRandom } from "../../src/protocol/ambient.ts";
import { backoffMs } from "../../src/protocol/general/backoff.ts";
import {
  distributionVersions,
  type EpmdAnswer,
  type EpmdNode,
  EpmdRegistry,
  type EpmdRequest,
} from "../../src/protocol/distribution/epmd_registry.ts";

interface EpmdInput {
  /** The node's name before the `@`. */
  readonly name: string;
  /** Whether only `nodes(hidden)` lists this node. */
  readonly hidden: boolean;
  /** System id of the listener whose port is registered. */
  readonly listener: string;
  /** `challenge` returns 32 random bits, which registered nodes get as their creation. */
  readonly ambient: Ambient & { readonly challenge: () => number };
}

type EpmdEvent =
  /** The listener has a port. */
  | { type: "listener.listening"; port: number }
  /** The listener has lost its port. */
  | { type: "listener.lost" }
  /** The node is registered, as long as the connection to EPMD lasts. */
  | { type: "epmd.registered" }
  /** This host has no EPMD. */
  | { type: "epmd.absent" }
  /** The registration was refused or has ended. */
  | { type: "epmd.refused"; reason: string }
  /** The server stopped accepting connections and binds its port again. */
  | { type: "epmd.rebinding" }
  /** The server is listening. */
  | { type: "epmd.serving" }
  /** The port is taken, or listening is not permitted. */
  | { type: "epmd.unserved"; reason: string }
  | { type: "epmd.asked"; client: string; request: EpmdRequest }
  /** A client has disconnected, which ends its registration. */
  | { type: "epmd.left"; client: string }
  /** A program on this host wants EPMD to stop. */
  | { type: "epmd.kill"; client: string };

/** Commands for the port `server`. */
type EpmdCommand = {
  readonly type: "epmd.answer";
  readonly client: string;
  /** If it confirms a registration, the connection stays open. */
  readonly answer: EpmdAnswer;
};

/** Events for the node. */
export type EpmdNotification =
  | { readonly type: "epmd.registered"; readonly port: number }
  | { readonly type: "epmd.serving"; readonly port: number }
  /** An Erlang node has registered with this node's EPMD. */
  | { readonly type: "epmd.needed"; readonly by: string }
  | {
    readonly type: "epmd.refused";
    readonly reason: string;
    readonly retryInMs: number;
  };

/** Time limit of a registration, in ms. */
export const registeringMs = 5_000;

/** How long the port stays free after `epmd -kill`, in ms. */
export const makingRoomMs = 3_000;

/** Stands for the connection of this node's own registration. */
const ownClient = "";

interface Context extends EpmdInput {
  /** The port to register; 0 if there is none. */
  readonly port: number;
  /** Refusals in a row. */
  readonly attempt: number;
  /** Whether another program has taken EPMD's port just before this node, since the node was last registered. */
  readonly wasBeaten: boolean;
  /** Time until the next attempt, in ms. */
  readonly retryInMs: number;
  /** For the next pause, in `[0, 1)`. */
  readonly random: number;
  /** Why the latest attempt failed. */
  readonly reason: string;
  /** Nodes registered with this one. Changes in place. */
  readonly registry: EpmdRegistry;
}

/** The statechart of EPMD. Provide `registration` and `server`. */
export const epmdMachine = setup({
  types: {
    context: {} as Context,
    events: {} as EpmdEvent,
    input: {} as EpmdInput,
    emitted: {} as EpmdNotification,
    tags: {} as "healthy" | "waiting" | "troubled",
  },
  actors: {
    registration: fromPort(() => {
      throw new Error("Provide the actor `registration` of the EPMD machine");
    }) as AnyActorLogic,
    server: fromPort(() => {
      throw new Error("Provide the actor `server` of the EPMD machine");
    }) as AnyActorLogic,
  },
  delays: {
    retry: ({ context }) => context.retryInMs,
    answer: registeringMs,
    room: makingRoomMs,
  },
  guards: {
    anotherPort: ({ context, event }) =>
      event.type === "listener.listening" && event.port !== context.port,
    justBeaten: ({ context, event }) =>
      event.type === "epmd.unserved" && event.reason === "address_in_use" &&
      !context.wasBeaten,
  },
  actions: {
    askListener: effect(({ context, outbox }) =>
      outbox.sendToPath(context.listener, { type: "listener.ask" })
    ),
    storePort: assign(({ context, event }) => ({
      port: event.type === "listener.listening" ? event.port : context.port,
    })),
    recordReason: assign(({ event }) => ({
      reason: "reason" in event ? event.reason : "timed_out",
    })),
    waitLonger: assign(({ context: { attempt, random } }) => ({
      attempt: attempt + 1,
      retryInMs: backoffMs(attempt, random),
      random: nextRandom(random),
    })),
    forgetRefusals: assign({ attempt: 0, reason: "", wasBeaten: false }),
    recordBeaten: assign({ wasBeaten: true }),
    openRegistry: effect(({ context: { registry, ...context } }) => {
      registry.clear();
      registry.register(ownClient, nodeOf(context));
    }),
    answer: effect(({ context: { registry, ambient }, event, outbox }) => {
      assertEvent(event, "epmd.asked");
      const { client, request } = event;
      const wasNeeded = registry.hasErlangNodes;
      const answer = registry.answer(client, request, ambient.challenge());
      outbox.sendTo<EpmdCommand>("server", {
        type: "epmd.answer",
        client,
        answer,
      });
      if (request.type === "alive" && !wasNeeded && registry.hasErlangNodes) {
        outbox.emit<EpmdNotification>({
          type: "epmd.needed",
          by: request.name,
        });
      }
    }),
    forgetClient: effect(({ context, event }) => {
      assertEvent(event, "epmd.left");
      context.registry.left(event.client);
    }),
    reportRegistered: emit(({ context: { port } }) => ({
      type: "epmd.registered" as const,
      port,
    })),
    reportServing: emit(({ context: { port } }) => ({
      type: "epmd.serving" as const,
      port,
    })),
    reportRebinding: emit({
      type: "epmd.refused" as const,
      reason: "not_accepting",
      retryInMs: 0,
    }),
    reportRefused: emit(({ context: { reason, retryInMs } }) => ({
      type: "epmd.refused" as const,
      reason,
      retryInMs,
    })),
  },
}).createMachine({
  id: "epmd",
  context: ({ input }) => ({
    ...input,
    port: 0,
    attempt: 0,
    wasBeaten: false,
    retryInMs: 0,
    random: input.ambient.random(),
    reason: "",
    registry: new EpmdRegistry(),
  }),
  on: {
    "listener.lost": ".unlisted",
    // A restarted listener may have another port.
    "listener.listening": {
      guard: "anotherPort",
      target: ".registering",
      actions: "storePort",
    },
  },
  initial: "unlisted",
  states: {
    unlisted: {
      description: "Waits until the listener has a port to register.",
      tags: "waiting",
      entry: "askListener",
      on: {
        "listener.listening": {
          target: "registering",
          actions: "storePort",
        },
      },
    },
    registering: {
      description: "Registers this node with EPMD.",
      tags: "waiting",
      invoke: {
        src: "registration",
        id: "registration",
        input: ({ context }: { context: Context }) => nodeOf(context),
      },
      initial: "asking",
      on: {
        "epmd.absent": "serving",
        "epmd.refused": { target: "backingOff", actions: "recordReason" },
      },
      states: {
        asking: {
          description: "Waits for EPMD's answer.",
          tags: "waiting",
          on: { "epmd.registered": "registered" },
          after: {
            answer: { target: "#epmd.backingOff", actions: "recordReason" },
          },
        },
        registered: {
          description: "Registered, as long as the connection to EPMD lasts.",
          tags: "healthy",
          entry: ["forgetRefusals", "reportRegistered"],
        },
      },
    },
    serving: {
      description: "This host has no EPMD, so this node serves it.",
      invoke: { src: "server", id: "server" },
      entry: "openRegistry",
      initial: "binding",
      on: {
        "epmd.unserved": [
          // Of nodes that start together, one gets the port. The others register with it.
          {
            guard: "justBeaten",
            target: "registering",
            actions: "recordBeaten",
          },
          { target: "backingOff", actions: "recordReason" },
        ],
        "epmd.asked": { actions: "answer" },
        "epmd.left": { actions: "forgetClient" },
        "epmd.rebinding": { target: ".binding", actions: "reportRebinding" },
        "epmd.kill": "makingRoom",
      },
      states: {
        binding: {
          description: "Binds EPMD's port.",
          tags: "waiting",
          on: { "epmd.serving": "bound" },
        },
        bound: {
          description: "Answers requests.",
          tags: "healthy",
          entry: ["forgetRefusals", "reportServing"],
        },
      },
    },
    makingRoom: {
      description: "Stopped by `epmd -kill`. Frees the port for another EPMD.",
      tags: "waiting",
      after: { room: "registering" },
    },
    backingOff: {
      description: "Not registered. Retries after a pause.",
      tags: "troubled",
      entry: ["waitLonger", "reportRefused"],
      after: { retry: "registering" },
    },
  },
});

function nodeOf({ name, hidden, port }: Omit<Context, "registry">): EpmdNode {
  return { name, hidden, port, ...distributionVersions };
}
