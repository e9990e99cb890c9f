/**
 * Manages the members of one overlay: a state machine for each in a pool, and a periodic check for silent members that
 * incoming messages can't delay.
 *
 * Also reports refused messages every half second, and senders that exceed rate limits once a minute.
 *
 * @module
 */
import { assertEvent, assign, emit, sendTo, setup } from "xstate";
import {
  type AnyRef,
  childOf,
  effect,
  membersOf,
  pool,
  type PoolEvent,
} from "../../src/otp/mod.ts";
import type { Endpoint } from "../../src/ports/world.ts";
import type { BuiltInEvent } from "../../src/protocol/overlay/events.ts";
import type { OverlayState } from "../../src/protocol/overlay/state.ts";
import type { RateLimitReport } from "../../src/protocol/overlay/rate_limits.ts";
import { summaries } from "../../src/xstate/summaries.ts";
import { thresholdsOf } from "../../src/protocol/overlay/thresholds.ts";
import {
  type MemberChanged,
  type MemberEvent,
  type MemberInput,
  memberMachine,
} from "./member.ts";

interface MembersInput {
  readonly state: OverlayState;
  /** System id of the actor that notifies clients on this host. */
  readonly bridge: string;
}

type MembersEvent =
  /** A member is new, or was heard from after a silence. */
  | { type: "member.alive"; name: string }
  /** A member announced that it leaves. */
  | { type: "member.exit"; name: string }
  | MemberChanged
  | { type: "pool.completed"; id: string }
  | { type: "pool.lost"; id: string }
  /** The first refused message since the last report. */
  | { type: "message.refused" }
  /** A check reached its limit and left members for the next one. */
  | { type: "sweep.unfinished" };

/** Events that the actor emits. */
export type MembersNotification =
  | Endpoint & {
    readonly type: "member.changed";
    readonly change: BuiltInEvent;
    readonly member: string;
    readonly local: boolean;
  }
  | {
    readonly type: "digests.refused";
    readonly reason: string;
    readonly count: number;
  }
  | { readonly type: "name.duplicated"; readonly message: string }
  | { readonly type: "sender.limited" } & RateLimitReport;

/** Time between two checks in ms. Silent members are noticed at most this late. */
export const membersSweepMs = 500;

/**
 * Maximum number of members checked in one step. The rest follow in the next step. A member that changes takes about 60
 * µs, and the socket's buffer tolerates a delay of about 5 ms.
 */
const membersSliceMax = 32;

interface Context extends MembersInput {
  readonly sweeps: number;
}

type ToPool = PoolEvent<MemberEvent, MemberInput>;

/** Number of checks between two cleanups of the registry. */
const sweepsPerMinute = 60_000 / membersSweepMs;

export const membersMachine = setup({
  types: {
    context: {} as Context,
    events: {} as MembersEvent,
    input: {} as MembersInput,
    emitted: {} as MembersNotification,
    tags: {} as "healthy",
  },
  actors: { pool: pool<MemberEvent, MemberInput>({ logic: memberMachine }) },
  delays: { untilSweep: membersSweepMs, atOnce: 0 },
  guards: {
    stillMember: ({ context, event }) => {
      assertEvent(event, "pool.lost");
      const record = context.state.registry.table.get(event.id);
      return record !== undefined && record.stage !== "dropped";
    },
    nothingLeft: ({ context: { state } }) =>
      state.registry.table.size === 0 && state.refused.size === 0 &&
      !state.rateLimits.hasReports,
  },
  actions: {
    // After a restart, the registry has members whose machines are missing.
    startMachines: effect(({ context, outbox }) => {
      for (const { name } of context.state.registry.table.all()) {
        outbox.sendTo("pool", startOf(context, name, true)!);
      }
    }),
    restartMachine: sendTo("pool", ({ context, event }) => {
      assertEvent(event, "pool.lost");
      return startOf(context, event.id, true)!;
    }),
    notify: effect(({ context, outbox, event, self }) => {
      assertEvent(event, "member.alive");
      const start = startOf(context, event.name);
      if (!start) return;
      if (isAnother(event.name, context, self)) {
        outbox.sendTo("pool", { type: "pool.stop", id: event.name });
      }
      outbox.sendTo("pool", start);
      outbox.sendTo("pool", sendOf(event.name, { type: "member.alive" }));
    }),
    forwardExit: sendTo("pool", ({ event }) => {
      assertEvent(event, "member.exit");
      return sendOf(event.name, { type: "member.exit" });
    }),
    setStage: effect(({ context, event }) => {
      assertEvent(event, "member.changed");
      context.state.registry.setStage(event.record.name, event.stage);
    }),
    reportChange: emit(({ event }) => {
      assertEvent(event, "member.changed");
      const { change, record } = event;
      const { name: member, endpoint, kind } = record;
      const local = kind === "local";
      const type = "member.changed" as const;
      return { type, change, member, ...endpoint, local };
    }),
    notifyClients: effect(({ context, outbox, event }) =>
      outbox.sendToPath(context.bridge, event)
    ),
    forget: effect(({ context, event }) => {
      assertEvent(event, ["pool.completed", "pool.lost"]);
      const { registry, ambient } = context.state;
      const nowMs = ambient.nowMs();
      const isDropped = registry.table.get(event.id)?.stage === "dropped";
      if (isDropped) registry.drop(event.id);
      else registry.leave(event.id, nowMs);
      context.state.endOf(event.id, nowMs);
    }),
    sweep: effect(({ context, outbox, self }) => {
      const { registry, ambient } = context.state;
      const nowMs = ambient.nowMs();
      const due = registry.due(nowMs, membersSliceMax + 1);
      for (const name of due.slice(0, membersSliceMax)) {
        outbox.sendTo("pool", sendOf(name, { type: "time.passed", nowMs }));
      }
      if (due.length > membersSliceMax) {
        outbox.sendTo(self, { type: "sweep.unfinished" });
      }
    }),
    reportRefused: effect(({ context, outbox }) => {
      const { refused, registry } = context.state;
      for (const [reason, count] of refused) {
        outbox.emit<MembersNotification>({
          type: "digests.refused",
          reason,
          count,
        });
      }
      refused.clear();
      for (const message of registry.clones.warnings.splice(0)) {
        outbox.emit<MembersNotification>({ type: "name.duplicated", message });
      }
    }),
    reportRateLimits: effect(({ context, outbox }) => {
      const { rateLimits, ambient } = context.state;
      for (const report of rateLimits.take(ambient.nowMs())) {
        outbox.emit<MembersNotification>({ type: "sender.limited", ...report });
      }
    }),
    tidy: effect(({ context: { state, sweeps } }) => {
      if (sweeps % sweepsPerMinute === 0) {
        state.registry.tidy(state.ambient.nowMs());
      }
    }),
    countSweep: assign({ sweeps: ({ context }) => context.sweeps + 1 }),
  },
}).createMachine({
  id: "members",
  context: ({ input }) => ({ ...input, sweeps: 0 }),
  invoke: { src: "pool", id: "pool" },
  entry: "startMachines",
  on: {
    "member.alive": { actions: "notify" },
    "member.exit": { actions: "forwardExit" },
    "member.changed": {
      actions: ["setStage", "reportChange", "notifyClients"],
    },
    "pool.completed": { actions: "forget" },
    "pool.lost": [
      { guard: "stillMember", actions: "restartMachine" },
      { actions: "forget" },
    ],
  },
  initial: "watching",
  states: {
    watching: {
      description:
        "Every half second, checks members whose silence exceeds a threshold.",
      tags: "healthy",
      after: {
        untilSweep: [
          { guard: "nothingLeft", target: "alone" },
          {
            target: "watching",
            reenter: true,
            actions: [
              "sweep",
              "reportRefused",
              "reportRateLimits",
              "tidy",
              "countSweep",
            ],
          },
        ],
      },
      on: { "sweep.unfinished": "catchingUp" },
    },
    alone: {
      description: "No members and nothing to report, so no timer runs.",
      tags: "healthy",
      on: {
        "member.alive": { target: "watching", actions: "notify" },
        "message.refused": "watching",
      },
    },
    catchingUp: {
      description:
        "More members are due than one step checks. Continues after the messages that have arrived.",
      tags: "healthy",
      after: { atOnce: { target: "watching", actions: "sweep" } },
    },
  },
});

/**
 * Whether the machine with this name belongs to another member. This happens when a client takes a name that was known
 * only from reports.
 */
function isAnother(name: string, { state }: Context, self: AnyRef): boolean {
  const poolRef = childOf(self, "pool");
  const input = poolRef && membersOf(poolRef).get(name)?.getSnapshot().context;
  return input !== undefined &&
    (input as MemberInput).record !== state.registry.table.get(name);
}

function startOf(
  { state }: Context,
  name: string,
  isKnown = false,
): ToPool | undefined {
  const record = state.registry.table.get(name);
  const thresholds = () => thresholdsOf(state.settings);
  summaries.set(thresholds, thresholds);
  return record &&
    { type: "pool.start", id: name, input: { record, thresholds, isKnown } };
}

function sendOf(id: string, event: MemberEvent): ToPool {
  return { type: "pool.send", id, event };
}
