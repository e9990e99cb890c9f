/**
 * Measures the steps that timers start, such as sweeps, rounds and retries. A sweep may send an event to every member
 * and handles all of them within the same step. Nothing else runs during that time.
 *
 * XState 5.33.5 names such an event `xstate.after.<delay>.<state>`.
 *
 * @module
 */
import type { AnyRef } from "./logic.ts";
import { pathOf, treeOf } from "./system.ts";

/** Advanced. Reports how long an actor took to handle a delayed (`after`) transition. */
export interface TimerStep {
  /** The actor's path in the tree. */
  readonly path: string;
  /** The delay's name in the actor's chart, such as `untilSweep`, or its length in ms. */
  readonly delay: string;
  /** How long the actor took to handle the timer's event, in ms. */
  readonly durationMs: number;
}

/** Prefix of the events for `after`. */
const prefix = "xstate.after.";

/**
 * Advanced. Measures how long the actors in the system of `ref` take to handle delayed (`after`) transitions. It reads
 * the time from `nowMs`, and calls `listener` after each such transition. If the listener throws, the error escapes
 * from the timer's callback as an uncaught error.
 */
export function onTimerSteps(
  ref: AnyRef,
  nowMs: () => number,
  listener: (step: TimerStep) => void,
): void {
  treeOf(ref).relayOwnEvent = (target, event, base) => {
    if (!event.type.startsWith(prefix)) {
      return base._relay(target, target, event);
    }
    const beganAtMs = nowMs();
    // Read before the step, since an actor that ends in it may have no parent afterwards.
    const path = pathOf(target);
    base._relay(target, target, event);
    const durationMs = Math.max(0, nowMs() - beganAtMs);
    listener({ path, delay: delayOf(event.type), durationMs });
  };
}

/** Lets `around` set each timer in the system of `ref`, which decides the trace of its step. */
export function setTimersWithin(
  ref: AnyRef,
  around: (set: () => void) => void,
): void {
  treeOf(ref).aroundSchedule = around;
}

/** The delay in the name of an event for `after`, as in `TimerStep`; undefined for other events. */
export function delayNameOf(type: string): string | undefined {
  return type.startsWith(prefix) ? delayOf(type) : undefined;
}

function delayOf(type: string): string {
  const end = type.indexOf(".", prefix.length);
  return type.slice(prefix.length, end < 0 ? undefined : end);
}
