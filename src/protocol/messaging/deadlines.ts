/**
 * Finds out when the next sweep is needed.
 *
 * @module
 */

/** Infinity if there is none. */
export function firstDeadline(
  all: Iterable<{ readonly deadlineMs: number }>,
): number {
  let firstMs = Infinity;
  for (const { deadlineMs } of all) firstMs = Math.min(firstMs, deadlineMs);
  return firstMs;
}
