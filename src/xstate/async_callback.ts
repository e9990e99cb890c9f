/**
 * XState ignores the promises of a callback, its listeners and its cleanup, so a rejection would end the process.
 *
 * @module
 */
import { type CallbackLogicFunction, fromCallback } from "xstate";
import { type AnyRef, derived, type Logic } from "./logic.ts";
import { stopwatchOf, timed } from "./witness.ts";

const stop = { type: "xstate.stop" };

interface Watcher {
  rejected(error: unknown, self: AnyRef): void;
  /** Gets the cleanup, which runs only once. XState doesn't call it after a crash. */
  opened?(self: AnyRef, cleanUp: () => void): void;
}

type Parts = Pick<Logic, "start" | "transition"> & {
  readonly config?: unknown;
};

const plain: Parts = fromCallback(() => {});

/** Each child is compared with these, and converting a function to text takes time. */
const plainStart = String(plain.start),
  plainTransition = String(plain.transition);

/** Returns logic from `fromCallback` with its rejections passed to `watcher`, and other logic as it is. */
export function watchedCallback<Given extends Parts>(
  logic: Given,
  { rejected, opened }: Watcher,
): Given {
  const isPlain = typeof logic.config === "function" &&
    String(logic.start) === plainStart &&
    String(logic.transition) === plainTransition;
  if (!isPlain) return logic;
  const { start, transition } = fromCallback((given) => {
    const watch = (result: unknown): void => {
      if (!(result instanceof Promise)) return;
      result.catch((error) => rejected(error, given.self));
    };
    let returned: unknown = (logic.config as CallbackLogicFunction)({
      ...given,
      receive: (listener) => given.receive((event) => watch(listener(event))),
    });
    watch(returned);
    const cleanUp = (): void => {
      const close = returned;
      returned = undefined;
      if (typeof close !== "function") return;
      // It may run within the step of the actor that stops this one, which must not get its time.
      const { self } = given;
      watch(timed(stopwatchOf(self), self, stop, "action", () => close()));
    };
    opened?.(given.self, cleanUp);
    return cleanUp;
  });
  return derived(logic, { start, transition });
}
