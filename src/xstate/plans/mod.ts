/**
 * Planned steps. XState works out anew in each microstep which states it leaves and enters, although that depends only on the
 * active states and the selected transitions. A _plan_ remembers the result (docs/internals/decisions/0040-planned-steps.md).
 *
 * No program may be able to tell a planned step from XState's own, except by its speed. This file decides which steps are
 * planned, and leaves anything unusual to XState. It replaces the machine's `transition` (XState 5.33.5).
 *
 * @module
 */
import { StateMachine } from "xstate";
import type { AnyEvent } from "../private_types.ts";
import { hooks } from "../step_hooks.ts";
import { type Plans, plansFor } from "./plans.ts";
import { plannableStatesOf } from "./shape.ts";
import { Step } from "./step.ts";
import type { Machine, Snapshot, State } from "./types.ts";
import { isInstalledCompared } from "./versions.ts";

/** When steps are planned. Only tests change it. */
export interface Planning {
  /** False while the version of XState is unknown. */
  isAllowed: boolean;
  /** How many steps of each machine are left to XState. */
  unplannedSteps: number;
}

/** Preparing plans takes longer than many steps, so it wouldn't pay for a machine that `provide` makes for one short job. */
export const planning: Planning = { isAllowed: false, unplannedSteps: 128 };

/** Nothing needs to wait for this, since a step has the same result either way. */
export const isPlanningAllowed: Promise<boolean> = isInstalledCompared()
  .then((isCompared) => planning.isAllowed = isCompared);

hooks.planSteps = planSteps;

/** The wildcard, which is no valid event, the start, the stop and the failure of a child. */
const unusualTypes = /^(\*|xstate\.(init|stop))$|^xstate\.error\.actor/;

/** Lets the steps of all actors of a machine follow plans. Call it once. */
export function planSteps(given: object, when: Planning = planning): void {
  const machine = given as Machine, { transition: inXState } = machine;
  if (!hasOwnSteps(machine)) return;
  let stepsLeft = when.unplannedSteps;
  let states: readonly State[] | undefined, plans: Plans | undefined;
  const planned: Machine["transition"] = (snapshot, event, scope) => {
    if (stepsLeft > 0) stepsLeft--;
    else if (when.isAllowed && isUsual(machine, snapshot, event)) {
      states ??= plannableStatesOf(machine);
      plans ??= states && plansFor(machine.root);
      if (plans && !plans.hasGivenUp) {
        return new Step(plans, states!, scope, snapshot, event).take();
      }
      stepsLeft = Infinity;
    }
    return inXState(snapshot, event, scope);
  };
  machine.transition = planned;
}

/** False for a subclass, for another copy of XState, and if the program has replaced `transition`, as a spy does. */
function hasOwnSteps(machine: Machine): boolean {
  const { prototype } = StateMachine;
  return Object.getPrototypeOf(machine) === prototype &&
    String(prototype.transition).startsWith("transition(") &&
    machine.transition.name === "bound transition";
}

function isUsual(
  machine: Machine,
  snapshot: Snapshot,
  event: AnyEvent,
): boolean {
  return snapshot.machine === machine && snapshot.status === "active" &&
    // A program may move a snapshot to a new version of its machine, with the states of the old one.
    snapshot._nodes[0]?.machine === machine &&
    (machine.options?.maxIterations ?? Infinity) === Infinity &&
    typeof event.type === "string" && !unusualTypes.test(event.type);
}
