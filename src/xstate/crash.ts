/**
 * Crashes a running actor from outside, as if it had thrown an error itself, to test supervision.
 *
 * An actor calls its logic in each step and crashes if that throws. So this sends it an event, whose step
 * throws. The result is the same as for an error of its own (XState 5.33.5;
 * `tests/otp/xstate_contract*_test.ts` checks this).
 *
 * @module
 */
import { type AnyRef, stepWith } from "./logic.ts";
import { isRunning } from "./system.ts";
import type { Ref } from "./private_types.ts";

/** Advanced. The type of the event with which {@linkcode crash} crashes an actor. It appears in inspection events. */
export const crashEventType = "actor.crash";

/**
 * Crashes the actor `ref` with `error`. If the actor is handling an event, it finishes that event first. Returns false
 * if the actor isn't running.
 *
 * If `ref` is a root actor without an `error` observer, XState reports an unhandled error, which ends the process.
 *
 * @example
 * ```ts
 * import assert from "node:assert/strict";
 * import { createMachine } from "xstate";
 * import { childOf, crash, startTree, supervisor } from "rookery/otp";
 *
 * const tree = startTree(supervisor({
 *   id: "app",
 *   strategy: "one_for_one",
 *   children: [{ id: "worker", logic: createMachine({}) }],
 * }));
 * const before = childOf(tree.root, "worker")!;
 * crash(before, new Error("chaos"));
 * assert.notEqual(childOf(tree.root, "worker"), before);
 * tree.stop();
 * ```
 */
export function crash(ref: AnyRef, error: unknown): boolean {
  if (!isRunning(ref)) return false;
  stepWith(ref as Ref, { type: crashEventType }, () => {
    throw error;
  });
  return true;
}
