/**
 * Lists an actor's timers.
 *
 * @module
 */
import type { AnyRef } from "./logic.ts";
import { delayNameOf } from "./timer_steps.ts";
import { findState } from "./actor_state.ts";

/** Advanced. A running timer. */
export interface WaitingTimer {
  /**
   * The timer's name. For an `after` transition, it is the delay's name or its length in ms. For a delayed event, it is
   * the event's type.
   */
  readonly name: string;
  /** When the timer fires, in ms since the Unix epoch. */
  readonly atMs: number;
}

/**
 * Advanced. Returns the actor's pending timers, in the order in which they will fire. The actor's system must have been
 * started by `startTree`, or contain an actor made by `supervisor`, `pool` or `fromPort`.
 */
export function timersOf(ref: AnyRef): readonly WaitingTimer[] {
  return Array.from(
    findState(ref)?.timers?.values() ?? [],
    ({ event: { type }, startedAt, delay }) => ({
      name: delayNameOf(type) ?? type,
      atMs: startedAt + delay,
    }),
  ).sort((a, b) => a.atMs - b.atMs);
}
