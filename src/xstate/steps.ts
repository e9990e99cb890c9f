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
 *
 * This replaces the actor's `_process`, `_initState`, `start` and `_error` (XState 5.33.4; `tests/processes/machines_trial` checks this).
 *
 * @module
 */
import type { AnyRef, AnyState, Logic } from "./logic.ts";
import { beginStep, endStep } from "./step_ends.ts";
import { hooks } from "./step_hooks.ts";
import { stepping, watchMachine, watchValue } from "./stray_promises.ts";
import { thrownOn } from "./triggers.ts";
import {
  recorderOf,
  stopwatchOf,
  timed,
  WITNESS,
  type Witness,
  witnessOf,
} from "./witness.ts";
import { asHost, hostContexts } from "./host_context.ts";
import { type ActorState, STATE, stateOf } from "./actor_state.ts";
import { type Actor as Cycling, checkCycle } from "./cycles.ts";
import { explainFrozenWrite } from "./frozen_contexts.ts";

interface Event {
  readonly type: string;
}

const init: Event = { type: "xstate.init" };

interface Actor extends Cycling {
  [WITNESS]?: Witness;
  readonly [STATE]: ActorState;
  readonly options: { readonly input?: unknown };
  readonly _parent?: Actor;
  start(): unknown;
  _process(event: Event): void;
  _initState(stored: unknown): void;
}

/** Call it before the actor computes its first snapshot. Within `getInitialSnapshot`, also use {@linkcode asFirstStep}. */
export function watchSteps(ref: object, endsCycles = true): void {
  const actor = ref as Actor;
  watchMachine(actor.logic);
  const witness = witnessOf(ref as AnyRef);
  if (witness) actor[WITNESS] = witness;
  const state = stateOf(ref);
  state.asyncContext = hostContexts.get((ref as AnyRef).system);
  state.endsCycles = endsCycles;
  actor._initState = initState;
  actor._process = process;
  actor.mailbox._process = process.bind(actor);
  actor.start = start;
  actor._error = fail;
}

function process(this: Actor, event: Event): void {
  const { postponing } = this[STATE];
  if (postponing) postponing(event);
  else limitedStep(this, event);
}

export function limitedStep(actor: Actor, event: Event): void {
  const { mailbox } = actor, last = mailbox._last;
  step(actor, event);
  if (actor[STATE].endsCycles) checkCycle(actor, event, mailbox, last);
}

function step(actor: Actor, event: Event): void {
  if (actor._parent) hooks.passReply?.(event, actor.logic);
  const resumed = actor._parent && hooks.resumeReply?.(event, actor);
  const outer = stepping.ref, before = actor._snapshot;
  const ref = stepping.ref = actor as unknown as AnyRef;
  const witness = actor[WITNESS], recorder = witness?.recorder;
  const recorded = recorder?.before(ref, event);
  const stopwatch = witness?.stopwatch, begun = stopwatch?.begin();
  let hasSucceeded = false;
  beginStep();
  try {
    const { _process: inXState } = actor.constructor.prototype,
      { asyncContext } = actor[STATE];
    if (asyncContext) asyncContext.run(inXState, actor, event);
    else inXState.call(actor, event);
    const { context, status } = actor._snapshot;
    if (status !== "error") hasSucceeded = true;
    if (hasSucceeded) resumed?.();
    watchValue(context, "the reducer");
    if (status !== before.status && actor._parent) {
      // A promise that was only stopped runs on, and may still answer.
      const isSettled = status !== "stopped" && !("root" in actor.logic);
      hooks.reviewReplies?.(
        actor,
        isSettled ? [context, actor.options.input] : context,
      );
    }
  } finally {
    stepping.ref = outer;
    endStep(hasSucceeded, ref.system);
    stopwatch?.end(begun!, ref, event);
    if (recorded) recorder!.after(recorded, before as AnyState);
  }
}

/** Gets what a step has thrown. */
function fail(this: Actor, error: unknown): void {
  explainFrozenWrite(this, error);
  if (this[STATE].undoRefusal?.(this as never, error)) return;
  this.constructor.prototype._error.call(this, error);
}

/** How many actors are in the middle of their start, or of the effects of a step. */
let busy = 0;

/** Whether an actor of the program takes a step or starts, somewhere on the stack. */
export function isAnyStepping(): boolean {
  return busy > 0 || stepping.ref !== undefined;
}

/** Lets what `run` does count as part of a step. */
export function asPartOfStep<Result>(run: () => Result): Result {
  busy++;
  try {
    return run();
  } finally {
    busy--;
  }
}

export function watchInput(ref: object): void {
  const input = watchValue((ref as Actor).options.input, "the input");
  hooks.passReply?.(input);
}

/** `run` returns the first snapshot. With `isShown`, recent events list this step as the actor's start. */
export function asFirstStep<Result>(
  ref: object,
  run: () => Result,
  isShown = true,
): Result {
  const started = isShown
    ? recorderOf(ref)?.starting(ref as AnyRef, (ref as Actor).options.input)
    : undefined;
  const outer = stepping.ref;
  stepping.ref = ref as AnyRef;
  const stopwatch = stopwatchOf(ref), begun = stopwatch?.begin();
  try {
    const first = asHost(ref, run);
    const snapshot = first as Actor["_snapshot"] | undefined;
    watchValue(snapshot?.context, "context");
    if (snapshot?.status === "error") thrownOn(snapshot.error, "xstate.init");
    started?.(first);
    return first;
  } catch (error) {
    started?.({ status: "error", error });
    throw error;
  } finally {
    stepping.ref = outer;
    stopwatch?.end(begun!, ref as AnyRef, init);
  }
}

function initState(this: Actor, stored: unknown): void {
  // Restoring is no start, and the start of a promise or callback shows in its parent's state.
  const isNewMachine = !stored && "root" in this.logic;
  asFirstStep(this, () => {
    if (this._parent) watchInput(this);
    this.constructor.prototype._initState.call(this, stored);
    return this._snapshot;
  }, isNewMachine);
}

/** The first actions and invoked code run here, often within the step of another actor. */
function start(this: Actor): unknown {
  const run = (): unknown => this.constructor.prototype.start.call(this);
  return asPartOfStep(() =>
    timed(
      stopwatchOf(this),
      this as never,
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
  return Object.assign(Object.create(logic), {
    start(snapshot: unknown, scope: { readonly self: Actor }): void {
      const { mailbox } = scope.self, { _process: process } = mailbox;
      mailbox._process = (event) =>
        event.type.startsWith(prefix)
          ? around(() => process(event))
          : process(event);
      logic.start?.(snapshot, scope);
    },
  });
}
