/**
 * Keeps the failures of actors below a program's supervisors and pools from ending the process.
 *
 * @module
 */
import { Attached } from "../xstate/attached.ts";
import { isInInternalTree } from "../xstate/internal.ts";
import type { AnyRef } from "../xstate/logic.ts";
import { parentOf } from "../xstate/system.ts";
import { hookChild } from "../xstate/actor_hooks.ts";
import { onCreation, runnerOf } from "../xstate/system_hooks.ts";
import type { Ref } from "../xstate/private_types.ts";

const watchesChildren = new Attached<true>();

/** By system. */
const isWatched = new Attached<true>("supervised");

/** Call it before a supervisor or a pool creates children. */
export function watchBelow(owner: AnyRef): void {
  // A node watches the program's actors itself.
  if (isInInternalTree(owner) || runnerOf(owner)) return;
  watchesChildren.set(owner, true);
  if (isWatched.has(owner.system)) return;
  isWatched.set(owner.system, true);
  onCreation(owner, (child) => {
    const parent = parentOf(child);
    if (!parent || !watchesChildren.has(parent)) return;
    watchesChildren.set(child, true);
    hookChild(child as Ref, undefined, false);
  });
}
