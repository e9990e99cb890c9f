/**
 * Tells the trees of nodes and overlay clients from those of programs.
 *
 * @module
 */
import { Attached } from "./attached.ts";
import type { Ref } from "./private_types.ts";

const marks = new Attached<true>();

/** Marks the logic of a root or a relay as Rookery's own, and returns it. */
export function internal<Root extends object>(root: Root): Root {
  marks.set(root, true);
  return root;
}

/** Whether the actor's own logic is marked, as that of one that only passes messages on. */
export function isInternal(ref: object): boolean {
  return marks.has((ref as Ref).logic);
}

export function isInInternalTree(ref: object): boolean {
  const { _parent: parent } = ref as Ref;
  return parent ? isInInternalTree(parent) : isInternal(ref);
}
