/**
 * Delivers messages between the processes of this node and those of others.
 *
 * The process registry decides what to do; this actor performs the effects. Messages travel directly between it and the
 * ports of the connections.
 *
 * @module
 */
import { assertEvent, setup } from "xstate";
import {
  type AnyRef,
  effect,
  hasEnded,
  pathOf,
  relay,
} from "../../src/otp/mod.ts";
import type {
  Effect,
  ProcessRegistry,
} from "../../src/protocol/distribution/process_registry.ts";
import type { Messaging } from "../../src/protocol/messaging/messaging.ts";
import type { ActorEvent } from "../../src/protocol/distribution/actor_event.ts";
import { ExitOrder } from "../../src/protocol/distribution/exit.ts";
import { sendable } from "../../src/protocol/distribution/sendable.ts";

interface ProcessesInput extends ProcessesWork {
  readonly messaging: Messaging;
  readonly nowMs: () => number;
}

type ProcessesEvent =
  /** A node is connected. */
  | {
    readonly type: "node.up";
    readonly node: string;
    /** The port that takes `message.send`. */
    readonly socket: AnyRef;
    /** Whether `nodes()` leaves it out. */
    readonly hidden: boolean;
    /** The flags that both nodes have. */
    readonly flags: bigint;
  }
  /** A connection is lost, or could not be opened. */
  | { readonly type: "node.down" | "connect.failed"; readonly node: string }
  /** The other node reads too slowly, or has caught up. */
  | { readonly type: "node.busy" | "node.drained"; readonly node: string }
  /** The program requested something, or an actor started or ended. */
  | { readonly type: "effects.due"; readonly effects: readonly Effect[] };

/** Time between sweeps for timeouts, in ms. A timeout is up to this much late. */
const processesSweepMs = 100;

/** The same while every time limit is far off, as those of subscriptions are. */
const processesRestMs = 1_000;

type Waits = Pick<ProcessesInput, "registry" | "messaging" | "nowMs">;

/** Time until something may time out, in ms. */
function leftMs({ registry, messaging, nowMs }: Waits): number {
  return registry.isWaiting ? 0 : messaging.dueMs - nowMs();
}

/** Whether something may time out before a rest is over. */
export function isDueSoon(waits: Waits): boolean {
  return leftMs(waits) < processesRestMs;
}

const afterPause = [
  { guard: "isDue", target: "awaited", reenter: true, actions: "sweep" },
  { guard: "hasWaiting", target: "resting", reenter: true, actions: "sweep" },
  { target: "quiet" },
] as const;

export const processesMachine = setup({
  types: {
    context: {} as ProcessesInput,
    events: {} as ProcessesEvent,
    input: {} as ProcessesInput,
    tags: {} as "healthy",
  },
  delays: {
    sweep: processesSweepMs,
    rest: ({ context }) => Math.min(leftMs(context), processesRestMs),
  },
  guards: {
    isDue: ({ context }) => leftMs(context) <= processesSweepMs,
    isDueSoon: ({ context }) => isDueSoon(context),
    hasWaiting: ({ context: { registry, messaging } }) =>
      registry.isWaiting || messaging.isWaiting,
  },
  actions: {
    // After a crash of this actor, all connections start again, and so does the state about them.
    resetConnections: effect(({ context, self, outbox }) => {
      context.backlog.steps = 0;
      perform(context.registry.allDown(), context, self);
      // Requests within this node still need the sweeps.
      if (!context.messaging.isWaiting) return;
      context.backlog.steps++;
      outbox.sendTo<ProcessesEvent>(self, { type: "effects.due", effects: [] });
    }),
    open: effect(({ context, event, self }) => {
      assertEvent(event, "node.up");
      const { node, socket, hidden, flags } = event;
      perform(context.registry.nodeUp(node, socket, hidden), context, self);
      context.messaging.connected(node, flags);
    }),
    lose: effect(({ context, event, self }) => {
      assertEvent(event, "node.down");
      perform(context.registry.nodeDown(event.node), context, self);
    }),
    giveUp: effect(({ context, event, self }) => {
      assertEvent(event, "connect.failed");
      const { registry } = context;
      // The other node may have connected in the meantime.
      if (registry.connections.isUp(event.node)) return;
      perform(registry.nodeDown(event.node), context, self);
    }),
    hold: effect(({ context, event }) => {
      assertEvent(event, "node.busy");
      context.registry.nodeBusy(event.node);
    }),
    release: effect(({ context, event, self }) => {
      assertEvent(event, "node.drained");
      perform(context.registry.nodeDrained(event.node), context, self);
    }),
    perform: effect(({ context, event, self }) => {
      assertEvent(event, "effects.due");
      context.backlog.steps--;
      perform(event.effects, context, self);
    }),
    sweep: effect(({ context, self }) => {
      const nowMs = context.nowMs();
      context.messaging.sweep(nowMs);
      perform(context.registry.sweep(nowMs), context, self);
    }),
  },
}).createMachine({
  id: "processes",
  context: ({ input }) => input,
  entry: "resetConnections",
  on: {
    "node.up": { actions: "open" },
    "node.down": { actions: "lose" },
    "node.busy": { actions: "hold" },
    "node.drained": { actions: "release" },
    "connect.failed": { actions: "giveUp" },
  },
  initial: "quiet",
  states: {
    quiet: {
      description:
        "Delivers messages and maintains links, monitors and groups. No request waits for a reply or a connection.",
      tags: "healthy",
      on: {
        "effects.due": [
          {
            guard: "hasWaiting",
            target: "awaited",
            actions: "perform",
          },
          { actions: "perform" },
        ],
      },
    },
    awaited: {
      description:
        "Requests wait for a reply or a connection. Each sweep ends those that have timed out.",
      tags: "healthy",
      on: { "effects.due": { actions: "perform" } },
      after: { sweep: afterPause },
    },
    resting: {
      description:
        "Requests wait, but none can time out yet. So sweeps are rare.",
      tags: "healthy",
      on: {
        "effects.due": [
          { guard: "isDueSoon", target: "awaited", actions: "perform" },
          { actions: "perform" },
        ],
      },
      after: { rest: afterPause },
    },
  },
});

/** What {@linkcode perform} needs. */
export interface ProcessesWork {
  readonly registry: ProcessRegistry;
  /** Steps that the program requested and that have not run yet. */
  readonly backlog: Backlog;
  /** System id of the actor that connects to nodes. */
  readonly connections: string;
}

/** Steps that wait because they were requested during another step. Changes in place. */
export interface Backlog {
  steps: number;
  /** Whether effects are being performed. */
  isBusy: boolean;
}

/** Performs effects in order, with `self` as the sender. */
export function perform(
  effects: readonly Effect[],
  work: ProcessesWork,
  self: AnyRef,
): void {
  const { backlog } = work;
  const wasBusy = backlog.isBusy;
  backlog.isBusy = true;
  try {
    for (const effect of effects) performOne(effect, work, self);
  } finally {
    backlog.isBusy = wasBusy;
  }
}

function performOne(effect: Effect, work: ProcessesWork, self: AnyRef): void {
  switch (effect.to) {
    case "actor": {
      const ref = refOf(effect.handle);
      if (!hasEnded(ref)) return relay(self, ref, eventOf(effect, work, self));
      // The actor crashed or was stopped while the event waited. Callers and watchers learn of that in another way.
      const { event: { type }, pid } = effect;
      if (type !== "cast" && type !== "info") return;
      return perform(work.registry.missed(pid), work, self);
    }
    case "typed_actor":
      return effect.deliver();
    case "socket": {
      const { socket, message } = effect;
      return relay(self, refOf(socket), { type: "message.send", message });
    }
    case "crash": {
      const { handle, from, reason } = effect;
      return relay(self, refOf(handle), new ExitOrder(from, reason));
    }
    case "caller":
      return effect.caller(effect.outcome);
    case "watcher":
      return effect.watcher(effect.down);
    case "group_listener":
      return effect.listener(effect.change);
    case "report":
      return effect.report();
    case "dial":
      return dial(effect.node, work, self);
  }
}

/** For the registry, handles are opaque. */
function refOf(handle: object): AnyRef {
  return handle as AnyRef;
}

function eventOf(
  { event, pid }: Effect & { readonly to: "actor" },
  work: ProcessesWork,
  self: AnyRef,
): ActorEvent {
  if (event.type !== "call") return event;
  const { request, from, tag } = event;
  let isAnswered = false;
  return {
    type: "call",
    request,
    from,
    reply(answer) {
      const term = sendable(answer);
      // An actor that has ended can't reply. Its callers already know that it ended.
      if (isAnswered || !work.registry.find(pid)) return;
      isAnswered = true;
      performReply(work.registry.reply(from, tag, term), work, self);
    },
  };
}

/**
 * Performs the reply of an actor at once, which saves a step. If earlier requests still wait, the reply waits behind
 * them.
 */
function performReply(
  effects: readonly Effect[],
  work: ProcessesWork,
  self: AnyRef,
): void {
  if (work.backlog.steps === 0) return perform(effects, work, self);
  const processes: AnyRef | undefined = self.system.get(pathOf(self));
  work.backlog.steps++;
  processes?.send({ type: "effects.due", effects });
}

function dial(node: string, work: ProcessesWork, self: AnyRef): void {
  const { registry, connections } = work;
  const connecting: AnyRef | undefined = self.system.get(connections);
  if (connecting) {
    return relay(self, connecting, { type: "node.connect", node, keep: false });
  }
  perform(registry.nodeDown(node), work, self);
}
