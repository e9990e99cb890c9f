/**
 * Decides which problems the errors of actors are. Each one is a warning, since invalid input can cause it. It can become
 * critical only if the actor stays suspended, or if its own start, timers or work keep failing.
 *
 * @module
 */
import { triggerOf } from "../otp/triggers.ts";
import { reasonOf } from "../protocol/general/reason.ts";
import type { NodeEvent } from "../api/events.ts";
import {
  type Failure,
  failures,
  placeOf,
  unusableStates,
} from "../api/failures.ts";
import { type Finding, lastingMs, type Problems } from "./table.ts";

type Crashed = Extract<NodeEvent, { type: "actor_crashed" }>;
type Restarted = Extract<NodeEvent, { type: "actor_restarted" }>;
type Suspended = Extract<NodeEvent, { type: "actor_suspended" }>;

/** Failures in a row from which on work counts as failing. In a busy system, some work is always at its second attempt. */
export const attemptsMin = 5;

/** For how long crashes must recur to be shown as a loop, in ms. */
export const loopMs = 60_000;

export function noteCrashes(
  problems: Problems,
): (event: Crashed | Restarted | Suspended) => void {
  /** Waits for the restart of its spawned actor. A child whose error the machine handles has none. */
  let pending: Finding | undefined;
  return (event) => {
    if (event.type === "actor_suspended") return suspended(event, problems);
    if (event.type === "actor_restarted") {
      if (pending?.subject !== event.actor) return;
      problems.raise(pending);
      pending = undefined;
      return;
    }
    const { actor, reason, keepsRunning } = event;
    const failure = failures.get(event), { type } = failure ?? {};
    const what = keepsRunning ? "keeps running after an error" : "crashed";
    problems.raise({
      kind: "code_failed",
      subject: actor,
      text: `${what}: ${reason}`,
      ...placeOf(failure),
    });
    const loop = loopOf(event);
    if (type === undefined) pending = loop;
    else if (fateOf(failure) === "unreadable") {
      problems.raise(unusableStates(type));
    } else if (loop) problems.raise(loop);
  };
}

/** A durable actor that doesn't start is reported as unreadable, but has no stored state. Its key may be invalid input. */
function fateOf(failure: Failure | undefined): string {
  const { error, fate = "action" } = failure ?? {};
  const { type, source } = triggerOf(error) ?? {};
  const isStart = type === "xstate.init" || source === "input";
  return fate === "unreadable" && isStart ? "action" : fate;
}

/** Undefined if an event from outside has caused the error, or if attempts are counted for it. */
function loopOf(event: Crashed): Finding | undefined {
  const failure = failures.get(event), { error, type } = failure ?? {};
  const trigger = triggerOf(error)?.type;
  if (fateOf(failure) !== "action" || !trigger?.startsWith("xstate.")) {
    return undefined;
  }
  const isStart = trigger === "xstate.init";
  const what = isStart ? "the start" : "a timer or invoked work";
  return {
    kind: "work_failing",
    subject: type === undefined ? event.actor : `work of ${type}`,
    text: `${what} keeps failing. Fix the error, or handle it with onError`,
    lane: "loops",
    // A caller can choose keys that don't start.
    members: [isStart ? event.actor : ""],
    graceMs: loopMs,
  };
}

function suspended(event: Suspended, problems: Problems): void {
  const { actor, reason, restartInMs } = event, failure = failures.get(event);
  const { type, work, attempt = 0 } = failure ?? {};
  const subject = `next attempt of ${actor}`;
  const seconds = Math.round(restartInMs) / 1_000;
  const text = `in ${seconds} s, after this failure: ${reason}`;
  if (type === undefined) {
    problems.raise({ kind: "actor_down", subject, text, holdsMs: restartInMs });
    return;
  }
  problems.raise({ kind: "code_failed", subject, text, ...placeOf(failure) });
  if (attempt < attemptsMin) return;
  problems.raise({
    kind: "work_failing",
    subject: `work of ${type}`,
    text: `keeps failing: ${reason}`,
    lane: `type ${type}`,
    holdsMs: Math.min(restartInMs, lastingMs),
    continues: attempt > attemptsMin,
    ...work !== undefined && { id: retriesId(type, work), graceMs: loopMs },
  });
}

/** Successes of the same work end the problem with this id. */
export function retriesId(type: string, work: string): string {
  return `retries of ${type}/${work}`;
}

/**
 * Work or a step has succeeded, or has failed and will be retried. A service can be down although no actor fails five times:
 * its policy may allow fewer attempts, or they may wait in a long queue.
 */
export function noteAttempt(
  problems: Problems,
  type: string,
  name: string,
  failure?: Failure,
): void {
  const kind = "work_failing", id = `${type}/${name}`;
  if (!failure) {
    return problems.end(kind, (_, __, it) => it === id, "works again");
  }
  const { error } = failure;
  problems.raise({
    kind,
    id,
    subject: `work of ${type}`,
    text: `no attempt of ${name} succeeds: ${reasonOf(error)}`,
    lane: `attempts ${type}`,
    graceMs: loopMs,
    continues: error instanceof Error && error.name === "TimeoutError",
    isDetected: true,
  });
}

/** The machine has thrown on the event of a schedule, which no caller can cause. It holds until a next one in five minutes. */
export function failedOccurrence(type: string, error: unknown): Finding {
  return {
    kind: "work_failing",
    subject: `work of ${type}`,
    text: `scheduled events keep failing: ${reasonOf(error)}`,
    lane: "schedules",
    holdsMs: loopMs / 2,
    graceMs: loopMs,
    continues: true,
  };
}

/** Work has started after minutes in its queue. That is normal for a batch. */
export function longWait(queue: string): Finding {
  return {
    kind: "queue_stalled",
    subject: `queue ${queue}`,
    text:
      "work waits for over five minutes. If rookery_work_waiting grows, raise the limit or check what the work calls",
    lane: "slow",
    isIntended: true,
  };
}
