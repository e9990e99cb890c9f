/**
 * Lets what happens within a step depend on whether that step stays: an answer leaves only then, and what XState has done at
 * once is taken back otherwise.
 *
 * @module
 */
import { perProcess } from "./per_process.ts";
import { turnTakers } from "./witness.ts";

type Listener = (hasSucceeded: boolean) => void;

interface Step {
  /** Whether it is the step of a saved or durable actor, which surrounds those of its machines and can undo them all. */
  readonly isWhole: boolean;
  listeners: Listener[] | undefined;
}

/** Those on the stack, the innermost last. */
const steps = perProcess("stepEnds", [] as Step[]);

/** Calls `listener` when the present step ends. Outside a step, it calls that at once. */
export function onStepEnd(listener: Listener): void {
  const step = steps.at(-1);
  if (!step) listener(true);
  else if (step.listeners) step.listeners.push(listener);
  else step.listeners = [listener];
}

export function beginStep(isWhole: boolean = false): void {
  steps.push({ isWhole, listeners: undefined });
}

/** If the `system` is that of a saved or durable actor, success depends on the whole step of that actor. */
export function endStep(hasSucceeded: boolean, system?: object): void {
  const { listeners } = steps.pop()!;
  if (!listeners) return;
  // Not the next step on the stack: that may be the failed one of a child, whose error this step has handled.
  const whole = hasSucceeded && system && turnTakers.has(system) &&
    steps.findLast(({ isWhole }) => isWhole);
  for (const listener of listeners) {
    if (whole) (whole.listeners ??= []).push(listener);
    else listener(hasSucceeded);
  }
}

/** How many actors are in the middle of their start, their stop, or the effects of a step. */
export let busy = 0;

/** Lets what `run` does count as part of a step. */
export function asPartOfStep<Result>(run: () => Result): Result {
  busy++;
  try {
    return run();
  } finally {
    busy--;
  }
}
