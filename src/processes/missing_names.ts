/**
 * Warns of the actions, guards, delays and actors that a spawned machine names, but doesn't implement. XState skips such an
 * action silently, and throws only once it needs such a guard.
 *
 * @module
 */
import type { AnyStateMachine } from "xstate";
import type { Logic } from "../otp/mod.ts";
import { missingNamesOf } from "../statecharts/machine_problems.ts";

export class MissingNames {
  readonly #warn: (message: string) => void;
  readonly #checked = new WeakSet<Logic>();
  /** Without their machines, because a program may create a new machine, with a new id, for each actor. */
  readonly #warned = new Set<string>();

  constructor(warn: (message: string) => void) {
    this.#warn = warn;
  }

  /** Warns once of each name. It never throws, since a machine may leave out an action on purpose. */
  check(actor: string, logic: Logic): void {
    if (!isMachine(logic) || this.#checked.has(logic)) return;
    this.#checked.add(logic);
    for (const { missing, text } of missingNamesOf(logic)) {
      if (this.#warned.has(missing)) continue;
      this.#warned.add(missing);
      this.#warn(`The machine of ${actor} has a mistake in ${text}`);
    }
  }
}

/** Custom logic may copy a few properties of a machine, such as `root`. */
function isMachine(logic: Logic): logic is Logic & AnyStateMachine {
  return "implementations" in logic && "getStateNodeById" in logic;
}
