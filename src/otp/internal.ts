/**
 * Tells the trees of nodes and overlay clients from those of programs.
 *
 * @module
 */
import { Attached } from "./attached.ts";
import type { AnyRef } from "./logic.ts";
import { logicOf, rootOf } from "./system.ts";

const marks = new Attached<true>();

/** Marks the logic of a root as Rookery's own, and returns it. */
export function internal<Root extends object>(root: Root): Root {
  marks.set(root, true);
  return root;
}

export function isInInternalTree(ref: AnyRef): boolean {
  return marks.has(logicOf(rootOf(ref)));
}
