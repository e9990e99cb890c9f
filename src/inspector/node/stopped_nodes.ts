/**
 * Tells the nodes that have stopped from those that were lost. Both close their connections, but on a node that stops, the
 * inspector's process ends before that, and a monitor reports its end.
 *
 * @module
 */
import type { Monitor } from "../../api/erlang.ts";
import type { NodeView } from "../../api/node.ts";
import { Atom } from "../../wire/etf/mod.ts";

/** Nodes that are remembered, as many as the page shows. */
const stoppedMax = 64;

export class StoppedNodes {
  readonly #monitor: (node: string) => Monitor;
  /** The monitored nodes, each with the start of its connection. Monitors end with their connections. */
  readonly #monitored = new Map<string, number>();
  readonly #stopped = new Set<string>();

  /** @param monitor Monitors the inspector's process on a node. */
  constructor(monitor: (node: string) => Monitor) {
    this.#monitor = monitor;
  }

  /** Monitors the connected nodes from now on, and returns the names of those that have stopped. */
  among(
    connected: readonly Pick<NodeView, "node" | "sinceMs">[],
  ): readonly string[] {
    const before = new Map(this.#monitored);
    this.#monitored.clear();
    for (const { node, sinceMs } of connected) {
      this.#monitored.set(node, sinceMs);
      if (before.get(node) === sinceMs) continue;
      this.#stopped.delete(node);
      void this.#monitor(node).down.then(({ reason }) => {
        if (reason instanceof Atom && reason.name === "shutdown") {
          this.#add(node);
        }
      });
    }
    return [...this.#stopped];
  }

  #add(node: string): void {
    this.#stopped.add(node);
    const [oldest] = this.#stopped;
    if (this.#stopped.size > stoppedMax) this.#stopped.delete(oldest!);
  }
}
