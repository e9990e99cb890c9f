/**
 * Replaces the functions of XState's systems, once for each system, and asks its runner and its tree in a fixed order
 * (XState 5.33.5; `tests/otp/xstate_contract*_test.ts` checks this).
 *
 * A node's tree has a system. A key has a system of its own, with a runner. A spawned actor has a runner and a _view_ of the
 * tree's system: an object with its own system ids, which passes everything else on. Its descendants inherit that view.
 *
 * @module
 */
import { findState } from "./actor_state.ts";
import { Attached } from "./attached.ts";
import type { AnyRef, AnyState } from "./logic.ts";
import {
  hasCrashed,
  noteCleared,
  noteLastEvent,
  noteTrigger,
} from "./mailbox.ts";
import { followMicrostep, resetMicrosteps } from "./microsteps.ts";
import type { Delivery, Runner } from "./runner.ts";
import { hooks as stepHooks, QUEUE } from "./step_hooks.ts";
import { recorderOf } from "./witness.ts";
import {
  type AnyEvent,
  type Ref,
  running,
  type Scheduler,
  type System as PlainSystem,
} from "./private_types.ts";

/** What a supervision tree learns of its system. */
export interface TreeHooks {
  started(ref: AnyRef): void;
  ended(ref: AnyRef): void;
  /** Whether the actor will never start, so that another may take its system id. */
  isLost(ref: AnyRef): boolean;
  /** Passes an event that an actor or its timer sends to the actor itself on to `base`. */
  relayOwnEvent?: (
    ref: Ref,
    event: AnyEvent,
    base: Pick<Base, "_relay">,
  ) => void;
  /** Surrounds the setting of a timer, which decides the trace of its step. */
  aroundSchedule?: (schedule: () => void) => void;
}

/** The system ids of a view. */
export interface OwnIds {
  get(id: string): AnyRef | undefined;
  getAll(): Record<string, AnyRef>;
  /** Returns false if the id belongs to the tree. */
  set(id: string, ref: AnyRef): boolean;
  delete(ref: AnyRef): void;
}

/** The functions that the hooks call in the end: XState's own, or for a view those of the tree. */
type Base = Omit<PlainSystem, "_clock" | "get" | "inspect">;

const HOOKS: unique symbol = Symbol.for("rookery.hooks");

interface System extends PlainSystem {
  [HOOKS]: Hooks;
  [QUEUE]?: { delays(event: AnyEvent): void };
  /** Only in a view. */
  shared?: System;
  getAll?(): Record<string, AnyRef>;
}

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

/** The state of one system. It is also its scheduler. */
class Hooks implements Scheduler, Delivery {
  readonly base: Base;
  /** Only in a view. */
  readonly ids: OwnIds | undefined;
  tree: TreeHooks | undefined;
  runner: Runner | undefined;
  /** Gets each new actor of a runner. */
  prepare: ((ref: Ref, runner: Runner) => void) | undefined;

  constructor(base: Base, ids: OwnIds | undefined) {
    this.base = base;
    this.ids = ids;
  }

  deliver(source: Ref | undefined, given: Ref, event: AnyEvent): void {
    const { base, runner, tree } = this;
    const target = runner?.targetOf?.(given) as Ref | undefined ?? given;
    if (source === target && tree?.relayOwnEvent) {
      tree.relayOwnEvent(target, event, base);
    } else base._relay(source, target, event);
  }

  schedule(
    source: Ref,
    given: Ref,
    event: AnyEvent,
    delayMs: number,
    id?: string,
  ): void {
    const { base: { scheduler }, runner, tree } = this;
    if (source === given) systemOf(source)[QUEUE]?.delays(event);
    if (runner && source.system === given.system) {
      stepHooks.expectOwnEvent?.(given, event);
    }
    if (runner?.timers) {
      return runner.timers.schedule(source, given, event, delayMs, id);
    }
    const target = runner?.targetOf?.(given) as Ref | undefined ?? given;
    const schedule = (): void =>
      scheduler.schedule(source, target, event, delayMs, id);
    if (tree?.aroundSchedule) tree.aroundSchedule(schedule);
    else schedule();
  }

  cancel(source: Ref, id: string): void {
    (this.runner?.timers ?? this.base.scheduler).cancel(source, id);
  }

  /** XState calls this as an actor ends, just before it clears the mailbox that has the event of a crash. */
  cancelAll(ref: Ref): void {
    const { base, ids, runner, tree } = this;
    if (ids) return base.scheduler.cancelAll(ref);
    if (runner?.effects?.areStored) noteTrigger(ref);
    else noteLastEvent(ref);
    if (tree && hasCrashed(ref)) noteCleared(ref);
    if (runner?.timers) return runner.timers.cancelAll(ref);
    // XState would search all timers of the tree.
    for (const id of [...findState(ref)?.timers?.keys() ?? []]) {
      this.cancel(ref, id);
    }
  }
}

function _relay(
  this: System,
  source: Ref | undefined,
  target: Ref,
  event: AnyEvent,
): void {
  const hooks = this[HOOKS], { runner } = hooks;
  if (runner?.intercepts?.(source, target, event)) return;
  // The tree records the events of a view, because its timers send them too.
  if (!hooks.ids) {
    recorderOf(source)?.relayed(source!, target, event, !!runner?.effects);
  }
  if (runner?.relay) runner.relay(source, target, event, hooks);
  else hooks.deliver(source, target, event);
}

function _register(this: System, sessionId: string, ref: Ref): string {
  const { base, tree } = this[HOOKS];
  // XState never reads its own table of actors, and each replaced version of that would keep ended actors from dying young.
  if (!tree) return base._register(sessionId, ref);
  tree.started(ref);
  return sessionId;
}

function _unregister(this: System, ref: Ref): void {
  const { base, ids, runner, tree } = this[HOOKS];
  ids?.delete(ref);
  // XState knows an actor that has started in a tree only by its system id; see `_register`.
  const isUnknown = tree && ref.systemId === undefined && findState(ref)?.path;
  if (!isUnknown) base._unregister(ref);
  // `stopChild` calls this early, to free the system id. The child still receives its parent's last event.
  if (ref._processingStatus === running) return;
  runner?.ended?.(ref);
  tree?.ended(ref);
}

function _set(this: System, id: string, ref: Ref): void {
  const { base, ids, tree } = this[HOOKS];
  if (ids?.set(id, ref)) return;
  const holder = tree && this.get(id);
  if (holder && tree.isLost(holder)) base._unregister(holder);
  base._set(id, ref);
}

function _sendInspectionEvent(this: System, event: Inspected): void {
  const { base, prepare, runner } = this[HOOKS];
  const { type } = event;
  // The constructor of each actor sends it, before the actor's first snapshot.
  if (type === "@xstate.actor") prepare!(event.actorRef as Ref, runner!);
  else if (type === "@xstate.snapshot") resetMicrosteps(event.actorRef);
  else if (type === "@xstate.microstep") followMicrostep(event as never);
  // The observers of a durable actor would see steps that are never stored.
  if (!runner!.effects?.areStored) base._sendInspectionEvent(event);
}

function systemOf(ref: object): System {
  return (ref as Ref).system as System;
}

function hook(system: System, base: Base, ids?: OwnIds): Hooks {
  const hooks = system[HOOKS] = system.scheduler = new Hooks(base, ids);
  system._relay = _relay;
  system._register = _register;
  system._unregister = _unregister;
  system._set = _set;
  return hooks;
}

function hooksOf(system: System): Hooks {
  return system[HOOKS] ?? hook(system, {
    scheduler: system.scheduler,
    _relay: system._relay,
    _register: system._register,
    _unregister: system._unregister,
    _set: system._set,
    _sendInspectionEvent: system._sendInspectionEvent,
  });
}

/** The system of the whole tree, also for an actor that has a view of it. */
export function sharedSystemOf({ system }: AnyRef): AnyRef["system"] {
  return (system as { readonly shared?: typeof system }).shared ?? system;
}

export function hookTree(ref: AnyRef, tree: TreeHooks): void {
  hooksOf(sharedSystemOf(ref) as never).tree = tree;
}

export function treeHooksOf(ref: AnyRef): TreeHooks | undefined {
  return (sharedSystemOf(ref) as Partial<System>)[HOOKS]?.tree;
}

/** Gives the system of `root` to a runner. With `ids`, the actor gets a view of its tree's system for that. */
export function hookRunner(
  root: Ref,
  runner: Runner,
  prepare: NonNullable<Hooks["prepare"]>,
  ids: OwnIds | undefined,
): void {
  const system = ids ? viewFor(root, ids) : systemOf(root);
  const hooks = hooksOf(system);
  hooks.runner = runner;
  hooks.prepare = prepare;
  system._sendInspectionEvent = _sendInspectionEvent;
}

export function runnerOf(ref: AnyRef): Runner | undefined {
  return (ref.system as Partial<System>)[HOOKS]?.runner;
}

function viewFor(actor: Ref, ids: OwnIds): System {
  const shared = systemOf(actor), view: System = Object.create(shared);
  view.shared = shared;
  view.get = ids.get as System["get"];
  view.getAll = ids.getAll;
  hook(view, shared, ids);
  return actor.system = actor._actorScope.system = view;
}

/** Replaces `system.get`. Returns a function that undoes this. */
export function replaceLookup(
  system: object,
  get: (id: string) => unknown,
): () => void {
  const own = system as { get(id: string): unknown }, former = own.get;
  own.get = get;
  return () => void (own.get = former);
}

/** Passes each new actor of a system without a runner to `created`, before its first snapshot. */
export function onCreation(ref: AnyRef, created: (ref: AnyRef) => void): void {
  const system = systemOf(ref), { _sendInspectionEvent: original } = system;
  system._sendInspectionEvent = (event: Inspected) => {
    if (event.type === "@xstate.actor") created(event.actorRef);
    original.call(system, event);
  };
}

interface Inspection {
  /** Replaced when it changes, since that can happen during a call. */
  listeners: readonly InspectionListener[];
  remove(): void;
}

const inspections = new Attached<Inspection | undefined>();

/**
 * Advanced. Calls `listener` for each XState inspection event in the actor system to which `ref` belongs, before the hooks
 * above. Returns a function that removes the listener. Without listeners, the system of another program is as it was.
 *
 * XState's `system.inspect` copies each event, which takes a tenth of the time of a small step. This passes the original
 * event, which listeners must not change.
 */
export function onInspection(
  ref: AnyRef,
  listener: InspectionListener,
): () => void {
  const system = sharedSystemOf(ref) as unknown as System;
  const inspection = inspections.get(system) ?? inspect(system);
  inspection.listeners = [...inspection.listeners, listener];
  return () => {
    inspection.listeners = inspection.listeners.filter((it) => it !== listener);
    if (inspection.listeners.length === 0) inspection.remove();
  };
}

function inspect(system: System): Inspection {
  const { _sendInspectionEvent: original } = system;
  const hooked: InspectionListener = (event) => {
    for (const listener of inspection.listeners) listener(event);
    original.call(system, event);
  };
  system._sendInspectionEvent = hooked;
  const inspection: Inspection = {
    listeners: [],
    remove(): void {
      // Other code may have replaced the function since, and still calls this one.
      if (system._sendInspectionEvent !== hooked) return;
      system._sendInspectionEvent = original;
      inspections.set(system, undefined);
    },
  };
  inspections.set(system, inspection);
  return inspection;
}
