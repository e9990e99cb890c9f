/**
 * Finds a `reply` that a step has just put into a context, without reading the parts that the step has left alone.
 *
 * @module
 */
import { hasPlainPrototype } from "../../wire/values/plain.ts";

/** Enough for `context.queues[name][at].reply`. The limit also ends cycles. */
const DEPTH_MAX = 5;

/**
 * Whether `reply` is in one of the parts of `after` that differ from `before`. False proves nothing: the step may have changed
 * a list in place, or kept the function in a class or a child.
 */
export function wasAdded(
  reply: object,
  after: unknown,
  before: unknown,
  depth = 0,
): boolean {
  if (after === reply) return true;
  if (after === before || depth === DEPTH_MAX) return false;
  const parts = partsOf(after), old = partsOf(before);
  // New entries are usually at the end.
  return parts.findLastIndex((part, at) =>
    wasAdded(reply, part, old[at], depth + 1)
  ) >= 0;
}

function partsOf(value: unknown): readonly unknown[] {
  if (typeof value !== "object" || value === null) return [];
  if (Array.isArray(value)) return value;
  if (value instanceof Map || value instanceof Set) return [...value.values()];
  return hasPlainPrototype(value) ? Object.values(value) : [];
}
