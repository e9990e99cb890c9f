/**
 * Lets the inspector ask the handlers of `serve` on its node how many pages subscribe to an actor.
 *
 * @module
 */
import type { AnyRef } from "../../otp/mod.ts";

/** Takes the name of an actor, such as `room/42`. */
type CountPages = (name: string) => number;

/** By the root of a node. */
const handlers = new WeakMap<AnyRef, Set<CountPages>>();

/** Returns a function that ends this. */
export function offerPages(root: AnyRef, count: CountPages): () => void {
  const counts = handlers.get(root) ?? new Set<CountPages>();
  handlers.set(root, counts.add(count));
  return () => void counts.delete(count);
}

export function countPages(root: AnyRef, name: string): number {
  const counts = [...handlers.get(root) ?? []];
  return counts.reduce((sum, count) => sum + count(name), 0);
}
