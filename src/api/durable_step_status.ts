/**
 * How far a function from `fromSteps` has come.
 *
 * @module
 */

/**
 * The status of one step of a function from `fromSteps`. Times are in ms since the Unix epoch. REST and `--json` write the
 * fields in snake case, such as `since_ms`.
 *
 * Other nodes and the CLI see a step as running only after it has run for two seconds, when its status is written to the
 * store. A shorter step is normally written only once, when it ends.
 */
export interface StepStatus {
  readonly name: string;
  /**
   * The name, in `setup({ actors })`, of the `fromSteps` function that contains this step. If the function was passed
   * directly to `node.host`, this is the name of the actor type.
   */
  readonly work: string;
  readonly status: "running" | "pausing" | "failed" | "done";
  /**
   * The number of the attempt that is running. If no attempt is running, this is the number of the last failed attempt.
   * The field is absent if `status` is `done`.
   */
  readonly attempt?: number;
  /** How many attempts the step's policy allows. */
  readonly attempts?: number;
  /** The text of the latest error. */
  readonly error?: string;
  /** When the running attempt started, in ms since the Unix epoch. */
  readonly sinceMs?: number;
  /** When the next attempt starts, in ms since the Unix epoch. Set while `status` is `pausing`. */
  readonly atMs?: number;
  /** Set if the step has failed, and a plain `retry()` won't repeat it. To repeat it, call `retry({ step: name })`. */
  readonly isFinal?: true;
  /** Set if you can currently run this step again with `retry({ step })`. */
  readonly canRetry?: true;
  /**
   * Set if you can resume the parked actor by calling `retry({ accept: name })` with this step's name.
   *
   * When a `fromSteps` function is replayed, a step that failed earlier throws a stored copy of its error. The copy may
   * lack the error's class, so a test such as `error instanceof Declined` can send the function down another branch. If
   * the function then skips a step that it called before, Rookery parks the actor. `accept` lets the function continue
   * on the new branch.
   */
  readonly canAccept?: true;
}

/**
 * The progress of a function from `fromSteps`. These fields are present only while the actor has such a function that hasn't
 * finished.
 */
export interface StepsProgress {
  /**
   * The most relevant step, which the `text` of `waiting()` also mentions. If the function has failed, this is the step
   * that caused the failure. Otherwise it is the longest-running step. If no step is running, it is the step whose next
   * attempt is due first.
   */
  readonly step?: StepStatus;
  /**
   * The function's steps. Steps that have ended come first, in the order in which they ended. If there are more than 200
   * steps, the oldest finished steps are left out.
   */
  readonly steps?: readonly StepStatus[];
  /** How many steps are missing from `steps`, which lists at most 200. */
  readonly stepsOmitted?: number;
  /** Why the steps couldn't be read, for example because that took more than 2.5 s. */
  readonly stepsError?: string;
}
