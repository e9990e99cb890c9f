/**
 * Overlays that differ only in their group stay apart, although either may get the unicast to their port.
 *
 * @module
 */
import assert from "node:assert/strict";
import { startNode } from "../../mod.ts";
import { LAN, simulation } from "../../src/sim/mod.ts";
import { scenario } from "../support/sim_scenario.ts";
import { gathered, multicast, textField, values } from "./worlds.ts";

scenario(
  "groups with one port and key share no member or event",
  async (seed) => {
    const sim = simulation({ seed }), members = [];
    sim.network.setConditions({ lossRate: sim.random.next() * 0.2 });
    for (const host of [1, 2]) {
      for (const group of sim.random.next() < 0.5 ? [1, 2] : [2, 1]) {
        const office = multicast({
          member_name: `${group} on ${host}`,
          multicast: { ip: `239.1.2.${group}`, local_port: 7000 + group },
        });
        const node = await sim.settle(
          startNode(
            { topologies: {}, overlays: { office } },
            sim.host(`10.0.0.${host}`),
          ),
        );
        const received = gathered(node.overlays.subscribe("office", ["chat"]));
        members.push({ node, group: String(group), received });
      }
    }
    for (let round = 0; round < 3; round++) {
      await sim.advanceAsync(3_000);
      for (const { node, group } of members) {
        node.overlays.publish("office", "chat", textField(group));
      }
    }
    sim.network.setConditions(LAN);
    await sim.advanceAsync(3_000);
    for (const { node, group, received } of members) {
      assert.deepEqual(values(received), Array(6).fill(group));
      assert.equal(node.overlays.members("office").length, 1);
    }
  },
  { count: 8 },
);
