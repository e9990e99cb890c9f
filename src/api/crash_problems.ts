/**
 * Decides which problems the errors of actors are. Each one is a warning, since invalid input can cause it. It can become
 * critical only if the actor stays suspended, or if its own start, timers or work keep failing.
 *
 * @module
 */
import { triggerOf } from "../otp/triggers.ts";
import type { NodeEvent } from "./events.ts";
import { failures, placeOf, unusableStates } from "./failures.ts";
import { type Finding, lastingMs, type Problems } from "./problems.ts";

type Crashed = Extract<NodeEvent, { type: "actor_crashed" }>;
type Restarted = Extract<NodeEvent, { type: "actor_restarted" }>;
type Suspended = Extract<NodeEvent, { type: "actor_suspended" }>;

/** Failures in a row from which on work counts as failing. In a busy system, some work is always at its second attempt. */
const attemptsMin = 5;

/** For how long crashes must recur to be shown as a loop, in ms. */
const loopMs = 60_000;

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
    const failure = failures.get(event), { type, fate } = failure ?? {};
    const what = keepsRunning ? "keeps running after an error" : "crashed";
    problems.raise({
      kind: "code_failed",
      subject: actor,
      text: `${what}: ${reason}`,
      ...placeOf(failure),
    });
    const loop = loopOf(event);
    if (type === undefined) pending = loop;
    else if (fate === "unreadable") problems.raise(unusableStates(type));
    else if (loop) problems.raise(loop);
  };
}

/** Undefined if an event from outside has caused the error, or if attempts are counted for it. */
function loopOf(event: Crashed): Finding | undefined {
  const { error, type, fate = "action" } = failures.get(event) ?? {};
  const trigger = triggerOf(error)?.type;
  if (fate !== "action" || !trigger?.startsWith("xstate.")) return undefined;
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
  const { type, attempt = 0 } = failure ?? {};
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
  });
}
