/**
 * Prepares an actor of the program before its first snapshot. It replaces the functions through which actions run and
 * listeners subscribe, and lets `steps.ts` surround each step (XState 5.33.5).
 *
 * @module
 */
import { type Subscription, toObserver } from "xstate";
import { watchedCallback } from "./async_callback.ts";
import { crash } from "./crash.ts";
import { explainFrozenWrite, inheritFreezing } from "./frozen_contexts.ts";
import { type AnyRef, isWork, type Logic, replaceLogic } from "./logic.ts";
import { followAction } from "./microsteps.ts";
import type { Effects } from "./runner.ts";
import { hooks } from "./step_hooks.ts";
import { watchSteps } from "./steps.ts";
import { logicOf, onTermination, reportLate } from "./system.ts";
import { runnerOf } from "./system_hooks.ts";
import { textIn, thrownOn } from "./triggers.ts";
import { witnessOf } from "./witness.ts";
import { watchInput } from "./first_snapshot.ts";
import type { Action, AnyEvent, Ref, System } from "./private_types.ts";

/** Prepares the machine of a runner. */
export function hookRoot(actor: Ref, effects?: Effects): void {
  actor.stop = refuseStop;
  if (effects) {
    // The runner undoes a step that throws, whatever the reason.
    actor._reportError = ignore;
    holdEffects(actor, effects);
  } else {
    actor.system.actionsRunning = 0;
    watchActions(actor);
    hooks.watchRefusals?.(actor);
  }
  watchSteps(actor);
}

/** Prepares a descendant of such a machine, or an actor below a supervisor outside a node. */
export function hookChild(
  ref: Ref,
  effects?: Effects,
  endsCycles = true,
): void {
  // With `effects`, the work itself runs apart from this actor, which only stands for it.
  const isStandIn = effects !== undefined && isWork(ref.logic);
  if (effects) holdEffects(ref, effects);
  else {
    replaceLogic(ref, withSafeCallback(logicOf(ref)));
    watchActions(ref);
    allowObservers(ref);
  }
  if (isStandIn && effects.areStored) watchInput(ref);
  else watchSteps(ref, endsCycles);
  if (!isStandIn) hooks.watchRefusals?.(ref);
  inheritFreezing(ref);
}

/** XState ends the process if an actor crashes that has an observer without `error`, even if its parent handles that. */
export function allowObservers(child: AnyRef): void {
  child.subscribe = subscribe;
}

/** Returns `logic`, such that a callback crashes when it rejects, and is cleaned up when it crashes. */
export function withSafeCallback(logic: Logic): Logic {
  return watchedCallback(logic, { rejected: fail, opened: onTermination });
}

/** Whether an `async` action runs in the machine of a runner, or below it. */
export function runsAction(ref: AnyRef): boolean {
  return !!(ref as Ref).system.actionsRunning;
}

function ignore(): void {}

/** Replaces `self.stop()`, which neither a supervisor nor a store would learn of. */
function refuseStop(): never {
  throw new TypeError("An actor can't call self.stop(). Enter a final state");
}

function subscribe(
  this: AnyRef,
  ...given: Parameters<typeof toObserver>
): Subscription {
  const { error = ignore, ...others } = toObserver(...given);
  return Object.getPrototypeOf(this).subscribe.call(this, { ...others, error });
}

function holdEffects(actor: Ref, effects: Effects): void {
  const scope = actor._actorScope, { actionExecutor, emit } = scope;
  // See `watchActions` for why these have names.
  const execute = (action: Action): void => {
    followAction(actor, action);
    effects.execute(actor, action, actionExecutor);
  };
  const emitHeld = (event: AnyEvent): void => effects.emit(actor, event, emit);
  scope.actionExecutor = execute;
  scope.emit = emitHeld;
  actor.subscribe = subscribeHeld;
  actor.on = onHeld;
}

function subscribeHeld(
  this: Ref,
  ...given: Parameters<typeof toObserver>
): Subscription {
  const { ref } = this, effects = runnerOf(ref)!.effects!;
  return effects.listen(ref, toObserver(...given)) ??
    Object.getPrototypeOf(ref).subscribe.apply(effects.current(ref), given);
}

function onHeld(
  this: Ref,
  type: string,
  listener: (event: AnyEvent) => void,
): Subscription {
  const { ref } = this;
  const emitted = (event: AnyEvent): unknown =>
    (type === "*" || type === event.type) && listener(event);
  return runnerOf(ref)!.effects!.listen(ref, { emitted }) ??
    Object.getPrototypeOf(ref).on.call(ref, type, listener);
}

/** XState ignores what an action returns, so a rejection would end the process. */
function watchActions(actor: Ref): void {
  const scope = actor._actorScope, execute = scope.actionExecutor;
  const executor = (action: Action): void => {
    followAction(actor, action);
    const { exec } = action;
    if (exec) {
      const watched: typeof exec = (info, params) => {
        // XState leaves a function among V8's old objects that keeps the action, which would keep this context and event.
        action.info = undefined;
        const result = exec(info, params);
        // Not any object with `then`: calling that would run the query of a query builder.
        if (result instanceof Promise) {
          void follow(result, info, actor, scope.system);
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
  system: System,
): Promise<void> {
  system.actionsRunning = (system.actionsRunning ?? 0) + 1;
  try {
    await action;
  } catch (error) {
    noteFailedAction(ref, error, info);
    fail(error, ref);
  } finally {
    system.actionsRunning--;
  }
}

/** Call it when an action fails after its step. `info` is the action's first argument. */
export function noteFailedAction(
  ref: AnyRef,
  error: unknown,
  info: unknown,
): void {
  const { event } = Object(info);
  explainFrozenWrite(ref, error);
  thrownOn(error, textIn(event, "type"));
  witnessOf(ref)?.recorder?.actionFailed(ref, event, error);
}

function fail(error: unknown, ref: AnyRef): void {
  if (!crash(ref, error)) reportLate(ref, error);
}
