/**
 * The pause between attempts, for everything in this folder that repeats.
 *
 * @module
 */

/** Returns `firstMs` after one failure, and twice as much after each further one, up to `msMax`. */
export function backoffMs(
  failures: number,
  firstMs: number,
  msMax: number = Infinity,
): number {
  return Math.min(firstMs * 2 ** (failures - 1), msMax);
}
