/**
 * Hostile packets from many hosts crash no node, and no member is lost.
 *
 * @module
 */
import assert from "node:assert/strict";
import { attack } from "../support/overlay_attack.ts";
import {
  assertComplete,
  assertInvariants,
  liveNodes,
  lostMembers,
  overlayCluster,
} from "../support/overlay_cluster.ts";
import { scenario } from "../support/sim_scenario.ts";

/** The hostile packets have this format. The default cipher would refuse those from other hosts unread. */
const settings = { cipher: "aes-256-cbc" } as const;

scenario(
  "hostile packets have no effect while a node dies and a partition heals",
  async (seed) => {
    await using formed = await overlayCluster(5, {
      seed,
      settings,
      conditions: { lossRate: 0.1 },
      eventTypes: ["move"],
    });
    const { sim, nodes } = formed;
    const clients = nodes.map((node) => formed.client(node, ["move"]));
    sim.advance(5_000);
    attack(sim, nodes, 90_000);
    sim.advance(5_000);
    clients[0]!.publish("move", "one");
    nodes[1]!.node.overlays.publish("rooks", "move", []);
    sim.advance(5_000);
    const victim = nodes.at(-1)!;
    formed.kill(victim);
    sim.advance(35_000);
    assertComplete(liveNodes(formed), "while a node is dead");
    assert.deepEqual(lostMembers(formed), []);
    await assertInvariants(formed);
    sim.network.partition([[nodes[0]!.address, nodes[1]!.address]]);
    sim.advance(40_000);
    sim.network.heal();
    sim.advance(20_000);
    assertComplete(liveNodes(formed), "after the partition");
    for (const client of clients.slice(0, -1)) {
      const own = client === clients[0] ? 1 : 0;
      assert.equal(client.envelopes.size, 2 - own, client.name);
    }
    for (const { delivered, name } of liveNodes(formed)) {
      assert.equal(delivered.size, 2, name);
    }
    await assertInvariants(formed);
  },
);

scenario(
  "a node reported as gone by an attacker returns, at the latest when the attacker is silent",
  async (seed) => {
    // The names in the hostile packets.
    const nameOf = (index: number) => `node-${index + 1}`;
    await using formed = await overlayCluster(3, { seed, nameOf, settings });
    const { sim, nodes } = formed;
    sim.advance(5_000);
    attack(sim, nodes, 20_000);
    sim.advance(20_000);
    const quarantineMs = 20_000;
    const roundMs = 2_000;
    sim.advance(quarantineMs + 3 * roundMs);
    assertComplete(nodes, "afterwards");
    await assertInvariants(formed);
  },
);
