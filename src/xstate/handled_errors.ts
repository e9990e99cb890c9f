/**
 * Tells an error that a spawned machine handles with `onError` from a crash.
 *
 * @module
 */
import { activeStatesOf } from "./accessors.ts";
import type { AnyRef } from "./logic.ts";
import { parentOf, sharedSystemOf, snapshotOf } from "./system.ts";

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
  const states = snapshot?.status === "active" && activeStatesOf(snapshot);
  if (!states) return false;
  const type = `xstate.error.actor.${ref.id}`;
  const types = states.flatMap(({ transitions }) => [...transitions.keys()]);
  if (types.includes(type)) return true;
  // A wildcard may take the error by accident, and then only the log shows it.
  const hasWildcard = types.some((it) =>
    it.endsWith("*") && type.startsWith(it.slice(0, -1))
  );
  return !hasWildcard && hasOnError(parent);
}
