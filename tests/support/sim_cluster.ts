/**
 * A cluster of simulated production nodes.
 *
 * @module
 */
import assert from "node:assert/strict";
import type { NodeEvent } from "../../mod.ts";
import { type RunningNode, runNode } from "../../src/node.ts";
import {
  type SimHost,
  type Simulation,
  simulation,
  type SimulationOptions,
} from "../../src/sim/mod.ts";
import type { NodeSettings } from "../../src/protocol/settings/node.ts";

/** A node and its events. */
export interface Member {
  readonly name: string;
  /** Address of its host. */
  readonly address: string;
  /** Its host, on which tests cause failures. */
  readonly host: SimHost;
  readonly node: RunningNode;
  /** All events so far. */
  readonly events: readonly NodeEvent[];
}

/** Production nodes with a shared virtual clock. */
export interface Cluster extends AsyncDisposable {
  readonly sim: Simulation;
  /** The nodes, ordered by address. The type always has three, so that tests need no checks. */
  readonly members: readonly [Member, Member, Member, ...Member[]];
}

/** The settings of a cluster's nodes: one group, in which they announce themselves. */
export const announcing: NodeSettings = {
  topologies: { gossip: { announce: true, multicast_addr: "233.252.1.32" } },
};

/**
 * Starts `count` nodes, `n1@10.0.0.1` and so on. If the settings have a name, it replaces the part before the `@`.
 * Stopping them checks that nothing is left open.
 */
export async function cluster(
  count: number,
  options: SimulationOptions,
  settings: NodeSettings = announcing,
): Promise<Cluster> {
  const sim = simulation(options);
  const started = Array.from({ length: count }, (_, index) => {
    const address = addressOf(index);
    const name = `${settings.name ?? `n${index + 1}`}@${address}`;
    const events: NodeEvent[] = [];
    const onEvent = (event: NodeEvent) => void events.push(event);
    const node = runNode(
      { ...settings, name },
      { world: sim.host(address), onEvent },
    );
    const host = sim.network.host(address);
    return { name, address, host, events, node };
  });
  sim.advance(0);
  const members = await Promise.all(
    started.map(async (member) => ({ ...member, node: await member.node })),
  );
  return {
    sim,
    members: members as unknown as Cluster["members"],
    async [Symbol.asyncDispose]() {
      for (const { node } of members) await node.stop();
      assert.deepEqual(sim.network.openSockets(), [], "sockets were left open");
      // Datagrams are still delivered after their senders have ended.
      sim.advance(1_000);
      assert.equal(sim.clock.timersWaiting, 0, "timers were left behind");
    },
  };
}

/** Names of the peers that `member` sees in this state. */
export function known(
  member: Member,
  state: "alive" | "silent" = "alive",
): readonly string[] {
  return member.node.peers().filter((peer) => peer.state === state)
    .map((peer) => peer.node).sort();
}

/** Whether all nodes receive each other's heartbeats. */
export function isComplete({ members }: Pick<Cluster, "members">): boolean {
  return members.every((member) => known(member).length >= members.length - 1);
}

/** Events of one type. */
export function reported(
  { events }: Member,
  type: NodeEvent["type"],
): readonly NodeEvent[] {
  return events.filter((event) => event.type === type);
}

function addressOf(index: number): string {
  return `10.0.${Math.floor(index / 250)}.${(index % 250) + 1}`;
}
