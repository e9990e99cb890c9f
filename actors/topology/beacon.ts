/**
 * Announces this node to the group as libcluster's Gossip strategy does: at once, then after random intervals of 1 to
 * 5000 ms.
 *
 * It stays silent if the node accepts no connections, because every libcluster peer that receives a heartbeat tries to
 * connect. It also stays silent if the node doesn't know its own address: peers would connect to themselves.
 *
 * @module
 */
import { assign, emit, not, setup } from "xstate";
import { effect } from "../../src/otp/mod.ts";
import type { SocketNotice } from "../socket.ts";
import { type Ambient, nextRandom } from "../../src/protocol/ambient.ts";

interface BeaconInput {
  /** This node's name, `name@host`. */
  readonly node: string;
  readonly announce: boolean;
  /** Whether other hosts can reach this node by the host part of its name. */
  readonly isAddressKnown: boolean;
  /** System id of the socket that sends the heartbeats. */
  readonly socket: string;
  /** Longest interval between two heartbeats, in ms. Default: libcluster's. */
  readonly heartbeatMsMax?: number;
  readonly ambient: Ambient;
}

interface Context extends BeaconInput {
  /** For the next interval, in `[0, 1)`. */
  readonly random: number;
}

/** Events that a beacon emits. */
export type BeaconNotification =
  /** A heartbeat was passed to the socket. */
  | { readonly type: "heartbeat.sent"; readonly node: string }
  /** The settings ask for announcements, but the node can't make them. */
  | { readonly type: "announcement.refused"; readonly reason: string };

/** Longest interval between two heartbeats, in ms (libcluster: `:rand.uniform(5_000)`). */
export const heartbeatMsMax = 5_000;

export const beaconMachine = setup({
  types: {
    context: {} as Context,
    events: {} as SocketNotice,
    input: {} as BeaconInput,
    emitted: {} as BeaconNotification,
    tags: {} as "healthy" | "waiting" | "troubled",
  },
  delays: {
    heartbeat: ({ context }) =>
      1 +
      Math.floor(context.random * (context.heartbeatMsMax ?? heartbeatMsMax)),
  },
  guards: {
    announces: ({ context }) => context.announce,
    addressKnown: ({ context }) => context.isAddressKnown,
  },
  actions: {
    askSocket: effect(({ context, outbox }) =>
      outbox.sendToPath(context.socket, { type: "socket.ask" })
    ),
    sendHeartbeat: effect(({ context: { node, socket }, outbox }) => {
      const value = { type: "heartbeat", node };
      outbox.sendToPath(socket, { type: "datagram.send", value });
    }),
    chooseInterval: assign({
      random: ({ context }) => nextRandom(context.random),
    }),
    reportRefused: emit({
      type: "announcement.refused",
      reason: "address_unknown",
    }),
    reportSent: emit(({ context }) => ({
      type: "heartbeat.sent",
      node: context.node,
    })),
  },
}).createMachine({
  id: "beacon",
  context: ({ input }) => ({ ...input, random: input.ambient.random() }),
  initial: "choosing",
  states: {
    choosing: {
      description: "Decides whether to announce this node.",
      always: [
        { guard: not("announces"), target: "quiet" },
        { guard: not("addressKnown"), target: "refused" },
        "waiting",
      ],
    },
    quiet: {
      description:
        "Receives only. The node accepts no connections, and heartbeats would make libcluster peers try to connect.",
      tags: "healthy",
    },
    refused: {
      description:
        "Should announce, but can't: the node's name has the loopback address, and peers would connect to themselves.",
      tags: "troubled",
      entry: "reportRefused",
    },
    waiting: {
      description: "Waits until the socket is ready.",
      tags: "waiting",
      entry: "askSocket",
      on: { "socket.ready": "announcing" },
    },
    announcing: {
      description:
        "Sends a heartbeat, and the next one after a random interval.",
      tags: "healthy",
      entry: ["sendHeartbeat", "reportSent"],
      exit: "chooseInterval",
      after: { heartbeat: { target: "announcing", reenter: true } },
      on: { "socket.lost": "waiting" },
    },
  },
});
