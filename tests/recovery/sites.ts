/**
 * Simulated nodes with a store each, so that events between them wait in outboxes.
 *
 * @module
 */
import { type Node, startNode } from "rookery";
import { type DurableStore, MemoryStore } from "rookery/durable";
import { type Simulation, simulation } from "rookery/sim";

export const secret = "32_random_characters__not_a_word";

export function range(length: number): number[] {
  return Array.from({ length }, (_, n) => n);
}

export class Sites implements AsyncDisposable {
  readonly sim: Simulation = simulation({ seed: 1 });
  readonly #nodes: Node[] = [];

  async start(store: DurableStore = new MemoryStore()): Promise<Node> {
    const ip = `10.0.0.${this.#nodes.length + 1}`;
    const connect = this.#nodes.map(({ name }) => name);
    const node = await this.sim.settle(startNode({
      name: `site@${ip}`,
      topologies: {},
      warnings: false,
      distribution: { cookie: secret, connect },
      durable: { store },
    }, this.sim.host(ip)));
    this.#nodes.push(node);
    return node;
  }

  /** Makes so many calls at once. */
  async burst(
    count: number,
    call: (n: number) => Promise<unknown>,
  ): Promise<void> {
    await this.sim.settle(Promise.all(range(count).map(call)));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.sim.settle(Promise.all(this.#nodes.map((node) => node.stop())));
  }
}
