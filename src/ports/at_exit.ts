/**
 * Last steps before the process exits. All share one listener, since Node warns of more than ten.
 *
 * @module
 */

const steps = new Set<() => void>();
const runAll = (): void => steps.forEach((step) => step());

/** Returns a function that removes the step. Browsers, where the tour runs, have no `process`. */
export function atExit(step: () => void): () => void {
  if (steps.add(step).size === 1) globalThis.process?.on?.("exit", runAll);
  return () => {
    steps.delete(step);
    if (steps.size === 0) globalThis.process?.off?.("exit", runAll);
  };
}
