/**
 * What `onInspection` in `system_hooks.ts` reports.
 *
 * @module
 */
import type { AnyRef, AnyState } from "./logic.ts";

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
 * Advanced. A listener for `onInspection`. It is called synchronously, so an error that it throws reaches the
 * code that sent the event.
 */
export type InspectionListener = (event: Inspected) => void;
