/**
 * Tells errors of the host from those of a machine.
 *
 * @module
 */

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
  return thrown instanceof Error ? thrown : new Error(String(thrown));
}
