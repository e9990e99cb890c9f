/**
 * Reports an actor's own delayed or postponed event that no state of its machine handles, as after a deployment has renamed
 * it. XState would ignore it, and it has no sender who could notice that.
 *
 * @module
 */
import type { AnyStateMachine } from "xstate";
import { stateOf } from "./actor_state.ts";
import { Attached } from "./attached.ts";
import { covers, isMachine, nodesOf } from "./machine_nodes.ts";
import { isPostpone } from "./postpone/transition.ts";
import type { AnyEvent, Ref } from "./private_types.ts";
import { onStepEnd } from "./step_ends.ts";
import { hooks } from "./step_hooks.ts";
import { attachedToNode } from "./system.ts";
import { runnerOf } from "./system_hooks.ts";

/** The part of `Home` in `api/home.ts` that this file needs. */
const homes = new Attached<
  { unhandled?(to: string, event: AnyEvent): void }
>("home");

hooks.expectOwnEvent = expectOwnEvent;
hooks.reportUnhandled = (ref, event) => {
  runnerOf(ref)?.unhandled?.(ref, event);
  const home = attachedToNode(homes, ref);
  onStepEnd((stays) => stays && home?.unhandled?.(nameOf(ref), event));
};

/** By root state: the types and wildcards that have another transition than `postpone`. */
const handledKeys = new WeakMap<object, readonly string[]>();

/** Whether it is one of the program's types of events, and no state of the machine takes it or drops it on purpose. */
export function isUnhandled(machine: AnyStateMachine, type: string): boolean {
  if (type.startsWith("xstate.") || type.startsWith("rookery.")) return false;
  let keys = handledKeys.get(machine.root);
  if (!keys) {
    keys = nodesOf(machine).flatMap(({ transitions }) => [...transitions])
      .filter(([, all]) => !all.length || !all.every(isPostpone as never))
      .map(([key]) => key);
    handledKeys.set(machine.root, keys);
  }
  return !keys.some((key) => covers(key, type));
}

/** Call it for an event from the same actor that has waited, or will wait. It is reported if its step changes nothing. */
export function expectOwnEvent(target: Ref, event: AnyEvent): void {
  const { logic } = target;
  if (!isMachine(logic) || !isUnhandled(logic, event.type)) return;
  (stateOf(target).unhandled ??= new WeakSet()).add(event);
}

/** Such as `order/42/payment`. The parent of a spawned actor has another system. */
function nameOf({ id, system, _parent: parent }: Ref): string {
  return parent?.system === system ? `${nameOf(parent)}/${id}` : id;
}
