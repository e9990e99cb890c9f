/**
 * Tells a node that restarts, as in a rolling deployment, from one that is missing.
 *
 * @module
 */
import type { NodeEvent } from "../../api/events.ts";
import { AgeMap } from "../../protocol/general/age_map.ts";

/** Time for which a node may be absent after it has closed its connection, in ms. */
const restartMs = 30_000;

/** Nodes whose departure is remembered. */
const nodesMax = 4_096;

/** Reasons that say only that the node isn't running, or that its address has gone with it. */
const absence =
  /^(not_registered|(epmd_)?(refused|closed|reset|timed_out|unreachable|not_found))$/;

export class Restarts {
  readonly #hasClosed = new AgeMap<boolean>(nodesMax);

  note(event: NodeEvent): void {
    if (event.type !== "node_down") return;
    this.#hasClosed.set(event.node, event.reason === "connection_closed");
  }

  /** For how long this failure to connect is normal. */
  graceMs({ node, detail }: { node: string; detail: string }): number {
    return this.#hasClosed.get(node) && absence.test(detail) ? restartMs : 0;
  }
}
