/**
 * Refuses a machine that names an action, a guard, a delay or an actor, but doesn't implement it. XState skips such an
 * action silently, and throws only once it needs such a guard.
 *
 * @module
 */
import type { Logic } from "../otp/mod.ts";
import { missingNamesOf } from "../statecharts/machine_problems.ts";
import { isWholeMachine } from "../xstate/machine_nodes.ts";

/** A program may spawn one machine thousands of times. */
const complete = new WeakSet<Logic>();

/** @throws {TypeError} Lists all that the machine, or one of its child machines, doesn't implement. */
export function requireImplementations(actor: string, logic: Logic): void {
  if (!isWholeMachine(logic) || complete.has(logic)) return;
  const missing = missingNamesOf(logic);
  if (missing.length > 0) {
    throw new TypeError(`Cannot spawn ${actor}: ${missing.join("; ")}`);
  }
  complete.add(logic);
}
