/**
 * Gives an actor of a tree what it would have as the root of a system: system ids of its own. It also makes the `async`
 * actions and callbacks of the actor and its descendants fail like others.
 *
 * The actor gets a view of the tree's system, which its descendants inherit (XState 5.33.4;
 * `tests/processes/typed/machines_test.ts` checks this).
 *
 * @module
 */
import { type Subscription, toObserver } from "xstate";
import { hooks } from "./step_hooks.ts";
import { thrownOnAction } from "./triggers.ts";
import { watchedCallback } from "./async_callback.ts";
import { crash } from "./crash.ts";
import type { Inspected } from "./inspection.ts";
import type { AnyRef, Logic } from "./logic.ts";
import {
  isLost,
  logicOf,
  onTermination,
  reportLate,
  systemIdOf,
} from "./system.ts";
import { followMicrosteps } from "./microsteps.ts";
import { explainFrozenWrite, inheritFreezing } from "./frozen_contexts.ts";
import { watchSteps } from "./steps.ts";
import { witnessOf } from "./witness.ts";

interface System {
  get(id: string): AnyRef | undefined;
  getAll?(): Record<string, AnyRef>;
  _relay(source: unknown, target: object, event: unknown): void;
  readonly scheduler: {
    schedule(source: unknown, target: object, ...rest: unknown[]): void;
  };
  _set(id: string, ref: AnyRef): void;
  _unregister(ref: AnyRef): void;
  _sendInspectionEvent(event: Inspected): void;
}

interface View extends System {
  /** Read by `sharedSystemOf`. */
  readonly shared: System;
  /** Number of `async` actions that have not settled. */
  actionsRunning: number;
}

type Watch = (ref: AnyRef, self: AnyRef) => void;

interface Action {
  info?: unknown;
  exec?: (info: unknown, params: unknown) => unknown;
}

interface ActorInternals {
  system: View;
  logic: Logic;
  stop(): void;
  readonly _actorScope: { system: View; actionExecutor(action: Action): void };
}

/** For each tree: the actors in all its views by system id, oldest first. */
const holdersByTree = new WeakMap<System, Map<string, Set<AnyRef>>>();

/** How many ids an actor remembers of children that have ended. It may make up new ones for ever. */
const FORMER_IDS_MAX = 256;

/**
 * Call it before `self` computes its first snapshot. `targetOf` may replace the target of each `sendTo`. `watch` gets `self`, and
 * then each of its descendants before its first step.
 */
export function useOwnSystem(
  self: AnyRef,
  targetOf: (target: object) => object = (target) => target,
  watch?: Watch,
): void {
  const actor = self as unknown as ActorInternals;
  actor.system = actor._actorScope.system = viewOf(
    actor.system,
    self,
    targetOf,
    watch,
  );
  watchRoot(self);
  watch?.(self, self);
}

/** The same for the root of a system, which needs no view. Call {@linkcode watchChild} for each actor below it. */
export function watchRoot(self: AnyRef): void {
  const actor = self as unknown as ActorInternals;
  actor.system.actionsRunning = 0;
  actor.stop = refuseStop;
  watchActions(self);
  watchSteps(self);
  hooks.watchRefusals?.(self);
}

/** Call it before the actor computes its first snapshot. */
export function watchChild(ref: AnyRef, { endsCycles = true } = {}): void {
  const child = ref as unknown as ActorInternals;
  child.logic = withSafeCallback(child.logic);
  watchActions(ref);
  watchSteps(ref, endsCycles);
  hooks.watchRefusals?.(ref);
  inheritFreezing(ref);
  allowObservers(ref);
}

/** XState ends the process if an actor crashes that has an observer without `error`, even if its parent handles that. */
export function allowObservers(child: AnyRef): void {
  child.subscribe = subscribe;
}

function subscribe(
  this: AnyRef,
  ...given: Parameters<typeof toObserver>
): Subscription {
  const { error = (): void => {}, ...others } = toObserver(...given);
  return Object.getPrototypeOf(this).subscribe.call(this, { ...others, error });
}

/** Replaces `self.stop()`, which neither a supervisor nor a store would learn of. */
export function refuseStop(): never {
  throw new TypeError("An actor can't call self.stop(). Enter a final state");
}

/** Returns `logic`, such that a callback crashes when it rejects, and is cleaned up when it crashes. */
export function withSafeCallback(logic: Logic): Logic {
  return watchedCallback(logic, { rejected: fail, opened: onTermination });
}

/** Whether an `async` action runs in an actor with its own system, or below it. */
export function runsAction(ref: AnyRef): boolean {
  return (ref as unknown as ActorInternals).system.actionsRunning > 0;
}

function viewOf(
  shared: System,
  self: AnyRef,
  targetOf: (target: object) => object,
  watch: Watch | undefined,
): View {
  const holders = holdersByTree.get(shared) ?? new Map<string, Set<AnyRef>>();
  holdersByTree.set(shared, holders);
  const own = new Map<string, AnyRef>();
  let former: Set<string> | undefined;
  const unlist = (id: string, ref: AnyRef): void => {
    const refs = holders.get(id);
    if (refs?.delete(ref) && refs.size === 0) holders.delete(id);
  };
  const get = (id: string): AnyRef | undefined => {
    if (own.has(id)) return own.get(id);
    const other = shared.get(id) ?? holders.get(id)?.values().next().value;
    // While its own child doesn't run, an actor must not mistake another's for it.
    return other && !former?.has(id) && !invokes(self, id) ? other : undefined;
  };
  const members: View = {
    shared,
    actionsRunning: 0,
    get,
    _relay: (source, target, event) =>
      shared._relay(source, targetOf(target), event),
    scheduler: Object.assign(Object.create(shared.scheduler), {
      schedule: (source: unknown, target: object, ...rest: unknown[]) =>
        shared.scheduler.schedule(source, targetOf(target), ...rest),
    }),
    // Lists the actor's own ids, and finds the others too.
    getAll: () =>
      new Proxy(Object.fromEntries(own), {
        get: (all, id) => Reflect.get(all, id) ?? get(id as string),
      }),
    _set(id, ref): void {
      if (ref === self) return shared._set(id, ref);
      const holder = own.get(id);
      if (holder && holder !== ref) {
        if (!isLost(holder)) {
          throw new Error(`Actor with system ID '${id}' already exists.`);
        }
        unlist(id, holder);
      }
      own.set(id, ref);
      holders.set(id, (holders.get(id) ?? new Set<AnyRef>()).add(ref));
    },
    _unregister(ref): void {
      const id = systemIdOf(ref);
      // Children that never started don't unregister themselves.
      if (ref === self) own.forEach((child, id) => unlist(id, child));
      else if (id !== undefined && own.get(id) === ref) {
        own.delete(id);
        unlist(id, ref);
        former ??= new Set();
        if (former.size < FORMER_IDS_MAX) former.add(id);
      }
      shared._unregister(ref);
    },
    _sendInspectionEvent(event): void {
      // Sent by the constructor of each actor, before its first actions are known.
      if (event.type === "@xstate.actor") {
        watchChild(event.actorRef);
        watch?.(event.actorRef, self);
      }
      followMicrosteps(event);
      shared._sendInspectionEvent(event);
    },
  };
  return Object.assign(Object.create(shared), members);
}

/** Whether a state of the actor's machine invokes a child with that system id. */
function invokes(ref: AnyRef, id: string): boolean {
  const { idMap } = logicOf(ref) as {
    readonly idMap?: Map<string, { invoke: { systemId?: string }[] }>;
  };
  return idMap?.values().some(({ invoke }) =>
    invoke.some(({ systemId }) => systemId === id)
  ) ?? false;
}

/** XState ignores what an action returns, so a rejection would end the process. */
function watchActions(ref: AnyRef): void {
  const scope = (ref as unknown as ActorInternals)._actorScope;
  const execute = scope.actionExecutor;
  const executor: typeof execute = (action) => {
    const { exec } = action;
    if (exec) {
      const watched: typeof exec = (info, params) => {
        // XState leaves a function among V8's old objects that keeps the action, which would keep this context and event.
        action.info = undefined;
        const result = exec(info, params);
        // Not any object with `then`: calling that would run the query of a query builder.
        if (result instanceof Promise) {
          void follow(result, info, ref, scope.system);
        }
      };
      // V8 allocates a function among the old objects if it is written as `object.field = () => …`. This one would keep a snapshot alive.
      action.exec = watched;
    }
    execute(action);
  };
  // For the same reason: this one would keep the whole actor alive after its end.
  scope.actionExecutor = executor;
}

async function follow(
  action: Promise<unknown>,
  info: unknown,
  ref: AnyRef,
  view: View,
): Promise<void> {
  view.actionsRunning++;
  try {
    await action;
  } catch (error) {
    explainFrozenWrite(ref, error);
    witnessOf(ref)?.recorder?.actionFailed(ref, Object(info).event, error);
    fail(thrownOnAction(error, info), ref);
  } finally {
    view.actionsRunning--;
  }
}

function fail(error: unknown, ref: AnyRef): void {
  if (!crash(ref, error)) reportLate(ref, error);
}
