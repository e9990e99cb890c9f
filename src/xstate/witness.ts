/**
 * Lets a node see each event that its program's actors handle. `steps.ts` is the one place that all of them pass.
 *
 * @module
 */
import { Attached } from "./attached.ts";
import { isInternal } from "./internal.ts";
import type { AnyRef, AnyState } from "./logic.ts";

/** Steps that are kept or undone together. */
export interface Turn {
  isCommitted: boolean;
  /** The turn rested on a wrong guess about the store, and its events are taken again. */
  isVoid?: true;
}

/** A saved or durable actor. The witness opens a turn with its first step, and the actor ends it. */
export interface TurnTaker {
  turn: Turn | undefined;
}

export type Untaken = "postponed" | "withdrawn" | "dropped";

/** Its methods never throw. */
export interface StepRecorder {
  /** Whether it also records transitions, changes, starts and sends. */
  readonly hasDetails: boolean;
  /** Before a step. Returns what `after` gets, or undefined to leave the step out. */
  before(ref: AnyRef, event: unknown): object | undefined;
  after(step: object, before: AnyState): void;
  /** Takes XState's inspection event for each microstep between `before` and `after`. */
  microstep(inspected: object): void;
  /** Before an actor's first step. With details, it returns a function that takes the first snapshot. */
  starting(ref: AnyRef, input: unknown): ((first: unknown) => void) | undefined;
  /** XState passes an event on, as for `sendTo`. With `isHeld`, the event leaves only if the sender's turn is committed. */
  relayed(
    source: AnyRef,
    target: object,
    event: unknown,
    isHeld: boolean,
  ): void;
  /** An actor has called a handle from `nodeOf`. `options` are those of the call. Returns the row, which an uncommitted turn hides. */
  sent(source: AnyRef, to: string, event: unknown, options: unknown): TurnTaker;
  /** A machine takes its step for this event later, or never. */
  untaken(ref: AnyRef, event: unknown, outcome: Untaken, why?: string): void;
  /** An actor has taken no step for a request, because it knew the request's id. */
  duplicate(actor: string, event: unknown, id: string): void;
  /** An action has failed after its step. */
  actionFailed(ref: AnyRef, event: unknown, error: unknown): void;
  /** A handler has thrown or refused. The present step, which succeeds, passes the error on. */
  handlerEnded(
    ref: AnyRef,
    event: unknown,
    outcome: "failed" | "refused",
    error: unknown,
  ): void;
  /** Records an event that no actor takes a step for. `event` may also be its JSON. */
  note(
    actor: string,
    type: string,
    outcome: "published" | "received" | "dropped" | "stopped",
    event: unknown,
    reason?: string,
  ): void;
}

/** Measures how long actors hold the event loop. Its methods never throw. */
export interface Stopwatch {
  /** Returns what `end` needs. */
  begin(): number;
  /** Gives the time since `begin` to an actor or a key's id, less what others got meanwhile. A step has no `part`. */
  end(
    begun: number,
    actor: AnyRef | string,
    event: unknown,
    part?: TimedPart,
  ): void;
}

/**
 * `action` is code that belongs to an event but runs apart from its step, and joins the step's row. The others have rows of
 * their own: stored work up to its first `await`, and a state's copy for a caller, its encoding, and its decoding.
 */
export type TimedPart = "action" | "work" | "snapshot" | "encoding" | "loading";

/** Each node has one from its start, so that switching it on also reaches the actors that run already. */
export interface Witness {
  /** Undefined while it is switched off. */
  readonly recorder: StepRecorder | undefined;
  /** Undefined while nothing is measured. */
  stopwatch?: Stopwatch | undefined;
}

/** By a node's clock, or by the system of a durable actor, which has no such clock. */
export const witnesses: Attached<Witness | undefined> = new Attached("witness");

/** By the system of a saved or durable actor. */
export const turnTakers: Attached<TurnTaker> = new Attached("turnTaker");

/** Holds the witness on each actor whose steps are watched. Not `Attached`, whose shared lookup is slower. */
export const WITNESS: unique symbol = Symbol("witness");

/** Undefined for an internal actor, and while recent events are off. */
export function recorderOf(ref: object | undefined): StepRecorder | undefined {
  return (ref as { [WITNESS]?: Witness } | undefined)?.[WITNESS]?.recorder;
}

/** Undefined for an internal actor, and while nothing is measured. */
export function stopwatchOf(ref: object | undefined): Stopwatch | undefined {
  return (ref as { [WITNESS]?: Witness } | undefined)?.[WITNESS]?.stopwatch;
}

/** Calls `run`, and gives its time to `actor`. Code on the path of each step calls the stopwatch itself, to save the closure. */
export function timed<Result>(
  stopwatch: Stopwatch | undefined,
  actor: AnyRef | string,
  event: unknown,
  part: TimedPart,
  run: () => Result,
): Result {
  const begun = stopwatch?.begin();
  try {
    return run();
  } finally {
    stopwatch?.end(begun!, actor, event, part);
  }
}

export function witnessOf(ref: AnyRef): Witness | undefined {
  const system = ref.system as unknown as { readonly _clock: object };
  const witness = witnesses.get(system) ?? witnesses.get(system._clock);
  return witness && !isInternal(ref) ? witness : undefined;
}
