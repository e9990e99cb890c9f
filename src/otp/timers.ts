/**
 * Lists an actor's timers.
 *
 * @module
 */
import type { AnyRef } from "./logic.ts";
import { scheduledOf } from "./timer_index.ts";
import { delayNameOf } from "./timer_steps.ts";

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
 * Advanced. Returns the actor's timers, the next one first. It works only in a system that `startTree` has started, or that
 * has a supervisor, a pool or a port.
 */
export function timersOf(ref: AnyRef): readonly WaitingTimer[] {
  return Array.from(
    scheduledOf(ref),
    ({ event: { type }, startedAt, delay }) => ({
      name: delayNameOf(type) ?? type,
      atMs: startedAt + delay,
    }),
  ).sort((a, b) => a.atMs - b.atMs);
}
