/**
 * Last steps before the process exits. All share one listener, since Node warns of more than ten.
 *
 * @module
 */

const steps = new Set<() => void>();
const runAll = (): void => steps.forEach((step) => step());

/** `Deno.exit()` emits no `exit`, only `unload`. */
const deno = "Deno" in globalThis
  ? globalThis as unknown as EventTarget
  : undefined;

/** Returns a function that removes the step, which may run twice. Browsers, where the tour runs, have no `process`. */
export function atExit(step: () => void): () => void {
  if (steps.add(step).size === 1) {
    globalThis.process?.on?.("exit", runAll);
    deno?.addEventListener("unload", runAll);
  }
  return () => {
    steps.delete(step);
    if (steps.size > 0) return;
    globalThis.process?.off?.("exit", runAll);
    deno?.removeEventListener("unload", runAll);
  };
}
