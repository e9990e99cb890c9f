/**
 * Finds out whether a machine will take the error of its work.
 *
 * @module
 */
import type { AnyMachineSnapshot } from "xstate";
import type { Ref } from "./xstate_internals.ts";

/** Undefined if no active state has a transition for the error of the work with this `self`. */
export function errorHandlerOf(self: Ref): "guarded" | "unguarded" | undefined {
  const type = `xstate.error.actor.${self.id}`;
  const parent = self._parent?.getSnapshot() as AnyMachineSnapshot | undefined;
  const handlers = (parent?._nodes ?? [])
    .flatMap(({ transitions }) => [...transitions])
    .filter(([key]) =>
      key === type || key.endsWith("*") && type.startsWith(key.slice(0, -1))
    )
    .flatMap(([, all]) => all);
  if (handlers.length === 0) return undefined;
  return handlers.every(({ guard }) => guard) ? "guarded" : "unguarded";
}
