/**
 * Reports the changes of the table of problems. Each problem starts once, may change its severity, and ends once.
 *
 * @module
 */
import type { NodeProblem, ProblemNotification } from "../api/node_problems.ts";

export class ProblemChanges {
  /** By id, those that have started and not ended. */
  readonly #open = new Map<number, NodeProblem>();
  readonly #publish: (event: ProblemNotification) => void;

  constructor(publish: (event: ProblemNotification) => void) {
    this.#publish = publish;
  }

  has(id: number): boolean {
    return this.#open.has(id);
  }

  set(problem: NodeProblem): void {
    const known = this.#open.get(problem.id);
    this.#open.set(problem.id, problem);
    if (known?.severity === problem.severity) return;
    const type = known ? "problem_changed" : "problem_started";
    this.#publish({ type, problem });
  }

  end(id: number): void {
    const problem = this.#open.get(id);
    this.#open.delete(id);
    if (problem) this.#publish({ type: "problem_ended", problem });
  }

  /** Ends all other problems. */
  replaceAll(problems: readonly NodeProblem[]): void {
    const current = new Set(problems.map(({ id }) => id));
    for (const id of this.#open.keys()) if (!current.has(id)) this.end(id);
    for (const problem of problems) this.set(problem);
  }
}
