/**
 * Keeps XState's pure `transition` away from the contexts of live actors. It creates an actor as `self`, and one for each new
 * child. Their entry actions would run on a context that is written as an object, which all actors of a machine share.
 *
 * @module
 */
import {
  type AnyMachineSnapshot,
  type AnyStateMachine,
  createMachine,
  type InspectionEvent,
} from "xstate";
import { transitionsOf } from "./accessors.ts";
import { replaceLogic } from "./logic.ts";
import type { Microstep } from "./step_code.ts";

/** The machine of `before`, for a step from there. `self` has that snapshot, and each new child a copy of its context. */
export function dryLogic(
  before: AnyMachineSnapshot,
  copyOf: <Value>(value: Value) => Value,
  onMicrostep: (microstep: Microstep) => void,
): AnyStateMachine {
  const { machine } = before;
  const inspect = (seen: InspectionEvent): void => {
    if (seen.type === "@xstate.microstep") {
      const { event: { type }, snapshot } = seen;
      onMicrostep({ type, snapshot, selected: transitionsOf(seen) });
    }
    if (seen.type !== "@xstate.actor") return;
    const { root, config, implementations }: AnyStateMachine =
      Object(seen.actorRef).logic;
    if (!root || typeof config.context !== "object") return;
    const own = { ...config, context: copyOf(config.context) };
    replaceLogic(seen.actorRef, createMachine(own, implementations as never));
  };
  const step = (
    ...[snapshot, event, scope]: Parameters<typeof machine.transition>
  ): unknown => {
    scope.system.inspect(inspect);
    return machine.transition(snapshot, event, scope);
  };
  return Object.create(machine, {
    getInitialSnapshot: { value: () => before },
    transition: { value: step },
  });
}
