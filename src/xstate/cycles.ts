/**
 * Ends a cycle of events.
 *
 * XState delivers an event at once, unless its recipient is in the middle of a step. So in each cycle of `sendTo`, one actor
 * gets new events during its own steps, and its mailbox never empties. Only such steps count, so a burst of any size passes.
 *
 * @module
 */
import { CycleError, ITERATIONS_MAX } from "./microsteps.ts";
import type { AnyEvent, Mailbox, Queued, Ref } from "./private_types.ts";

/** Each event of a burst may lead to so many more, even if that exceeds the limit. */
const ROUNDS_PER_EVENT = 100;

/** A cycle that multiplies its events would fill the memory first. So many may wait for each step of the limit, besides a burst. */
const WAITING_PER_STEP = 10;

/** What a child's cycle counts for in its parent, which may restart the child endlessly. */
const CHILD_CYCLE_STEPS = ITERATIONS_MAX / 2;

/** Call it after a step, with the actor's mailbox and its `_last` from before the step. */
export function checkCycle(
  actor: Ref,
  event: AnyEvent,
  mailbox: Mailbox,
  last: Queued | null,
): void {
  if (!mailbox._current?.next) mailbox.refills &&= 0;
  else if (mailbox._last !== last) countRefill(actor, event, last);
}

function countRefill(actor: Ref, event: AnyEvent, last: Queued | null): void {
  const { mailbox } = actor, { refills = 0 } = mailbox;
  // The first step also counts what was sent before the actor started.
  const burst = mailbox.burst = refills
    ? Math.max(mailbox.burst!, numberAfter(last ?? mailbox._current!))
    : numberAfter(mailbox._current!);
  const count = mailbox.refills = refills +
    (Object(event).error instanceof CycleError ? CHILD_CYCLE_STEPS : 1);
  const allowed = limitOf(actor), waitingMax = allowed * WAITING_PER_STEP;
  const limit = Math.max(allowed, burst * ROUNDS_PER_EVENT);
  const waiting = mailbox._last!.place! - mailbox._current!.place!;
  if (count > limit) {
    fail(
      actor,
      event,
      `took more than ${limit} steps in a row that led to further events for itself`,
    );
  } else if (waiting - burst > waitingMax) {
    fail(
      actor,
      event,
      `has more than ${waitingMax} events waiting that its own steps led to`,
    );
  }
}

function fail(actor: Ref, event: AnyEvent, excess: string): void {
  const error = new CycleError(
    `The actor ${actor.id} ${excess}, last for "${event.type}". ` +
      "Look for a cycle of sendTo. If it needs more, set options: { maxIterations } in createMachine",
  );
  // As XState does when a step throws.
  actor._snapshot = { ...actor._snapshot, status: "error", error };
  actor._error(error);
}

/** Gives the later events their places, and returns how many they are. */
function numberAfter(queued: Queued): number {
  const start = queued.place ??= 0;
  let count = 0;
  for (let each = queued.next; each; each = each.next) {
    each.place = start + ++count;
  }
  return count;
}

/** `maxIterations` only raises it, since a low one is meant for microsteps. Ancestors count, since only machines have the option. */
function limitOf({ logic, _parent: parent }: Ref): number {
  const own = Object(logic.config).options?.maxIterations ?? 0;
  return Math.max(own, parent ? limitOf(parent) : ITERATIONS_MAX);
}
