/**
 * Reports what happens in a system, like XState's `system.inspect`, but much faster. That copies each event for each
 * actor, which takes a tenth of the time of a small step. This passes the original event, which listeners must not
 * change.
 *
 * While there are listeners, it replaces `_sendInspectionEvent`, which every actor of a system calls (XState 5.33.4;
 * `tests/otp/xstate_contract*_test.ts` checks this).
 *
 * @module
 */
import type { AnyRef, AnyState } from "./logic.ts";
import { sharedSystemOf } from "./system.ts";

/** Advanced. The fields of XState's inspection event that Rookery uses. */
export interface Inspected {
  /** `@xstate.event`, `@xstate.snapshot`, `@xstate.microstep`, `@xstate.action` or `@xstate.actor`. */
  readonly type: string;
  /** The actor that receives the event or takes the step. */
  readonly actorRef: AnyRef;
  /** The sender of an event, if known. */
  readonly sourceRef?: AnyRef;
  readonly event?: { readonly type: string };
  /** The actor's snapshot after it has handled the event. */
  readonly snapshot?: AnyState;
  /** For `@xstate.action`: the action that the actor is running. */
  readonly action?: { readonly type: string; readonly params?: unknown };
  /** For `@xstate.microstep`: XState's definitions of the transitions that the actor took. */
  // deno-lint-ignore no-explicit-any
  readonly _transitions?: readonly any[];
}

/**
 * Advanced. A listener for {@linkcode onInspection}. It is called synchronously, so an error that it throws reaches the
 * code that sent the event.
 */
export type InspectionListener = (event: Inspected) => void;

interface Inspecting {
  _sendInspectionEvent: InspectionListener;
}

interface Hook {
  /** Replaced when it changes, since that can happen during a call. */
  listeners: readonly InspectionListener[];
  remove(): void;
}

const hooks = new WeakMap<Inspecting, Hook>();

/**
 * Advanced. Calls `listener` for each XState inspection event in the actor system to which `ref` belongs. Returns a
 * function that removes the listener.
 */
export function onInspection(
  ref: AnyRef,
  listener: InspectionListener,
): () => void {
  const system = sharedSystemOf(ref) as unknown as Inspecting;
  const hook = hooks.get(system) ?? hookInto(system);
  hook.listeners = [...hook.listeners, listener];
  return () => {
    hook.listeners = hook.listeners.filter((other) => other !== listener);
    if (hook.listeners.length === 0) hook.remove();
  };
}

function hookInto(system: Inspecting): Hook {
  const { _sendInspectionEvent: original } = system;
  const hooked: InspectionListener = (event) => {
    for (const listener of hook.listeners) listener(event);
    original(event);
  };
  system._sendInspectionEvent = hooked;
  const hook: Hook = {
    listeners: [],
    remove() {
      // Other code may have replaced the function since, and still calls this one.
      if (system._sendInspectionEvent !== hooked) return;
      system._sendInspectionEvent = original;
      hooks.delete(system);
    },
  };
  hooks.set(system, hook);
  return hook;
}
