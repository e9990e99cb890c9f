/**
 * How an actor gets its first snapshot. XState computes that in the actor's constructor, before anybody has the actor.
 *
 * This replaces the actor's `_initState` and `getSnapshot` (XState 5.33.5; `tests/otp/start_test.ts` checks this).
 *
 * @module
 */
import { Actor } from "xstate";
import { asHost } from "./host_context.ts";
import type { AnyRef } from "./logic.ts";
import type { AnyEvent, Ref, Snapshot } from "./private_types.ts";
import { hooks } from "./step_hooks.ts";
import { stepping, watchValue } from "./stray_promises.ts";
import { thrownOn } from "./triggers.ts";
import { recorderOf, stopwatchOf } from "./witness.ts";

export const init: AnyEvent = { type: "xstate.init" };

/** XState's constructor needs some snapshot. */
const uncomputed: Snapshot = { status: "active" };

const Base = Actor as unknown as new (logic: object, options: object) => Ref;

/** Takes the arguments of `createActor`. It computes or restores its first snapshot only when somebody reads that. */
export class LazyActor extends Base {
  override _initState(stored?: unknown): void {
    if (!this._snapshot) return void (this._snapshot = uncomputed);
    this._snapshot = undefined!;
    super._initState(stored);
  }

  override getSnapshot(): Snapshot {
    if (isUncomputed(this)) this._initState(this.options.snapshot);
    return super.getSnapshot();
  }
}

export function isUncomputed(ref: AnyRef): boolean {
  return (ref as Ref)._snapshot === uncomputed;
}

/** Lets the reference to an actor that an undone step has replaced show the state of its successor. */
export function showSnapshots(ref: Ref, getSnapshot: () => Snapshot): void {
  ref.getSnapshot = getSnapshot;
}

/** Makes the first snapshot count as a step. Within `getInitialSnapshot` it is too late for that: use `asFirstStep` there. */
export function watchFirstStep(actor: Ref): void {
  actor._initState = initState;
}

function initState(this: Ref, stored: unknown): void {
  // Restoring is no start, and the start of a promise or callback shows in its parent's state.
  const isNewMachine = !stored && "root" in this.logic;
  asFirstStep(this, () => {
    if (this._parent) watchInput(this);
    this.constructor.prototype._initState.call(this, stored);
    return this._snapshot;
  }, isNewMachine);
}

export function watchInput({ options }: Ref): void {
  const input = watchValue(options.input, "the input");
  hooks.passReply?.(input);
}

/** `run` returns the first snapshot. With `isShown`, recent events list this step as the actor's start. */
export function asFirstStep(
  ref: Ref,
  run: () => Snapshot,
  isShown = true,
): Snapshot {
  const started = isShown
    ? recorderOf(ref)?.starting(ref, ref.options.input)
    : undefined;
  const outer = stepping.ref;
  stepping.ref = ref;
  const stopwatch = stopwatchOf(ref), begun = stopwatch?.begin();
  try {
    const first = asHost(ref, run);
    watchValue(first?.context, "context");
    if (first?.status === "error") thrownOn(first.error, init.type);
    started?.(first);
    return first;
  } catch (error) {
    started?.({ status: "error", error });
    throw error;
  } finally {
    stepping.ref = outer;
    stopwatch?.end(begun!, ref, init);
  }
}
