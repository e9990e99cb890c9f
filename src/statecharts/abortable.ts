/**
 * Lets the `signal` of a promise say why it was aborted. XState aborts it without a reason.
 *
 * @module
 */
import { fromPromise } from "xstate";
import type { Logic, Scope, Snapshot } from "../xstate/private_types.ts";

/** The `cause` of a signal's `reason`. */
export type AbortCause = keyof typeof messages;

const messages = {
  left: "The actor has left the state of this work",
  deleted: "The actor was deleted",
  timeout: "The work has exceeded its timeoutMs",
  handover: "The work will run again, in this process or another one",
} as const;

const plainStart = String(fromPromise(() => Promise.resolve()).start);
const plain = new WeakMap<Logic, boolean>();

/** Whether the logic comes from `fromPromise` as it is, so that `PromiseStart` can replace its `start`. */
export function isPlainPromise(logic: Logic): boolean {
  if (!plain.has(logic)) plain.set(logic, String(logic.start) === plainStart);
  return plain.get(logic)!;
}

/** One call of the function of a `fromPromise`. */
export class PromiseStart {
  readonly #controller = new AbortController();

  /** Does what XState's `start` does. */
  start({ config }: Logic, { input }: Snapshot, { self, emit }: Scope): void {
    const { system } = self, { signal } = this.#controller;
    const settle = (type: string) => (data: unknown): void => {
      if (self.getSnapshot().status !== "active") return;
      system._relay(self, self, { type, data } as { type: string });
    };
    const create = config as (given: object) => unknown;
    Promise.resolve(create({ input, system, self, signal, emit })).then(
      settle("xstate.promise.resolve"),
      settle("xstate.promise.reject"),
    );
  }

  abort(cause: AbortCause): void {
    this.#controller.abort(abortReason(cause));
  }
}

export function abortReason(cause: AbortCause): DOMException {
  const reason = new DOMException(messages[cause], "AbortError");
  return Object.assign(reason, { cause });
}
