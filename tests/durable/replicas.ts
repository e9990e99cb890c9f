/**
 * Whole nodes that share nothing but a store, on the simulated clock.
 *
 * @module
 */
import { type AnyActors, type Node, type NodeEvent, startNode } from "rookery";
import { type DurableStore, MemoryStore } from "rookery/durable";
import { type Simulation, simulation } from "rookery/sim";
import { mortalStore } from "../support/store_link.ts";

export class Replicas<Actors extends object = AnyActors>
  implements AsyncDisposable {
  readonly sim: Simulation = simulation({ seed: 1 });
  readonly store: MemoryStore = new MemoryStore();
  readonly events: NodeEvent[] = [];
  readonly #nodes: Node<Actors>[] = [];

  readonly #killed = new Set<number>();

  /** The first one has the address 10.0.0.1. */
  async start(store: DurableStore = this.store): Promise<Node<Actors>> {
    const at = this.#nodes.length;
    const node = await this.sim.settle(startNode<Actors>(
      {
        topologies: {},
        durable: { store: mortalStore(store, () => !this.#killed.has(at)) },
      },
      this.sim.host(`10.0.0.${at + 1}`),
    ));
    this.#nodes.push(node);
    node.events.subscribe((event) => this.events.push(event));
    return node;
  }

  kill(node: Node<Actors>): void {
    const at = this.#nodes.indexOf(node);
    this.#killed.add(at);
    this.sim.network.host(`10.0.0.${at + 1}`).kill();
  }

  /** The events of a type, as JSON. */
  reported(type: NodeEvent["type"]): readonly string[] {
    return this.events.filter((event) => event.type === type).map((event) =>
      JSON.stringify(event)
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const alive = this.#nodes.filter((_, at) => !this.#killed.has(at));
    await this.sim.settle(Promise.all(alive.map((node) => node.stop())));
  }
}
