/**
 * Handles of running actors, for the actors themselves.
 *
 * @module
 */
import type { EventObject } from "xstate";
import type { ActorHandle } from "../../api/actors.ts";
import { Attached } from "../../xstate/attached.ts";

const handles = new Attached<ActorHandle<EventObject>>("handle");

/** Stores the handle of a started actor. */
export function remember(self: object, handle: ActorHandle<EventObject>): void {
  handles.set(self, handle);
}

/** The stored handle, if `self` has one. */
export function remembered(self: object): ActorHandle<EventObject> | undefined {
  return handles.get(self);
}

/**
 * Returns the Rookery handle of the actor whose XState `self` you pass. An actor can use the handle to read its own
 * name, or send the handle to other actors.
 *
 * @example
 * ```ts ignore
 * import { actorOf } from "rookery";
 * import { createMachine } from "xstate";
 *
 * export const worker = createMachine({
 *   on: { greet: { actions: ({ self }) => console.log(`I am ${actorOf(self).name}`) } },
 * });
 * ```
 *
 * @throws {TypeError} If the actor wasn't started directly by a node, for example because it is the child of a machine.
 */
export function actorOf<Event extends EventObject, State = unknown>(
  self: object,
): ActorHandle<Event, State> {
  const handle = handles.get(self);
  if (handle) return handle as unknown as ActorHandle<Event, State>;
  throw new TypeError("No node started this actor: it is a child of another");
}
