/**
 * Production nodes form a cluster: one connection for each pair, whichever side starts.
 *
 * @module
 */
import assert from "node:assert/strict";
import { heartbeatMsMax } from "../../actors/topology/beacon.ts";
import { cluster } from "../support/sim_cluster.ts";
import {
  configuredOnly,
  connecting,
  eventsOf,
  isMesh,
  nodeChanges,
  nodesOf,
} from "../support/sim_distribution.ts";
import { isFullRun, scenario } from "../support/sim_scenario.ts";

const nodeCount = isFullRun ? 8 : 5;

scenario(
  `${nodeCount} nodes that discover each other are connected within one heartbeat interval`,
  async (seed) => {
    await using formed = await cluster(nodeCount, { seed }, connecting());
    formed.sim.advance(heartbeatMsMax + 1_000);
    assert.ok(isMesh(formed), "a connection is missing");
    // Ticks continue, so no node counts as lost.
    formed.sim.advance(100_000);
    for (const member of formed.members) {
      const others = formed.members.filter((other) => other !== member);
      assert.deepEqual(
        [...nodeChanges(member.events)].sort(),
        others.map(({ name }) => `node_up ${name}`).sort(),
      );
      assert.deepEqual(eventsOf(member, "actor_crashed"), []);
      assert.deepEqual(eventsOf(member, "connect_node_error"), []);
    }
  },
);

scenario(
  "two nodes that connect to each other at once get one connection",
  async (seed) => {
    const conditions = { delayMsMax: 50 };
    await using formed = await cluster(
      2,
      { seed, conditions },
      configuredOnly(),
    );
    const { sim, members: [a, b] } = formed;
    const first = a.node.connect(b.name);
    // At any time during the other's handshake, or before or after it.
    sim.advance(sim.random.next() * 250);
    const second = b.node.connect(a.name);
    sim.advance(20_000);
    await Promise.all([first, second]);
    assert.deepEqual(nodeChanges(a.events), [`node_up ${b.name}`]);
    assert.deepEqual(nodeChanges(b.events), [`node_up ${a.name}`]);
    const [atA] = a.node.nodes();
    const [atB] = b.node.nodes();
    assert.notEqual(atA?.direction, atB?.direction);
  },
);

scenario(
  "a configured node is always connected, even if it starts late, stops and returns",
  async (seed) => {
    await using formed = await cluster(
      2,
      { seed },
      configuredOnly({ connect: ["n2@10.0.0.2"] }),
    );
    const { sim, members: [a, b] } = formed;
    sim.advance(1_000);
    assert.deepEqual(nodesOf(a), [b.name]);
    assert.equal(await disconnectFrom(a.name), true);
    assert.deepEqual(nodesOf(a), []);
    sim.advance(5_000);
    assert.deepEqual(nodesOf(a), [b.name]);

    async function disconnectFrom(name: string): Promise<boolean> {
      const parted = b!.node.disconnect(name);
      sim.advance(100);
      return await parted;
    }
  },
);

scenario("a hidden node is connected, and reported as hidden", async (seed) => {
  const settings = connecting({ hidden: true });
  await using formed = await cluster(2, { seed }, settings);
  formed.sim.advance(heartbeatMsMax + 1_000);
  for (const { node } of formed.members) {
    assert.deepEqual(node.nodes().map(({ hidden }) => hidden), [true]);
  }
});
