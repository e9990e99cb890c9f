/**
 * What happens around each step of a program's actor, whichever runner it has. An event passes these stages, from the
 * outside in:
 *
 * 1. `process`: a machine with `postpone` may keep the event, and takes the steps of those that are ready (`postpone/steps.ts`).
 * 2. `limitedStep`: counts the steps that lead to further events, and ends a cycle (`cycles.ts`).
 * 3. `step`: passes a `reply` on to a child, marks whose step it is, shows it to the node's witness, and afterwards releases
 *    what has waited for its end (`step_ends.ts`).
 * 4. The async context of the actor's host (`host_context.ts`).
 * 5. XState. It reports each microstep (`microsteps.ts`), runs actions (`actor_hooks.ts`), and sends events and sets timers
 *    (`system_hooks.ts`). A new context may be frozen (`frozen_contexts.ts`), and a refusal undoes the step (`refusals.ts`).
 *    After a machine's first steps, its microsteps follow plans (`plans/mod.ts`).
 *
 * This replaces the actor's `_process`, `start` and `_error` (XState 5.33.5; `tests/processes/machines_trial` checks this). The first
 * step is that of `first_snapshot.ts`.
 *
 * @module
 */
import { type AnyState, derived, type Logic } from "./logic.ts";
import { asPartOfStep, beginStep, busy, endStep } from "./step_ends.ts";
import { hooks } from "./step_hooks.ts";
import { stepping, watchMachine, watchValue } from "./stray_promises.ts";
import {
  stopwatchOf,
  timed,
  WITNESS,
  type Witness,
  witnessOf,
} from "./witness.ts";
import { asHost, hostContexts } from "./host_context.ts";
import { type ActorState, STATE, stateOf } from "./actor_state.ts";
import { checkCycle } from "./cycles.ts";
import { explainFrozenWrite } from "./frozen_contexts.ts";
import type { AnyEvent, Ref, Scope } from "./private_types.ts";
import { runnerOf } from "./system_hooks.ts";
import { init, watchFirstStep } from "./first_snapshot.ts";

interface Actor extends Ref {
  [WITNESS]?: Witness;
  readonly [STATE]: ActorState;
}

/** Call it before the actor computes its first snapshot. */
export function watchSteps(ref: Ref, endsCycles = true): void {
  const actor = ref as Actor;
  watchMachine(actor.logic);
  const witness = witnessOf(ref);
  if (witness) actor[WITNESS] = witness;
  const state = stateOf(ref);
  state.asyncContext = hostContexts.get(ref.system);
  state.endsCycles = endsCycles;
  watchFirstStep(actor);
  actor._process = process;
  actor.mailbox._process = process.bind(actor);
  actor.start = start;
  actor._error = fail;
}

function process(this: Actor, event: AnyEvent): void {
  const { postponing } = this[STATE];
  if (postponing) postponing(event);
  else limitedStep(this, event);
}

export function limitedStep(actor: Actor, event: AnyEvent): void {
  const { mailbox } = actor, last = mailbox._last;
  step(actor, event);
  if (actor[STATE].endsCycles) checkCycle(actor, event, mailbox, last);
}

function step(actor: Actor, event: AnyEvent): void {
  const wasFree = actor._parent && hooks.passReply?.(event, actor.logic);
  const resumed = actor._parent && hooks.resumeReply?.(event, actor);
  const outer = stepping.ref, before = actor._snapshot;
  stepping.ref = actor;
  const witness = actor[WITNESS], recorder = witness?.recorder;
  const recorded = recorder?.before(actor, event);
  const stopwatch = witness?.stopwatch, begun = stopwatch?.begin();
  let hasSucceeded = false;
  beginStep();
  try {
    const { _process: inXState } = actor.constructor.prototype,
      { asyncContext, unhandled } = actor[STATE];
    runnerOf(actor)?.beforeStep?.(actor, event);
    if (asyncContext) asyncContext.run(inXState, actor, event);
    else inXState.call(actor, event);
    const { context, status } = actor._snapshot;
    if (status !== "error") hasSucceeded = true;
    if (hasSucceeded) resumed?.();
    if (unhandled?.has(event) && actor._snapshot === before) {
      hooks.reportUnhandled!(actor, event);
    }
    watchValue(context, "the reducer");
    if (status !== before.status && actor._parent) {
      // An event that has moved with its actor has no request, and `wasFree` is undefined.
      const isLost = !hasSucceeded && wasFree !== false;
      hooks.reviewEnd?.(actor, isLost ? event : undefined);
    }
  } finally {
    stepping.ref = outer;
    endStep(hasSucceeded, actor.system);
    stopwatch?.end(begun!, actor, event);
    if (recorded) recorder!.after(recorded, before as AnyState);
  }
}

/** Gets what a step has thrown. */
function fail(this: Actor, error: unknown): void {
  explainFrozenWrite(this, error);
  if (this[STATE].undoRefusal?.(this, error)) return;
  this.constructor.prototype._error.call(this, error);
}

/** Whether an actor of the program takes a step or starts, somewhere on the stack. */
export function isAnyStepping(): boolean {
  return busy > 0 || stepping.ref !== undefined;
}

/** The first actions and invoked code run here, often within the step of another actor. */
function start(this: Actor): unknown {
  const run = (): unknown => this.constructor.prototype.start.call(this);
  return asPartOfStep(() =>
    timed(
      stopwatchOf(this),
      this,
      init,
      "action",
      () => asHost(this, run),
    )
  );
}

/**
 * For an actor of Rookery's own, which has none of the stages above. Returns its logic such that `around` wraps the steps for
 * events whose type starts with `prefix`.
 */
export function steppingWithin(
  around: (step: () => void) => void,
  logic: Logic,
  prefix = "",
): Logic {
  return derived(logic, {
    start(snapshot: unknown, scope: Scope): void {
      const { mailbox } = scope.self, { _process: process } = mailbox;
      mailbox._process = (event) =>
        event.type.startsWith(prefix)
          ? around(() => process(event))
          : process(event);
      logic.start?.(snapshot, scope);
    },
  });
}
