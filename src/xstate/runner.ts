/**
 * What differs between the three ways in which a node runs a machine and its descendants. `run_with.ts` does the rest.
 *
 * - A spawned actor (`processes/logic.ts`) runs as in XState, within the node's tree.
 * - A key in memory (`statecharts/live_actor.ts`) has timers of its own, which move with it.
 * - A saved or durable actor (`statecharts/held_actor.ts`) also holds its effects back, so that a step can be undone.
 *
 * @module
 */
import type { Observer, Subscription } from "xstate";
import type { HostContext } from "./host_context.ts";
import type { Action, AnyEvent, Ref, Scheduler } from "./private_types.ts";

export interface Runner {
  /** Default: that of the actor's tree. */
  readonly asyncContext?: HostContext | undefined;
  /** Replaces XState's timers. */
  readonly timers?: Scheduler;
  /** Without it, actions, emitted events and listeners work as in XState. */
  readonly effects?: Effects;
  /** Gets the machine, and then each descendant, before its first snapshot. */
  created?(ref: Ref): void;
  /** Gets the machine or a descendant right before it takes a step. */
  beforeStep?(ref: Ref, event: AnyEvent): void;
  /** Gets one of the actor's own delayed or postponed events that no state of this machine handles, within its step. */
  unhandled?(ref: Ref, event: AnyEvent): void;
  /** Gets an actor that has ended, or that will never start. */
  ended?(ref: Ref): void;
  /** Gets the errors of actions and cleanups whose actor has ended. Default: the history of the actor's tree. */
  failedLate?(error: unknown): void;
  /** Returns true to take an event before it counts as sent. */
  intercepts?(source: Ref | undefined, target: Ref, event: AnyEvent): boolean;
  /** Passes on an event that was sent. It calls `next` unless it takes the event elsewhere itself. */
  relay?(
    source: Ref | undefined,
    target: Ref,
    event: AnyEvent,
    next: Delivery,
  ): void;
  /** May replace the recipient of an event. */
  targetOf?(target: object): object;
}

export interface Delivery {
  deliver(source: Ref | undefined, target: Ref, event: AnyEvent): void;
}

export interface Listener extends Observer<unknown> {
  emitted?(event: AnyEvent): void;
}

export interface Effects {
  /** Whether they wait for the store. Work then runs between steps, and an actor that has crashed is discarded. */
  readonly areStored: boolean;
  /** `execute` and `emit` are XState's own. */
  execute(ref: Ref, action: Action, execute: (action: Action) => void): void;
  emit(ref: Ref, event: AnyEvent, emit: (event: AnyEvent) => void): void;
  /** Takes a listener that must outlast an undone step. If it returns nothing, XState takes the listener. */
  listen(ref: Ref, listener: Listener): Subscription | undefined;
  /** The actor that XState should give such a listener to. An undone step may have replaced `ref`. */
  current(ref: Ref): Ref;
}
