/**
 * Registers this node's port with EPMD, where other nodes look it up. If the host has no EPMD, this node serves it, for
 * all nodes of the host.
 *
 * When a program on this host stops this EPMD (`epmd -kill`), it frees the port for a while, then registers with the
 * EPMD that took over.
 *
 * @module
 */
import { assertEvent, assign, emit, setup } from "xstate";
import { effect, unprovided } from "../../src/otp/mod.ts";
import type { Ambient } from "../../src/protocol/ambient.ts";
import {
  afterRefusal,
  noRetries,
  type Retries,
} from "../../src/protocol/general/backoff.ts";
import {
  distributionVersions,
  type EpmdNode,
  EpmdRegistry,
} from "../../src/protocol/distribution/epmd_registry.ts";
import type { ListenerNotice } from "./listener.ts";
import type {
  EpmdAnswerCommand,
  EpmdRegistrationEvent,
  EpmdServerEvent,
} from "../../src/ports/distribution/events.ts";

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
  | ListenerNotice
  | EpmdRegistrationEvent
  | EpmdServerEvent;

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

interface Context extends EpmdInput, Retries {
  /** The port to register; 0 if there is none. */
  readonly port: number;
  /** Whether another program has taken EPMD's port just before this node, since the node was last registered. */
  readonly wasBeaten: boolean;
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
    registration: unprovided("registration"),
    server: unprovided("server"),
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
    waitLonger: assign(({ context }) => afterRefusal(context)),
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
      outbox.sendTo<EpmdAnswerCommand>("server", {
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
    wasBeaten: false,
    ...noRetries(input.ambient.random()),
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
