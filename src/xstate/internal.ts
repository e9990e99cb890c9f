/**
 * Tells the trees of nodes and overlay clients from those of programs.
 *
 * @module
 */
import { Attached } from "./attached.ts";
import type { AnyRef } from "./logic.ts";
import { logicOf, rootOf } from "./system.ts";

const marks = new Attached<true>();

/** Marks the logic of a root or a relay as Rookery's own, and returns it. */
export function internal<Root extends object>(root: Root): Root {
  marks.set(root, true);
  return root;
}

/** Whether the actor's own logic is marked, as that of one that only passes messages on. */
export function isInternal(ref: AnyRef): boolean {
  return marks.has(logicOf(ref));
}

export function isInInternalTree(ref: AnyRef): boolean {
  return marks.has(logicOf(rootOf(ref)));
}
