/**
 * Decides whether the source that XState reports for an event tells a reader who sent it. The page uses the same rule
 * for steps without a `sender`.
 *
 * @module
 */

/** Whether the source only passes on what others have sent to an actor of the program. */
export function isRelayed(sourcePath: string, receiverPath: string): boolean {
  return sourcePath === "distribution/processes" &&
    receiverPath.startsWith("actors/");
}

/** Whether XState has generated the name of an actor or a logic, such as `x:420` or `0.board.running`. */
export function isGenerated(name: string): boolean {
  return /^(x:\d+$|\d+\.\D|xstate\.invoke\.)/.test(name);
}
