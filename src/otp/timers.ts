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
  /** The delay's name in the chart, its length in ms, or the type of the event to send. */
  readonly name: string;
  /** When it fires, in ms since the Unix epoch. */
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
