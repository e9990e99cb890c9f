/**
 * How far a function from `fromSteps` has come.
 *
 * @module
 */

/** One step of a function. Times are in ms since the Unix epoch. */
export interface StepStatus {
  readonly name: string;
  /** The name of its function: that in `setup({ actors })`, or the type if it is hosted by itself. */
  readonly work: string;
  readonly status: "running" | "pausing" | "failed" | "done";
  /** The attempt that runs, or else the last one that has failed. A finished step has none. */
  readonly attempt?: number;
  /** How many its policy allows. */
  readonly attempts?: number;
  /** The text of the latest error. */
  readonly error?: string;
  /** When the attempt started that runs. */
  readonly sinceMs?: number;
  /** When the pause ends. */
  readonly atMs?: number;
  /** A retry repeats this failure only if it names the step. */
  readonly isFinal?: true;
  /** `retry({ step })` accepts it now. */
  readonly canRetry?: true;
  /** The copy of its error has made the function take another way, which `retry({ accept })` can allow. */
  readonly canAccept?: true;
}

/** An actor has these fields only while it has a function that has not finished. */
export interface StepsProgress {
  /** The step that has failed, or else has run the longest, or else continues next. */
  readonly step?: StepStatus;
  /** Those that have ended, in that order, and then the others. Of more than 200, the oldest finished ones are left out. */
  readonly steps?: readonly StepStatus[];
  readonly stepsOmitted?: number;
  /** Why the steps can't be read. */
  readonly stepsError?: string;
}
