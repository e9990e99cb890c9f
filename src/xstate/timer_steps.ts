/**
 * Measures the steps that timers start, such as sweeps, rounds and retries. A sweep may send an event to every member
 * and handles all of them within the same step. Nothing else runs during that time.
 *
 * Replaces `_relay`, through which XState 5.33.4 delivers a delayed event named `xstate.after.<delay>.<state>`.
 *
 * @module
 */
import type { AnyRef } from "./logic.ts";
import { pathOf, sharedSystemOf } from "./system.ts";

/** Advanced. Reports how long an actor took to handle a delayed (`after`) transition. */
export interface TimerStep {
  /** The actor's path in the tree. */
  readonly path: string;
  /** The delay's name in the actor's chart, such as `untilSweep`, or its length in ms. */
  readonly delay: string;
  /** How long the actor took to handle the timer's event, in ms. */
  readonly durationMs: number;
}

interface Relaying {
  _relay(
    source: AnyRef | undefined,
    target: AnyRef,
    event: { readonly type: string },
  ): void;
}

interface Scheduling {
  readonly scheduler: { schedule(...given: unknown[]): void };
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
  const system = sharedSystemOf(ref) as unknown as Relaying;
  const { _relay: relay } = system;
  system._relay = (source, target, event) => {
    // Only timers and the actor itself send to itself, so that all other events take no extra time.
    if (source !== target || !event.type.startsWith(prefix)) {
      return relay(source, target, event);
    }
    const beganAtMs = nowMs();
    // Read before the step, since an actor that ends in it may have no parent afterwards.
    const path = pathOf(target);
    relay(source, target, event);
    const durationMs = Math.max(0, nowMs() - beganAtMs);
    listener({ path, delay: delayOf(event.type), durationMs });
  };
}

/** Lets `around` set each timer in the system of `ref`, which decides the asynchronous context of its step. */
export function setTimersWithin(
  ref: AnyRef,
  around: (set: () => void) => void,
): void {
  const { scheduler } = sharedSystemOf(ref) as unknown as Scheduling;
  const { schedule } = scheduler;
  scheduler.schedule = (...given) => around(() => schedule(...given));
}

/** The delay in the name of an event for `after`, as in `TimerStep`; undefined for other events. */
export function delayNameOf(type: string): string | undefined {
  return type.startsWith(prefix) ? delayOf(type) : undefined;
}

function delayOf(type: string): string {
  const end = type.indexOf(".", prefix.length);
  return type.slice(prefix.length, end < 0 ? undefined : end);
}
