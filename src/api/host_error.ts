/**
 * Tells errors of the host from those of a machine.
 *
 * @module
 */
import { textOf } from "../protocol/general/reason.ts";
import { isObject } from "../wire/patch.ts";

/**
 * Marks an error of the store or the host before it answers a request, so that `serve` doesn't take it for the machine's. The
 * mark is a field, because fields travel with an error between nodes and into receipts.
 */
export function hostError(error: unknown): Error {
  const marked = errorFrom(error);
  Reflect.set(marked, "isHostError", true);
  return marked;
}

export function errorFrom(thrown: unknown): Error {
  if (thrown instanceof Error) return thrown;
  // Its `code` isn't copied, since that could pass for one of Rookery's.
  return new Error(textOf(thrown), isObject(thrown) ? { cause: thrown } : {});
}
