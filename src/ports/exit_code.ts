/**
 * Gives a process the exit code 1 if it ends because its node has failed.
 *
 * A failed node ends the loops that read from it, such as those over a subscription or over a group's `changes()`. A program that
 * consists of such a loop would exit with 0, and a service manager that restarts only after a failure would leave it down.
 *
 * @module
 */

/** The listener for the latest failure. */
let setCode: (() => void) | undefined;

/**
 * Watches a node that has just started. A program that starts a node has recovered from any earlier failure.
 *
 * @param isHandled Whether the program deals with the failure itself, and therefore chooses its own exit code.
 */
export function exitWithFailureOf(
  closed: Promise<void>,
  isHandled: () => boolean,
): void {
  forgetFailure();
  closed.catch(() => {
    forgetFailure();
    setCode = (): void => {
      if (!isHandled()) globalThis.process.exitCode ??= 1;
    };
    // `exit()` doesn't emit this event, so a program that calls it keeps its code.
    globalThis.process?.on?.("beforeExit", setCode);
  });
}

function forgetFailure(): void {
  if (setCode) globalThis.process?.off?.("beforeExit", setCode);
  setCode = undefined;
}
