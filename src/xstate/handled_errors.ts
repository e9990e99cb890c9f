/**
 * Finds out whether a machine will take the error of a child, which is then no crash.
 *
 * @module
 */
import type { AnyRef } from "./logic.ts";
import { parentOf, sharedSystemOf, snapshotOf } from "./system.ts";
import { covers, type Transition } from "./machine_nodes.ts";
import type { Ref } from "./private_types.ts";

/**
 * Whether `error` has ended the actor, and is on its way to an `onError`. If a guard refuses it there, that machine crashes with
 * the same error, which is then reported. An error of a cleanup or a late action reaches no parent, so it is never handled.
 */
export function reachesOnError(ref: AnyRef, error: unknown): boolean {
  const snapshot = snapshotOf(ref);
  return snapshot?.status === "error" && Object.is(snapshot.error, error) &&
    hasOnError(ref);
}

function hasOnError(ref: AnyRef): boolean {
  const parent = parentOf(ref);
  // Only the program's actors have a system of their own.
  if (!parent || parent.system === sharedSystemOf(parent)) return false;
  const snapshot = snapshotOf(parent);
  if (snapshot?.status !== "active" || !snapshot._nodes) return false;
  const handlers = errorHandlersOf(ref as Ref);
  // A wildcard may take the error by accident, and then only the log shows it.
  return handlers.length > 0
    ? handlers.some(({ eventType }) => !eventType.endsWith("*"))
    : hasOnError(parent);
}

/** Whether an ancestor has a transition for the failure of an actor. */
export function isErrorHandled(ref: Ref): boolean {
  return !!ref._parent &&
    (errorHandlersOf(ref).length > 0 || isErrorHandled(ref._parent));
}

/** Undefined if no active state has a transition for the error of the work with this `self`. */
export function errorHandlerOf(self: Ref): "guarded" | "unguarded" | undefined {
  const handlers = errorHandlersOf(self);
  if (handlers.length === 0) return undefined;
  return handlers.every(({ guard }) => guard) ? "guarded" : "unguarded";
}

/** The transitions that the active states of an actor's parent have for its error. */
function errorHandlersOf({ id, _parent: parent }: Ref): readonly Transition[] {
  return (parent?.getSnapshot()._nodes ?? [])
    .flatMap(({ transitions }) => [...transitions])
    .filter(([key]) => covers(key, `xstate.error.actor.${id}`))
    .flatMap(([, all]) => all);
}
