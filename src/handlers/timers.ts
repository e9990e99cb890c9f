/**
 * The timers of handlers. An id names one timer, from `raise` until its handler begins. XState alone would add a second timer
 * with the same id, and couldn't cancel one that has fired and waits behind work.
 *
 * @module
 */
import { type AnyEventObject, cancel, raise } from "xstate";
import { postponedOf } from "../xstate/postpone/queue.ts";
import { onStepEnd } from "../xstate/step_ends.ts";

/** The field in which an event has the id of its timer. Don't rename it: stored actors have it. */
export const TIMER = "rookery.timer";

/** Returns the actions that set a timer. */
export function setTimer(
  event: AnyEventObject,
  { id, delay }: { id: string | undefined; delay: number },
): unknown[] {
  if (id === undefined) return [raise(event, { delay })];
  const marked: AnyEventObject = { ...event, [TIMER]: id };
  return [...cancelTimer(id), raise(marked, { id, delay })];
}

/** Returns the actions that cancel a timer. */
export function cancelTimer(id: string): unknown[] {
  const withdraw = Object.assign(() => {}, {
    type: "rookery.withdraw",
    resolve: (_: unknown, snapshot: unknown) => [snapshot],
    execute: ({ self }: { self: object }): void =>
      onStepEnd((hasSucceeded) => hasSucceeded && withdrawFired(self, id)),
  });
  return [cancel(id), withdraw];
}

function withdrawFired(machine: object, id: string): void {
  const waiting = postponedOf(machine);
  for (const each of waiting?.all() ?? []) {
    const isFired = each.machine === machine && !each.sent &&
      (each.event as AnyEventObject)[TIMER] === id;
    if (isFired) waiting!.withdraw(each, "Its timer was cancelled");
  }
}
