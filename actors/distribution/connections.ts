/**
 * All connections of this node: which nodes to connect to, which to accept, and which are connected.
 *
 * Each connection is a machine in the pool `pool`. This actor decides what concerns several of them, with pure
 * functions over state that survives its restarts. It checks all deadlines once a second, so that no connection needs a
 * timer for silence.
 *
 * @module
 */
import {
  type AnyActorLogic,
  assertEvent,
  assign,
  enqueueActions,
  raise,
  setup,
} from "xstate";
import { effect, type Logic, pool } from "../../src/otp/mod.ts";
import { quickRetryMs } from "../../src/protocol/distribution/dialing.ts";
import { sweepMs } from "../../src/protocol/distribution/traffic.ts";
import { connectionMachine } from "./connection.ts";
import type { ConnectionEvent, ConnectionInput } from "./connection_effects.ts";
import type {
  ConnectionsContext,
  ConnectionsEvent,
  ConnectionsInput,
  ConnectionsNotification,
} from "./connections_events.ts";
import {
  accept,
  connected,
  countRefused,
  countUnsendable,
  disconnect,
  ended,
  forgetAll,
  forwardBusy,
  judge,
  prove,
  renew,
  reportRefusals,
  retry,
  startDials,
  sweepConnections,
  updateOverview,
  want,
} from "./connections_effects.ts";

export { sweepMs };

/** The pool of connections. `logic` is a connection machine with its `socket`. */
export function connectionsPool(logic: Logic): AnyActorLogic {
  return pool<ConnectionEvent, ConnectionInput>({ logic }) as AnyActorLogic;
}

/** The statechart of a node's connections. Provide `pool`. */
export const connectionsMachine = setup({
  types: {
    context: {} as ConnectionsContext,
    events: {} as ConnectionsEvent,
    input: {} as ConnectionsInput,
    emitted: {} as ConnectionsNotification,
    tags: {} as "healthy" | "troubled",
  },
  actors: { pool: connectionsPool(connectionMachine) },
  delays: { untilSweep: sweepMs, untilRetry: quickRetryMs },
  guards: {
    nothingLeft: ({ context: { store: { nodes, dialing }, refused } }) =>
      nodes.connected.size === 0 && dialing.size === 0 && refused.size === 0,
    isIncomplete: ({ context }) => context.store.overview === "incomplete",
    isConnected: ({ context }) => context.store.overview === "connected",
  },
  actions: {
    forgetAll: effect(forgetAll),
    want: effect(want),
    disconnect: effect(disconnect),
    accept: effect(accept),
    judge: effect(judge),
    prove: effect(prove),
    connected: effect(connected),
    forwardBusy: effect(forwardBusy),
    countRefused: effect(countRefused),
    countUnsendable: effect(countUnsendable),
    ended: effect(ended),
    startDials: effect(startDials),
    sweepConnections: effect(sweepConnections),
    renew: effect(renew),
    retry: effect(retry),
    scheduleRetry: raise(({ event }) => {
      assertEvent(event, "retry.wanted");
      return { type: "retry.due" as const, node: event.node };
    }, { delay: "untilRetry" }),
    reportRefusals: effect(reportRefusals),
    updateOverview: effect(updateOverview),
    scheduleSweep: raise({ type: "sweep.due" }, { delay: "untilSweep" }),
    stopSweeping: assign({ isSweeping: false }),
    keepSweeping: enqueueActions(({ context, enqueue }) => {
      if (context.isSweeping) return;
      enqueue.assign({ isSweeping: true });
      enqueue.raise({ type: "sweep.due" }, { delay: "untilSweep" });
    }),
  },
}).createMachine({
  id: "connections",
  context: ({ input }) => ({ ...input, refused: new Map(), isSweeping: true }),
  invoke: { src: "pool", id: "pool" },
  entry: [
    "forgetAll",
    "renew",
    "startDials",
    "updateOverview",
    "scheduleSweep",
  ],
  on: {
    "node.discovered": { actions: ["want", "startDials", "keepSweeping"] },
    "node.listed": { actions: ["want", "startDials", "keepSweeping"] },
    "node.connect": { actions: ["want", "startDials", "keepSweeping"] },
    "node.disconnect": { actions: ["disconnect", "updateOverview"] },
    "socket.accepted": { actions: "accept" },
    "socket.refused": { actions: ["countRefused", "keepSweeping"] },
    "name.offered": { actions: "judge" },
    "name.proved": { actions: "prove" },
    "connection.up": {
      actions: ["connected", "startDials", "updateOverview", "keepSweeping"],
    },
    "connection.busy": { actions: "forwardBusy" },
    "connection.drained": { actions: "forwardBusy" },
    "message.unsendable": { actions: ["countUnsendable", "keepSweeping"] },
    "pool.completed": {
      actions: ["ended", "startDials", "updateOverview", "keepSweeping"],
    },
    "pool.lost": {
      actions: ["ended", "startDials", "updateOverview", "keepSweeping"],
    },
    "retry.wanted": { actions: "scheduleRetry" },
    "retry.due": { actions: ["retry", "startDials"] },
    "settings.changed": { actions: "keepSweeping" },
    "sweep.due": [
      { guard: "nothingLeft", actions: "stopSweeping" },
      {
        actions: [
          "sweepConnections",
          "renew",
          "startDials",
          "reportRefusals",
          "updateOverview",
          "scheduleSweep",
        ],
      },
    ],
    "overview.changed": [
      { guard: "isIncomplete", target: ".incomplete" },
      { guard: "isConnected", target: ".connected" },
      ".alone",
    ],
  },
  initial: "alone",
  states: {
    alone: {
      description: "No other node is connected.",
      tags: "healthy",
    },
    connected: {
      description:
        "At least one node is connected, and so are all that the settings list.",
      tags: "healthy",
    },
    incomplete: {
      description:
        "A node that the settings list can't be reached. Retries after a pause, longer each time.",
      tags: "troubled",
    },
  },
});
