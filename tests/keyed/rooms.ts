/**
 * Simulated nodes for tests of keyed actors in memory, and a room for them to host.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import type { NodeEvent, NodeSettings } from "rookery";
import { simulation } from "rookery/sim";
import { runNode } from "../../src/node.ts";
import { connecting } from "../support/sim_distribution.ts";
import { room } from "./room.ts";

export { add, keysUpTo, room } from "./room.ts";

export class Nodes {
  readonly sim: ReturnType<typeof simulation>;
  /** Of all nodes. */
  readonly events: NodeEvent[] = [];
  readonly #nodes: any[] = [];

  constructor(seed = 1) {
    this.sim = simulation({ seed });
  }

  /** Starts the next node, with a cookie unless the settings say otherwise. */
  async start(settings: NodeSettings = connecting()): Promise<any> {
    const address = `10.0.0.${this.#nodes.length + 1}`;
    const node = await this.settle(
      runNode(
        { name: `n@${address}`, topologies: {}, ...settings },
        {
          world: this.sim.host(address),
          onEvent: (event) => this.events.push(event),
        },
      ),
    );
    this.#nodes.push(node);
    return node;
  }

  /** Starts a node that hosts `room` in memory, and waits until it is ready. */
  async host(
    machine: any = room,
    options: object = {},
    settings?: NodeSettings,
  ): Promise<any> {
    const node = await this.start(settings);
    node.host("room", machine, { store: false, ...options });
    await this.until(() => node.health().isReady);
    return node;
  }

  async settle<Value>(work: Promise<Value>): Promise<Value> {
    let isSettled = false;
    work.then(() => isSettled = true, () => isSettled = true);
    await this.until(() => isSettled);
    return await work;
  }

  async until(holds: () => boolean): Promise<void> {
    assert.ok(
      await this.sim.clock.runUntilAsync(holds, 60_000),
      `never: ${holds}`,
    );
  }

  async pass(ms: number): Promise<void> {
    await this.settle(
      new Promise<void>((end) => this.sim.clock.setTimeout(end, ms)),
    );
  }

  /** Resolves to the simulated time that the work takes, in ms. */
  async timeOf(work: Promise<unknown>): Promise<number> {
    const beganMs = this.sim.clock.nowMs();
    await this.settle(work);
    return this.sim.clock.nowMs() - beganMs;
  }

  /** The events of a type so far, without their type and time. */
  seen(wanted: NodeEvent["type"]): any[] {
    return this.events.filter(({ type }) => type === wanted)
      .map(({ type: _, atMs: __, ...rest }) => rest);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.settle(Promise.all(this.#nodes.map((node) => node.stop())));
  }
}

/** Makes all keys move to a new node with this machine. */
export async function handOver(
  all: Nodes,
  from: any,
  machine: any,
  options = {},
) {
  const next = await all.host(machine, options);
  await all.settle(from.stop());
  return next;
}
