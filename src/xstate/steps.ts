/**
 * Surrounds each step of a program's actor: tells `stray_promises.ts` whose step it is, shows it to the node's witness, and
 * ends a cycle of events.
 *
 * XState delivers an event at once, unless its recipient is in the middle of a step. So in each cycle of `sendTo`, one actor
 * gets new events during its own steps, and its mailbox never empties. Only such steps count, so a burst of any size passes.
 *
 * This replaces the actor's `_process` and `_initState` (XState 5.33.4; `tests/processes/machines_trial` checks this).
 *
 * @module
 */
import type { AnyRef, AnyState } from "./logic.ts";
import { CycleError, ITERATIONS_MAX } from "./microsteps.ts";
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
import { asHost, type HostContext, hostContexts } from "./host_context.ts";

interface Event {
  readonly type: string;
  readonly error?: unknown;
}

const init: Event = { type: "xstate.init" };

interface Queued {
  readonly next: Queued | null;
  /** Not XState's: one more than that of the event before it. */
  place?: number;
}

/** Each event of a burst may lead to so many more, even if that exceeds the limit. */
const ROUNDS_PER_EVENT = 100;

/** A cycle that multiplies its events would fill the memory first. So many may wait for each step of the limit, besides a burst. */
const WAITING_PER_STEP = 10;

/** What a child's cycle counts for in its parent, which may restart the child endlessly. */
const CHILD_CYCLE_STEPS = ITERATIONS_MAX / 2;

const CONTEXT = Symbol("context");

interface Actor {
  [WITNESS]?: Witness;
  [CONTEXT]?: HostContext | undefined;
  readonly id: string;
  readonly logic: {
    readonly config?: { readonly options?: { maxIterations?: number } };
  };
  readonly options: { readonly input?: unknown };
  readonly mailbox: Mailbox;
  readonly _parent?: Actor;
  _snapshot: { status: string; context?: unknown; error?: unknown };
  start(): unknown;
  _process(event: Event): void;
  _initState(stored: unknown): void;
  _error(error: unknown): void;
}

/** XState replaces it when the actor ends. */
interface Mailbox {
  readonly _current: Queued | null;
  readonly _last: Queued | null;
  _process(event: Event): void;
  /** Not XState's: the steps that have added to it since it was empty. */
  refills?: number;
  /** Not XState's: the most events that one of those steps has added. */
  burst?: number;
}

/** Call it before the actor computes its first snapshot. Within `getInitialSnapshot`, also use {@linkcode asFirstStep}. */
export function watchSteps(ref: object, endsCycles = true): void {
  const actor = ref as Actor;
  watchMachine(actor.logic);
  const witness = witnessOf(ref as AnyRef);
  if (witness) actor[WITNESS] = witness;
  actor[CONTEXT] = hostContexts.get((ref as AnyRef).system);
  actor._initState = initState;
  actor._process = endsCycles ? limitedStep : step;
  actor.mailbox._process = actor._process.bind(actor);
  actor.start = start;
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

/** Takes one event, and shows that to recent events and the stopwatch if they are on. */
function step(this: Actor, event: Event): void {
  if (this._parent) hooks.passReply?.(event, this.logic);
  const resumed = this._parent && hooks.resumeReply?.(event, this);
  const outer = stepping.ref, before = this._snapshot;
  const ref = stepping.ref = this as unknown as AnyRef;
  const witness = this[WITNESS], recorder = witness?.recorder;
  const recorded = recorder?.before(ref, event);
  const stopwatch = witness?.stopwatch, begun = stopwatch?.begin();
  let hasSucceeded = false;
  beginStep();
  try {
    const { _process: process } = this.constructor.prototype;
    if (this[CONTEXT]) this[CONTEXT].run(process, this, event);
    else process.call(this, event);
    const { context, status } = this._snapshot;
    if (status !== "error") hasSucceeded = true;
    if (hasSucceeded) resumed?.();
    watchValue(context, "the reducer");
    if (status !== before.status && this._parent) {
      // A promise that was only stopped runs on, and may still answer.
      const isSettled = status !== "stopped" && !("root" in this.logic);
      hooks.reviewReplies?.(
        this,
        isSettled ? [context, this.options.input] : context,
      );
    }
  } finally {
    stepping.ref = outer;
    endStep(hasSucceeded, ref.system);
    stopwatch?.end(begun!, ref, event);
    if (recorded) recorder!.after(recorded, before as AnyState);
  }
}

function limitedStep(this: Actor, event: Event): void {
  const { mailbox } = this, last = mailbox._last;
  step.call(this, event);
  if (!mailbox._current?.next) mailbox.refills &&= 0;
  else if (mailbox._last !== last) countRefill(this, event, last);
}

function countRefill(actor: Actor, event: Event, last: Queued | null): void {
  const { mailbox } = actor, { refills = 0 } = mailbox;
  // The first step also counts what was sent before the actor started.
  const burst = mailbox.burst = refills
    ? Math.max(mailbox.burst!, numberAfter(last ?? mailbox._current!))
    : numberAfter(mailbox._current!);
  const count = mailbox.refills = refills +
    (event.error instanceof CycleError ? CHILD_CYCLE_STEPS : 1);
  const allowed = limitOf(actor), waitingMax = allowed * WAITING_PER_STEP;
  const limit = Math.max(allowed, burst * ROUNDS_PER_EVENT);
  const waiting = mailbox._last!.place! - mailbox._current!.place!;
  if (count > limit) {
    fail(
      actor,
      event,
      `took more than ${limit} steps in a row that led to further events for itself`,
    );
  } else if (waiting - burst > waitingMax) {
    fail(
      actor,
      event,
      `has more than ${waitingMax} events waiting that its own steps led to`,
    );
  }
}

function fail(actor: Actor, event: Event, excess: string): void {
  const error = new CycleError(
    `The actor ${actor.id} ${excess}, last for "${event.type}". ` +
      "Look for a cycle of sendTo. If it needs more, set options: { maxIterations } in createMachine",
  );
  // As XState does when a step throws.
  actor._snapshot = { ...actor._snapshot, status: "error", error };
  actor._error(error);
}

/** Gives the later events their places, and returns how many they are. */
function numberAfter(queued: Queued): number {
  const start = queued.place ??= 0;
  let count = 0;
  for (let each = queued.next; each; each = each.next) {
    each.place = start + ++count;
  }
  return count;
}

/** `maxIterations` only raises it, since a low one is meant for microsteps. Ancestors count, since only machines have the option. */
function limitOf({ logic, _parent: parent }: Actor): number {
  const own = logic.config?.options?.maxIterations ?? 0;
  return Math.max(own, parent ? limitOf(parent) : ITERATIONS_MAX);
}
