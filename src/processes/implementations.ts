/**
 * Refuses a machine that names an action, a guard, a delay or an actor, but doesn't implement it. XState skips such an
 * action silently, and throws only once it needs such a guard.
 *
 * @module
 */
import type { AnyStateMachine } from "xstate";
import type { Logic } from "../otp/mod.ts";
import { missingNamesOf } from "../statecharts/machine_problems.ts";

/** A program may spawn one machine thousands of times. */
const complete = new WeakSet<Logic>();

/** @throws {TypeError} Lists all that the machine, or a machine among its actors, doesn't implement. */
export function requireImplementations(actor: string, logic: Logic): void {
  if (!isMachine(logic) || complete.has(logic)) return;
  const machines = new Set<AnyStateMachine>([logic]);
  for (const { implementations } of machines) {
    for (const child of Object.values(implementations.actors)) {
      if (isMachine(child)) machines.add(child);
    }
  }
  const missing = [...machines].flatMap(missingNamesOf);
  if (missing.length > 0) {
    throw new TypeError(`Cannot spawn ${actor}: ${missing.join("; ")}`);
  }
  complete.add(logic);
}

/** Custom logic may copy a few properties of a machine, such as `root`. */
function isMachine(logic: unknown): logic is AnyStateMachine {
  return "implementations" in Object(logic) &&
    "getStateNodeById" in Object(logic);
}
