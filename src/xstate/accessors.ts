/**
 * What other folders need of XState's private members, apart from those of running actors (`system.ts`).
 *
 * @module
 */
import type {
  AnyMachineSnapshot,
  AnyStateNode,
  AnyTransitionDefinition,
  EventObject,
} from "xstate";

/** Something other than an XState actor that `sendTo` can deliver to. */
export abstract class SendTarget {
  abstract send(event: EventObject): void;

  _send(event: EventObject): void {
    this.send(event);
  }
}

/** Returns a target for `sendTo` that passes its events to a function. */
export function sendTargetOf(send: (event: EventObject) => void): object {
  return { _send: send };
}

/** Delivers an event as `sendTo` does. */
export function deliver(target: object, event: EventObject): void {
  (target as SendTarget)._send(event);
}

export function clockOf<Clock>(system: { readonly _clock: Clock }): Clock {
  return system._clock;
}

/** Undefined if the snapshot isn't that of a machine. */
export function activeStatesOf(snapshot: object): AnyStateNode[] | undefined {
  return (snapshot as { _nodes?: AnyStateNode[] })._nodes;
}

/** The transitions that an event would select. Runs guards. */
export function transitionsFor(
  snapshot: AnyMachineSnapshot,
  event: EventObject,
): readonly AnyTransitionDefinition[] {
  return snapshot.machine.getTransitionData(snapshot, event);
}

/** The transitions of an inspected microstep. */
export function transitionsOf(
  microstep: { readonly _transitions?: readonly AnyTransitionDefinition[] },
): readonly AnyTransitionDefinition[] {
  return microstep._transitions ?? [];
}

export function isFromHandlers(logic: unknown): boolean {
  return Object(logic).config?.answersAll === true;
}
