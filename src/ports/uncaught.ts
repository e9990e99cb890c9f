/**
 * Notices uncaught exceptions without handling them.
 *
 * @module
 */

let count: number | undefined;

/** The uncaught exceptions of this process since the first call. */
export function uncaughtCount(): number {
  if (count === undefined) {
    // A simulation in a browser has no process.
    globalThis.process?.on?.("uncaughtExceptionMonitor", () => count!++);
  }
  return count ??= 0;
}
