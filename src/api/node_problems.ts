/**
 * A node's problems as programs see them.
 *
 * @module
 */

/** Something that is wrong with a node. */
export interface NodeProblem {
  /** Identifies the problem for as long as it lasts. A running node never uses an id twice. */
  readonly id: number;
  /**
   * The kind of problem, such as `store_failed`. docs/reference/problems.md has a runbook for each kind. Later releases may
   * add kinds.
   */
  readonly kind: string;
  readonly severity: "critical" | "warning";
  /** The part of the node that the problem affects, as text for people to read. */
  readonly subject: string;
  /** The cause, and what to do. Its wording may change. */
  readonly text: string;
  /** When the problem began, in ms since the Unix epoch. */
  readonly sinceMs: number;
  /** How often the problem has occurred. */
  readonly count: number;
  /**
   * The stack trace of an error in your code. The node's events about a problem omit the stack trace, because anyone with
   * read-only access to the HTTP API can stream those events.
   */
  readonly stack?: readonly string[];
}

/** @internal A problem has entered the node's table, has changed its severity, or has left the table. It may be critical from its start. */
export interface ProblemNotification {
  readonly type: "problem_started" | "problem_changed" | "problem_ended";
  readonly problem: NodeProblem;
}

/**
 * Resolves to the current problems of a node, the critical ones first. It waits up to 2 s for the store to count the parked
 * actors, which have failed and wait for `retry()`.
 *
 * In the node's events, each problem has a `problem_started` and a `problem_ended` with the same `problem.id`, and a
 * `problem_changed` whenever its `severity` changes. It can be critical from its start. In a flood of problems, only some are
 * reported. A stopping node sends no `problem_ended`, and ids start over after a restart.
 *
 * @example
 * ```ts ignore
 * import { problemsOf, startNode } from "rookery";
 *
 * const node = await startNode();
 * for (const { severity, subject, text } of await problemsOf(node)) console.log(severity, subject, text);
 * ```
 *
 * @throws {TypeError} If `node` is not the result of `startNode`.
 */
export async function problemsOf(
  node: { health(): unknown },
): Promise<readonly NodeProblem[]> {
  const read: unknown = Reflect.get(Object(node), "problems");
  if (typeof read === "function") return await read.call(node);
  throw new TypeError(
    "The argument of problemsOf must be the result of startNode()",
  );
}
