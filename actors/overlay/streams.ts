/**
 * Passes the events of an overlay between its clients and other nodes, and shows how their delivery is going.
 *
 *     from a client     bridge → streams → multicast
 *     from the group    multicast → streams → bridge
 *
 * Each message carries a batch of packets. The state changes with the first event after a pause, and then at most four
 * times a second. The events themselves outlive this actor, and their senders retransmit what a crash interrupts.
 *
 *     receives           from                sent in
 *     batch.received     bridge, multicast   `react` in effects.ts
 *     events.queued      bridge, multicast   `react` in effects.ts
 *                        its driver          src/overlays/stream_driver.ts
 *     frames.send        its driver          src/overlays/stream_driver.ts
 *     envelope.routed    its driver          src/overlays/stream_driver.ts
 *     streams.run        the node            `leave` in src/overlays/overlay.ts
 *
 *     sends              to                  sent in
 *     frames.send        bridge, multicast   `receive` and `sendFrames` in this file
 *     envelope.send      bridge, multicast   `sendEnvelope` in effects.ts
 *     member.alive, …    members             `reportToMembers` in effects.ts
 *     streams.run        its driver          `run` in this file
 *     streams.watch      its driver          `watch` in this file
 *
 * In a unicast overlay, `unicast` takes the place of both `bridge` and `multicast`.
 *
 * @module
 */
import { assertEvent, assign, sendTo, setup } from "xstate";
import { effect, unprovided } from "../../src/otp/mod.ts";
import type { Reaction } from "../../src/protocol/overlay/reaction.ts";
import type { OverlayState } from "../../src/protocol/overlay/state.ts";
import { ownBytesMax } from "../../src/protocol/overlay/streams/node_streams.ts";
import {
  type BatchReceived,
  type FramesSend,
  type OverlaySocketInput,
  reportToMembers,
  sendEnvelope,
} from "./effects.ts";

/** What the driver tells this machine. */
export type DriverNotice =
  /** Events wait for subscribers. */
  | { readonly type: "events.queued" }
  /** An event from a stream has subscribers that read only envelopes. */
  | { readonly type: "envelope.routed" } & NonNullable<Reaction["delivery"]>;

export type DriverCommand =
  /** Sends what is due, without waiting for the end of the turn. */
  | { readonly type: "streams.run" }
  /** Requests one `events.queued`. */
  | { readonly type: "streams.watch" };

type StreamsEvent = BatchReceived | FramesSend | DriverNotice | DriverCommand;

/** The counts are those of the latest check. */
interface Context extends OverlaySocketInput {
  readonly sent: number;
  readonly retransmissions: number;
}

/** A queue that drops events stays a little below its limit, since it makes room for many at once. */
const fullBytesMin = 0.9 * ownBytesMax;

/** `src/overlays/tree.ts` provides `driver`. */
export const streamsMachine = setup({
  types: {
    context: {} as Context,
    events: {} as StreamsEvent,
    input: {} as OverlaySocketInput,
    tags: {} as "healthy" | "waiting" | "troubled",
  },
  actors: { driver: unprovided("driver") },
  delays: { check: 250, slowCheck: 1_000 },
  guards: {
    noRoom: ({ context: { state: { streams } } }) =>
      streams.sender.bytes >= fullBytesMin || streams.output.isFull,
    packetsLost: ({ context: { state, retransmissions } }) =>
      state.streams.sender.retransmissions > retransmissions,
    subscriberAbsent: ({ context: { state } }) =>
      state.streams.sender.hasAbsent(state.ambient.nowMs()),
    hasTraffic: ({ context: { state, sent } }) =>
      !state.streams.sender.isIdle || countsOf(state).sent > sent,
  },
  actions: {
    count: assign(({ context }) => countsOf(context.state)),
    watch: sendTo("driver", { type: "streams.watch" }),
    run: sendTo("driver", { type: "streams.run" }),
    receive: effect(({ context, outbox, event, self }) => {
      assertEvent(event, "batch.received");
      const { reactions, state, paths } = context;
      const { value, side, from, atMs } = event;
      reportToMembers(reactions.to(value, side, from, atMs), context, outbox);
      if (side === "bridge") {
        // What fits into the windows leaves in this step. The driver sends the rest, and sets the timer.
        state.streams.run(atMs);
        state.streams.output.wake();
      }
      state.streams.output.takeDatagrams((socket, sendings) => {
        const batch: FramesSend = { type: "frames.send", socket, sendings };
        outbox.sendToPath(paths[socket], batch);
      });
      // Events for clients only pass through, so the driver doesn't see them.
      const isFirst = self.getSnapshot().value === "idle" &&
        countsOf(state).sent > context.sent;
      if (isFirst) outbox.sendTo(self, { type: "events.queued" });
    }),
    sendFrames: effect(({ context, outbox, event }) => {
      assertEvent(event, "frames.send");
      outbox.sendToPath(context.paths[event.socket], event);
    }),
    sendEnvelope: effect(({ context, outbox, event }) => {
      assertEvent(event, "envelope.routed");
      const { envelope: { id }, plan } = event;
      sendEnvelope({ id, bytes: plan.bytes! }, plan, context.paths, outbox);
    }),
  },
}).createMachine({
  id: "streams",
  context: ({ input }) => ({ ...input, ...countsOf(input.state) }),
  invoke: { src: "driver", id: "driver" },
  initial: "idle",
  on: {
    "batch.received": { actions: "receive" },
    "frames.send": { actions: "sendFrames" },
    "envelope.routed": { actions: "sendEnvelope" },
    "streams.run": { actions: "run" },
  },
  states: {
    idle: {
      description: "No event is on its way to another member.",
      tags: "healthy",
      entry: "watch",
      on: { "events.queued": "checking" },
    },
    checking: {
      description: "Looks at what has happened since the last check.",
      exit: "count",
      always: [
        { guard: "noRoom", target: "full" },
        { guard: "packetsLost", target: "retransmitting" },
        { guard: "subscriberAbsent", target: "waiting" },
        { guard: "hasTraffic", target: "sending" },
        { target: "idle" },
      ],
    },
    sending: {
      description: "Events are on their way, and none was lost.",
      tags: "healthy",
      after: { check: "checking" },
    },
    retransmitting: {
      description: "Packets were lost, and are sent again.",
      tags: "waiting",
      after: { check: "checking" },
    },
    waiting: {
      description:
        "Keeps events for a subscriber that doesn't answer. The others get theirs.",
      tags: "waiting",
      after: { slowCheck: "checking" },
    },
    full: {
      description:
        "A queue is at its limit. New events are refused, or replace the oldest.",
      tags: "troubled",
      after: { check: "checking" },
    },
  },
});

function countsOf(
  { crossings, streams: { sender } }: OverlayState,
): Pick<Context, "sent" | "retransmissions"> {
  const { to_group, to_clients } = crossings.counts();
  const { retransmissions } = sender;
  return { sent: to_group + to_clients, retransmissions };
}
