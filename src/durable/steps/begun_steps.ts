/**
 * A run that ends before a step that an earlier run has begun hides what that step has done. But a deployment may also have
 * removed the step. So such a run parks its actor only if it refuses, or if it calls no step although a begun one hasn't
 * failed. Only the `retry()` after that accepts its end.
 *
 * @module
 */
import { isHandlerRefusal } from "../../protocol/general/reason.ts";
import type { StepsRetry } from "../../statecharts/failures.ts";
import type { Names } from "./error_copies.ts";
import { listOf } from "./names.ts";
import type { StepRecord } from "./record.ts";

/** A run has ended before steps that an earlier run has begun. */
export interface EarlyEnd {
  /** The first of them. It is empty if the journal doesn't name it. */
  readonly step: string;
  /** Continues a sentence whose subject is the function. */
  readonly text: string;
  readonly parks: boolean;
  readonly refusal: unknown;
}

/** The step before which an operator lets the next run end. Any further entry in the journal voids that. */
export function acceptedEnd(
  { length, closing }: StepRecord,
  retry: StepsRetry | undefined,
): string | undefined {
  const isAnswer = retry?.length === length && !retry.isAutomatic;
  return isAnswer ? closing?.omitted : undefined;
}

/** Follows one run. */
export class BegunSteps {
  readonly #record: StepRecord;
  /** Only a handler can refuse. */
  readonly #isHandler: boolean;
  /** The steps that earlier runs have begun, in that order. */
  readonly #earlier: readonly string[];
  /** Up to 0.14.0, a handler has noted that its first step begins, but not which one that is. */
  readonly #hasUnnamed: boolean;
  readonly #accepted: string | undefined;

  constructor(record: StepRecord, isHandler: boolean, accepted?: string) {
    this.#record = record;
    this.#isHandler = isHandler;
    this.#earlier = [...record.begun.keys()];
    this.#hasUnnamed = record.hasBegun && record.begun.size === 0;
    this.#accepted = accepted;
  }

  /** Whether the beginning of this step must be stored before it starts, since a crash would leave no trace of it. */
  needsNote(name: string): boolean {
    // An entry keeps the acceptance from applying to later runs.
    if (this.isAccepted) return true;
    const { begun, hasResult } = this.#record;
    // After a result, a run without any step parks anyway.
    return !begun.has(name) && (this.#isHandler || !hasResult);
  }

  /** Whether a later run that calls this step could wrongly seem to have got past those that this run has omitted so far. */
  isDetour(name: string, called: Names): boolean {
    return this.#isHandler && !this.#record.begun.has(name) &&
      this.#omitted(called).length > 0;
  }

  /** A step that the run has got past doesn't count, since a deployment may rename or remove steps. */
  #omitted(called: Names): readonly string[] {
    const { detours } = this.#record;
    const reached = this.#earlier
      .findLastIndex((it) => called.has(it) && !detours.has(it));
    return this.#earlier.slice(reached + 1).filter((it) => !called.has(it));
  }

  /** Whether an operator lets this run end early. */
  get isAccepted(): boolean {
    return this.#accepted !== undefined;
  }

  /** Judges a run that has called these steps, and has ended. The output of a handler has its refusal as `error`. */
  earlyEnd(
    output: unknown,
    called: ReadonlyMap<string, unknown>,
    verb: "returns" | "throws" = "returns",
  ): EarlyEnd | undefined {
    const hasCalled = called.size > 0;
    const omitted = this.#hasUnnamed && !hasCalled
      ? [""]
      : this.#omitted(called);
    const [step] = omitted;
    if (step === undefined || step === this.#accepted) return undefined;
    const { error } = Object(this.#isHandler && output);
    const refusal = isHandlerRefusal(error) ? error : undefined;
    const text = `${refusal ? "refuses" : verb} without calling ${
      step ? listOf(omitted) : "its first step"
    }, which an earlier run has begun`;
    const parks = refusal !== undefined ||
      !hasCalled && !omitted.every((it) => this.#record.hasFailed(it));
    return { step, text, parks, refusal };
  }
}
