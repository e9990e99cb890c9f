/**
 * Notices when a machine listens to an overlay again. Its node acknowledges events for all listeners together, so no
 * publisher learns what one machine has missed meanwhile.
 *
 * @module
 */
import type { AnyActor } from "xstate";
import { type Home, homeOf } from "../../api/home.ts";
import { type AnyRef, parentOf } from "../../otp/mod.ts";
import {
  subscriptionOf,
  subscriptionsFor,
} from "../../protocol/overlay/patterns.ts";

/** By machine, the listeners that it has stopped since the last microtask. */
const justStopped = new WeakMap<AnyRef, readonly Relistening[]>();

/** Belongs to one call of `fromOverlay`. */
export class Relistening {
  readonly #overlay: string;
  readonly #types: readonly string[];
  /** The `options` of invocations that have run. Unlike `self`, they last from one run of stored work to the next. */
  readonly #invocations = new WeakSet<object>();
  readonly #warned = new WeakSet<Home>();

  constructor(overlay: string, types: readonly string[]) {
    this.#overlay = overlay;
    this.#types = types;
  }

  /** Returns whether the machine has just invoked the listener, or Rookery continues an earlier invocation. */
  started(self: AnyRef): "invoked" | "resumed" {
    const { options } = self as AnyActor;
    if (options.snapshot || this.#invocations.has(options)) return "resumed";
    this.#invocations.add(options);
    this.#warnOfOverlap(self);
    return "invoked";
  }

  stopped(self: AnyRef): void {
    const machine = parentOf(self) ?? self;
    justStopped.set(machine, [...justStopped.get(machine) ?? [], this]);
    Promise.resolve().then(() => justStopped.delete(machine));
  }

  /** `rookery.missed` won't do here: a machine that changes its state on that event would loop. */
  #warnOfOverlap(self: AnyRef): void {
    const home = homeOf(self, `overlay ${this.#overlay}`);
    const type = justStopped.get(parentOf(self) ?? self)
      ?.filter((other) => other.#overlay === this.#overlay)
      .flatMap((other) => other.#types)
      .find((type) =>
        this.#types.some((own) => covers(own, type) || covers(type, own))
      );
    if (type === undefined || this.#warned.has(home)) return;
    this.#warned.add(home);
    home.failed(
      new Error(
        `A transition has restarted fromOverlay for "${type}" in overlay ${this.#overlay} (${self.id}), which drops unread events. Invoke it in a parent state`,
      ),
    );
  }
}

function covers(wide: string, narrow: string): boolean {
  return subscriptionsFor(subscriptionOf(narrow)).includes(
    subscriptionOf(wide),
  );
}
