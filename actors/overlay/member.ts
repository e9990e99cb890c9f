/**
 * The state machine of one overlay member. Its state depends on how long the member has been silent.
 *
 * A member has no timer. The `members` actor sends it the time when its silence exceeds a threshold. Members pass
 * through every stage, even after a late sweep, since subscribers rely on each event.
 *
 * @module
 */
import { assertEvent, setup } from "xstate";
import { effect } from "../../src/otp/mod.ts";
import type { BuiltInEvent } from "../../src/protocol/overlay/events.ts";
import type { MemberRecord } from "../../src/protocol/overlay/member.ts";
import {
  silenceMsMax,
  type Stage,
  type Thresholds,
} from "../../src/protocol/overlay/thresholds.ts";

export interface MemberInput {
  /** Its record in the registry, which contains the time of its last message. */
  readonly record: MemberRecord;
  /** Returns the current thresholds, which depend on settings. */
  readonly thresholds: () => Thresholds;
  /**
   * Whether the member existed before this machine started. Then the machine starts in the recorded stage and reports
   * nothing.
   */
  readonly isKnown?: boolean;
}

export type MemberEvent =
  /** The member was heard from. */
  | { type: "member.alive" }
  /** A periodic check of the member's silence. */
  | { type: "time.passed"; nowMs: number }
  /** The member announced that it leaves. */
  | { type: "member.exit" };

/** Sent to the `members` actor when a member changes its state. */
export interface MemberChanged {
  readonly type: "member.changed";
  readonly change: BuiltInEvent;
  readonly stage: Stage;
  readonly record: MemberRecord;
}

export const memberMachine = setup({
  types: {
    context: {} as MemberInput,
    events: {} as MemberEvent,
    input: {} as MemberInput,
    tags: {} as "healthy" | "troubled",
  },
  guards: {
    knownReachable: isKnownIn("reachable"),
    knownQuarantined: isKnownIn("quarantine"),
    knownUnreachable: isKnownIn("unreachable"),
    silentForQuarantineMs: past("reachable"),
    silentForUnreachableMs: past("quarantine"),
    silentForDropMs: past("unreachable"),
  },
  actions: {
    reportIn: report("member_in", "reachable"),
    reportRejoin: report("member_rejoin", "reachable"),
    reportQuarantine: report("member_quarantine", "quarantine"),
    reportUnreachable: report("member_unreachable", "unreachable"),
    reportDrop: report("member_drop", "dropped"),
    reportOut: report("member_out", "dropped"),
    reportLeft: report("member_out"),
  },
}).createMachine({
  id: "member",
  context: ({ input }) => input,
  initial: "arriving",
  on: { "member.exit": ".left" },
  states: {
    arriving: {
      description: "New, or restarted in the stage that the registry recorded.",
      always: [
        { guard: "knownReachable", target: "reachable" },
        { guard: "knownQuarantined", target: "quarantine" },
        { guard: "knownUnreachable", target: "unreachable" },
        { target: "reachable", actions: "reportIn" },
      ],
    },
    reachable: {
      description:
        "It sent a message within the last quarantine_after seconds (20 by default).",
      tags: "healthy",
      on: {
        "time.passed": {
          guard: "silentForQuarantineMs",
          target: "quarantine",
          actions: "reportQuarantine",
        },
      },
    },
    quarantine: {
      description:
        "Silent for quarantine_after seconds. It stays here for max_quarantined more (10 by default).",
      tags: "troubled",
      on: {
        "member.alive": { target: "reachable", actions: "reportRejoin" },
        "time.passed": {
          guard: "silentForUnreachableMs",
          target: "unreachable",
          actions: "reportUnreachable",
        },
      },
    },
    unreachable: {
      description:
        "Lists for other nodes leave it out. It is dropped after a silence of drop_unreachable_after seconds (180 by default).",
      tags: "troubled",
      on: {
        "member.alive": { target: "reachable", actions: "reportRejoin" },
        "time.passed": { guard: "silentForDropMs", target: "dropped" },
      },
    },
    dropped: {
      description: "Removed after a very long silence.",
      type: "final",
      entry: ["reportDrop", "reportOut"],
    },
    left: {
      description: "It announced that it leaves.",
      type: "final",
      entry: "reportLeft",
    },
  },
});

function isKnownIn(stage: Stage) {
  return ({ context: { isKnown = false, record } }: { context: MemberInput }) =>
    isKnown && record.stage === stage;
}

function past(stage: Stage) {
  return (
    { context: { record, thresholds }, event }: {
      context: MemberInput;
      event: MemberEvent;
    },
  ) => {
    assertEvent(event, "time.passed");
    return event.nowMs - record.lastSeenAtMs >=
      silenceMsMax(stage, thresholds());
  };
}

/** Reports a change to the parent. Without `stage`, the member stays in the recorded one. */
function report(change: BuiltInEvent, stage?: Stage) {
  return effect<MemberInput, MemberEvent>(({ context: { record }, outbox }) =>
    outbox.sendParent<MemberChanged>({
      type: "member.changed",
      change,
      stage: stage ?? record.stage,
      record,
    })
  );
}
