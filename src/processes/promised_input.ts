/**
 * Notices an `input` of `host` that returns a promise. The machine would get the promise itself, and start without its data.
 *
 * @module
 */
import { abandon } from "../xstate/rejections.ts";

export const PROMISED_INPUT: string =
  "the option input has returned a promise, which Rookery doesn't await, so the machine gets the promise itself. Return the key, and load the data in a state that invokes fromPromise";

/** Returns the same function, except that it calls `warn` for the first promise. */
export function watchedInput(
  input: (key: string) => unknown,
  warn: (key: string) => void,
): (key: string) => unknown {
  let hasWarned = false;
  return (key) => {
    const value = input(key);
    if (!isPromisedInput(value) || hasWarned) return value;
    hasWarned = true;
    warn(key);
    return value;
  };
}

/** The caller must warn if so, since the warning stands in for a rejection that the machine doesn't handle. */
export function isPromisedInput(value: unknown): boolean {
  abandon(value);
  return typeof (value as PromiseLike<unknown> | null)?.then === "function";
}
