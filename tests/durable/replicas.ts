/**
 * Whole nodes that share nothing but a store, on the simulated clock.
 *
 * @module
 */
import { type AnyActors, type Node, type NodeEvent, startNode } from "rookery";
import { type DurableStore, MemoryStore } from "rookery/durable";
import { type Simulation, simulation } from "rookery/sim";

export class Replicas<Actors extends object = AnyActors>
  implements AsyncDisposable {
  readonly sim: Simulation = simulation({ seed: 1 });
  readonly store: MemoryStore = new MemoryStore();
  readonly events: NodeEvent[] = [];
  readonly #nodes: Node<Actors>[] = [];

  /** The first one has the address 10.0.0.1. */
  async start(store: DurableStore = this.store): Promise<Node<Actors>> {
    const node = await this.sim.settle(startNode<Actors>(
      {
        topologies: {},
        durable: { store },
      },
      this.sim.host(`10.0.0.${this.#nodes.length + 1}`),
    ));
    this.#nodes.push(node);
    node.events.subscribe((event) => this.events.push(event));
    return node;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.sim.settle(Promise.all(this.#nodes.map((node) => node.stop())));
  }
}
