/**
 * Keeps the failures of actors below a program's supervisors and pools from ending the process.
 *
 * @module
 */
import { Attached } from "./attached.ts";
import { onInspection } from "./inspection.ts";
import { isInInternalTree } from "./internal.ts";
import type { AnyRef } from "./logic.ts";
import { watchChild } from "./own_system.ts";
import { parentOf } from "./system.ts";

const watchesChildren = new Attached<true>();

/** Call it before a supervisor or a pool creates children. */
export function watchBelow(owner: AnyRef): void {
  // A node watches the program's actors itself.
  if (isInInternalTree(owner)) return;
  watchesChildren.set(owner, true);
  // Each system that is watched has this counter.
  if ("actionsRunning" in owner.system) return;
  Object.assign(owner.system, { actionsRunning: 0 });
  onInspection(owner, ({ type, actorRef }) => {
    const parent = type === "@xstate.actor" && parentOf(actorRef);
    if (!parent || !watchesChildren.has(parent)) return;
    watchesChildren.set(actorRef, true);
    watchChild(actorRef, { endsCycles: false });
  });
}
