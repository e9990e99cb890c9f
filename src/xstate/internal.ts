/**
 * Tells the trees of nodes and overlay clients from those of programs.
 *
 * @module
 */
import { Attached } from "./attached.ts";

interface Actor {
  readonly logic: object;
  readonly _parent?: Actor;
}

const marks = new Attached<true>();

/** Marks the logic of a root or a relay as Rookery's own, and returns it. */
export function internal<Root extends object>(root: Root): Root {
  marks.set(root, true);
  return root;
}

/** Whether the actor's own logic is marked, as that of one that only passes messages on. */
export function isInternal(ref: object): boolean {
  return marks.has((ref as Actor).logic);
}

export function isInInternalTree(ref: object): boolean {
  const { _parent: parent } = ref as Actor;
  return parent ? isInInternalTree(parent) : isInternal(ref);
}
