/**
 * Decides which problems the errors of actors are. Each one is a warning, since invalid input can cause it. It can become
 * critical only if the actor stays suspended, or if its own start, timers or work keep failing.
 *
 * @module
 */
import { triggerOf } from "../xstate/triggers.ts";
import { reasonOf } from "../protocol/general/reason.ts";
import type { NodeEvent } from "../api/events.ts";
import { type Failure, failures } from "../api/failures.ts";
import type { About, Cause, Finding } from "./finding.ts";
import { lastingMs } from "./kinds.ts";
import { originOf } from "./stacks.ts";
import type { Problems } from "./table.ts";

type Crashed = Extract<NodeEvent, { type: "actor_crashed" }>;
type Restarted = Extract<NodeEvent, { type: "actor_restarted" }>;
type Suspended = Extract<NodeEvent, { type: "actor_suspended" }>;

/** Failures in a row from which on work counts as failing. In a busy system, some work is always at its second attempt. */
export const attemptsMin = 5;

/** For how long crashes must recur to be shown as a loop, in ms. */
export const loopMs = 60_000;

/** If more actors of a type keep failing, nobody asks each whether it has recovered, and their problem ends by time. */
export const failingMax = 20;

/** The actors whose work has kept failing, and when the latest did. */
interface Failing {
  readonly actors: Set<string>;
  readonly atMs: number;
}

export function noteCrashes(
  problems: Problems,
): (event: Crashed | Restarted | Suspended) => void {
  /** Waits for the restart of its spawned actor. A child whose error the machine handles has none. */
  let pending: { actor: string; loop: Finding } | undefined;
  const failing = new Map<string, Failing>();
  return (event) => {
    if (event.type === "actor_suspended") {
      return suspended(event, problems, failing);
    }
    if (event.type === "actor_restarted") {
      if (pending?.actor !== event.actor) return;
      problems.raise(pending.loop);
      pending = undefined;
      return;
    }
    const { actor, reason, keepsRunning } = event;
    const failure = failures.get(event), { type } = failure ?? {};
    if (failure?.isHandled) return;
    problems.raise({
      kind: "code_failed",
      about: { part: "actor", actor },
      cause: { code: keepsRunning ? "survived" : "crashed", reason },
      ...originOf(failure),
    });
    const loop = loopOf(event);
    if (type === undefined) pending = loop && { actor, loop };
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
  return {
    kind: "work_failing",
    about: type === undefined
      ? { part: "actor", actor: event.actor }
      : { part: "work", type },
    cause: { code: isStart ? "start_loop" : "work_loop" },
    bucket: "loops",
    // A caller can choose keys that don't start.
    members: [isStart ? event.actor : ""],
    graceMs: loopMs,
  };
}

function suspended(
  event: Suspended,
  problems: Problems,
  failing: Map<string, Failing>,
): void {
  const { actor, reason, restartInMs } = event, failure = failures.get(event);
  const { type, work, attempt = 0 } = failure ?? {};
  const about: About = { part: "next_attempt", actor };
  const cause: Cause = {
    code: "suspended",
    reason,
    restartInMs: Math.round(restartInMs),
  };
  const next = { about, cause, dueAtMs: event.atMs + restartInMs };
  if (type === undefined) {
    problems.raise({ kind: "actor_down", ...next, holdsMs: restartInMs });
    return;
  }
  problems.raise({ kind: "code_failed", ...next, ...originOf(failure) });
  if (attempt < attemptsMin) return;
  const id = retriesId(type, work ?? ""), before = failing.get(id);
  const hasExpired = !before || event.atMs - before.atMs > 2 * lastingMs;
  const actors = hasExpired ? new Set<string>() : before.actors;
  if (actors.size <= failingMax) actors.add(actor);
  failing.set(id, { actors, atMs: event.atMs });
  problems.raise({
    failing: actors,
    kind: "work_failing",
    about: { part: "work", type },
    cause: { code: "retrying", reason },
    bucket: `type ${type}`,
    holdsMs: Math.min(restartInMs, lastingMs),
    continues: attempt > attemptsMin,
    ...work !== undefined && { id, graceMs: loopMs },
  });
}

/** Successes of the same work end the problem with this id. */
export function retriesId(type: string, work: string): string {
  return `retries:${type}/${work}`;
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
    return problems.endIf(kind, (it) => it.id === id, { code: "recovered" });
  }
  const { error } = failure;
  problems.raise({
    kind,
    id,
    about: { part: "work", type },
    cause: { code: "attempts_fail", work: name, reason: reasonOf(error) },
    bucket: `attempts ${type}`,
    graceMs: loopMs,
    continues: error instanceof Error && error.name === "TimeoutError",
    isDetected: true,
  });
}

/** The machine has thrown on the event of a schedule, which no caller can cause. It holds until a next one in five minutes. */
export function failedOccurrence(type: string, error: unknown): Finding {
  return {
    kind: "work_failing",
    about: { part: "work", type },
    cause: { code: "schedule_fails", reason: reasonOf(error) },
    bucket: "schedules",
    holdsMs: loopMs / 2,
    graceMs: loopMs,
    continues: true,
  };
}

/** Work has started after minutes in its queue. That is normal for a batch. */
export function longWait(queue: string): Finding {
  return {
    kind: "queue_stalled",
    about: { part: "queue", name: queue },
    cause: { code: "queue_slow" },
    bucket: "slow",
    isIntended: true,
  };
}

/** An error of the program for which no event is published, since its caller gets it. */
export function refusedEvent(actor: string, failure: Failure): Finding {
  return {
    kind: "code_failed",
    about: { part: "actor", actor },
    cause: { code: "survived", reason: reasonOf(failure.error) },
    ...originOf(failure),
  };
}

/** The states of a type can't be read or written, although the store works. Its actors try again within a minute. */
export function unusableStates(type: string): Finding {
  return {
    kind: "work_failing",
    about: { part: "actors", type },
    cause: { code: "unusable" },
    holdsMs: 60_000,
  };
}
