/**
 * How far a function from `fromSteps` has come.
 *
 * @module
 */

/**
 * The status of one step of a function from `fromSteps`. Times are in ms since the Unix epoch. REST and `--json` write the
 * fields in snake case, such as `since_ms`.
 *
 * A step normally costs one write, when it ends. A step that runs for two seconds gets a second write, and only then can the
 * CLI and other nodes see that it is running.
 */
export interface StepStatus {
  readonly name: string;
  /**
   * The name of the step's function in `setup({ actors })`. If the function was passed directly to `node.host`, this is the
   * name of the actor type.
   */
  readonly work: string;
  readonly status: "running" | "pausing" | "failed" | "done";
  /** The number of the running attempt or, if none is running, of the last failed one. It is absent for a finished step. */
  readonly attempt?: number;
  /** How many attempts the step's policy allows. */
  readonly attempts?: number;
  /** The text of the latest error. */
  readonly error?: string;
  /** When the running attempt started. */
  readonly sinceMs?: number;
  /** When the next attempt starts. */
  readonly atMs?: number;
  /** The failure is final: the step runs again only if `retry({ step })` names it. */
  readonly isFinal?: true;
  /** Set if you can currently run this step again with `retry({ step })`. */
  readonly canRetry?: true;
  /**
   * Set if the actor is parked (paused) because of this step: when the function was replayed with the stored copy of the
   * step's error, it behaved differently than with the original error. `retry({ accept })` lets the function continue.
   */
  readonly canAccept?: true;
}

/**
 * The progress of a function from `fromSteps`. These fields are present only while the actor has such a function that hasn't
 * finished.
 */
export interface StepsProgress {
  /**
   * The most relevant step, which the `text` of `waiting()` also mentions. That is a failed step if there is one, otherwise
   * the one that has run the longest, and otherwise the one that continues next.
   */
  readonly step?: StepStatus;
  /**
   * Up to 200 steps. Those that have ended come first, in the order in which they ended. If there are more, the oldest
   * finished steps are left out.
   */
  readonly steps?: readonly StepStatus[];
  /** How many steps are missing from `steps`, which lists at most 200. */
  readonly stepsOmitted?: number;
  /** Why the steps couldn't be read, for example because that took more than 2.5 s. */
  readonly stepsError?: string;
}
