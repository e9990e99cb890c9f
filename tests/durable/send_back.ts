import type { AnyEvent, Ref } from "../../src/xstate/private_types.ts";

/** Lets a promise send an event to its parent as a callback's `sendBack` does, with itself as the sender. */
export function sendBack(self: object, event: AnyEvent): void {
  const ref = self as Ref;
  ref.system._relay(ref, ref._parent!, event);
}
