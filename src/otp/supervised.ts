/**
 * Keeps the failures of actors below a program's supervisors and pools from ending the process.
 *
 * @module
 */
import { Attached } from "../xstate/attached.ts";
import type { InspectionListener } from "../xstate/inspection.ts";
import { isInInternalTree } from "../xstate/internal.ts";
import type { AnyRef } from "../xstate/logic.ts";
import { watchChild } from "../xstate/own_system.ts";
import { parentOf } from "../xstate/system.ts";

interface System {
  /** Each system that is watched has it. */
  actionsRunning?: number;
  _sendInspectionEvent: InspectionListener;
}

const watchesChildren = new Attached<true>();

/** Call it before a supervisor or a pool creates children. */
export function watchBelow(owner: AnyRef): void {
  // A node watches the program's actors itself.
  if (isInInternalTree(owner)) return;
  watchesChildren.set(owner, true);
  const system = owner.system as unknown as System;
  if (system.actionsRunning !== undefined) return;
  system.actionsRunning = 0;
  const { _sendInspectionEvent: inspect } = system;
  system._sendInspectionEvent = (event): void => {
    const parent = event.type === "@xstate.actor" && parentOf(event.actorRef);
    if (parent && watchesChildren.has(parent)) {
      watchesChildren.set(event.actorRef, true);
      watchChild(event.actorRef, { endsCycles: false });
    }
    inspect(event);
  };
}
