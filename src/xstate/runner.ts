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
import type { AnyRef } from "./logic.ts";

export interface Event {
  readonly type: string;
}

export interface Runner<Ref = AnyRef> {
  /** Default: that of the actor's tree. */
  readonly asyncContext?: HostContext | undefined;
  /** Replaces XState's timers. */
  readonly timers?: Timers<Ref>;
  /** Without it, actions, emitted events and listeners work as in XState. */
  readonly effects?: Effects<Ref>;
  /** Gets the machine, and then each descendant, before its first snapshot. */
  created?(ref: Ref): void;
  /** Gets each microstep. If it throws, the step fails. */
  microstep?(inspected: Event): void;
  /** Gets an actor that has ended, or that will never start. */
  ended?(ref: Ref): void;
  /** Gets the errors of actions and cleanups whose actor has ended. Default: the history of the actor's tree. */
  failedLate?(error: unknown): void;
  /** Returns true to take an event before it counts as sent. */
  intercepts?(source: Ref | undefined, target: Ref, event: Event): boolean;
  /** Passes on an event that was sent. It calls `next` unless it takes the event elsewhere itself. */
  relay?(
    source: Ref | undefined,
    target: Ref,
    event: Event,
    next: Delivery<Ref>,
  ): void;
  /** May replace the recipient of an event. */
  targetOf?(target: object): object;
}

export interface Delivery<Ref> {
  deliver(source: Ref | undefined, target: Ref, event: Event): void;
}

export interface Timers<Ref> {
  schedule(
    source: Ref,
    target: Ref,
    event: Event,
    delayMs: number,
    id?: string,
  ): void;
  cancel(source: Ref, id: string): void;
  /** XState calls this however an actor ends, while it still has its listeners. */
  cancelAll(source: Ref): void;
}

export interface Action {
  readonly type: string;
  readonly info: unknown;
  readonly params: unknown;
  readonly exec?: (info: unknown, params: unknown) => unknown;
}

export interface Listener extends Observer<unknown> {
  emitted?(event: Event): void;
}

export interface Effects<Ref> {
  /** Whether they wait for the store. Work then runs between steps, and an actor that has crashed is discarded. */
  readonly areStored: boolean;
  /** `execute` and `emit` are XState's own. */
  execute(ref: Ref, action: Action, execute: (action: Action) => void): void;
  emit(ref: Ref, event: Event, emit: (event: Event) => void): void;
  /** Takes a listener that must outlast an undone step. If it returns nothing, XState takes the listener. */
  listen(ref: Ref, listener: Listener): Subscription | undefined;
  /** The actor that XState should give such a listener to. An undone step may have replaced `ref`. */
  current(ref: Ref): Ref;
}
