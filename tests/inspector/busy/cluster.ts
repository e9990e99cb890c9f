/**
 * Simulated nodes on which code takes exactly the time that a test gives it.
 *
 * @module
 */
import assert from "node:assert/strict";
import type { Node, NodeSettings } from "rookery";
import { MemoryStore } from "rookery/durable";
import type { BusyAnswer } from "../../../src/protocol/busy.ts";
import { activityText } from "../../../src/protocol/busy_text.ts";
import { replaceStopwatch } from "../../support/stopwatch.ts";
import { Cluster, reader } from "../recent/cluster.ts";

export class BusyCluster extends Cluster {
  readonly #store = new MemoryStore();
  #heldMs = 0;
  #cpuMs = 0;

  /** Holds the event loop without CPU time, as a pause of the process does. */
  readonly block = (ms: number): true => {
    this.#heldMs += ms;
    return true;
  };

  readonly compute = (ms: number): true => {
    this.#cpuMs += ms;
    return this.block(ms);
  };

  /** All such nodes share one thread, so the actors of one are other code for the rest. */
  async startTimed(settings: NodeSettings = {}): Promise<Node> {
    const { clock } = this.sim, durable = { store: this.#store };
    const node = await this.start({ durable, ...settings });
    const startMs = clock.nowMs();
    replaceStopwatch(node, {
      nowMs: () => clock.nowMs() - startMs + this.#heldMs,
      cpuMs: () => this.#cpuMs,
      later(fire, delayMs) {
        const timer = clock.setTimeout(fire, delayMs);
        return () => clock.clearTimeout(timer);
      },
    });
    return node;
  }

  async poll(viewer = "test", isLast = false): Promise<BusyAnswer> {
    const response = await this.request(reader, "busy", { viewer, isLast });
    assert.equal(response.status, 200);
    return await response.json();
  }

  /** Measures `during` and the two seconds after it. */
  async measure(during: () => unknown): Promise<BusyAnswer> {
    await this.sim.advanceAsync(2_000);
    await this.poll();
    await this.sim.settle(Promise.resolve(during()));
    await this.sim.advanceAsync(2_000);
    return await this.poll("test", true);
  }
}

/** The milliseconds of each row that has any, by a text such as `cart/1 add`. */
export function timesIn({ rows, nodes }: BusyAnswer): Record<string, number> {
  const times: Record<string, number> = {};
  for (const row of rows) {
    const { measuredMs } = nodes.find(({ node }) => node === row.node)!;
    const ms = Math.round(row.share * measuredMs!);
    if (ms > 0) times[`${row.actors} ${activityText(row)}`] = ms;
  }
  return times;
}
