/**
 * The current problems of a node, as viewers receive them.
 *
 * @module
 */
import type { AnyRef } from "../../otp/mod.ts";

/** What shows the subject of a problem. Without any field, the view of the cluster does. */
export interface ProblemLink {
  /** A tab of that view. */
  readonly tab?: string;
  /** One of the node's own actors. */
  readonly path?: string;
  /** The name, path or type of any actor, which the page looks up. */
  readonly actor?: string;
}

export interface ProblemRow {
  readonly kind: string;
  readonly severity: "critical" | "warning";
  readonly subject: string;
  readonly link: ProblemLink;
  /** The cause, and what to do. */
  readonly text: string;
  /** Not a date, because the clocks of nodes differ. */
  readonly ageMs: number;
  readonly count: number;
  /** Shared by a node's rows that are alike, such as the errors from one place in the code. */
  readonly lane: number;
  readonly stack?: readonly string[] | undefined;
}

export interface ProblemTable {
  readonly rows: readonly ProblemRow[];
  /** The number of rows beyond the limit. */
  readonly unlisted: number;
}

export interface NodeProblems extends ProblemTable {
  readonly node: string;
  /** Why the node's table is missing. */
  readonly unknown?: string;
}

/** By the root actor of a node, so that `inspectSystem` finds the table too. */
export const problemTables: WeakMap<AnyRef, () => Promise<ProblemTable>> =
  new WeakMap();
