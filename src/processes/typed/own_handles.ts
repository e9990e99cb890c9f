/**
 * Handles of running actors, for the actors themselves.
 *
 * @module
 */
import type { EventObject } from "xstate";
import type { ActorHandle } from "../../api/actors.ts";
import { Attached } from "../../xstate/attached.ts";

/** By the `self` of each actor that a node has started. */
export const ownHandles: Attached<ActorHandle<EventObject>> = new Attached(
  "handle",
);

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
  const handle = ownHandles.get(self);
  if (handle) return handle as unknown as ActorHandle<Event, State>;
  throw new TypeError("No node started this actor: it is a child of another");
}
