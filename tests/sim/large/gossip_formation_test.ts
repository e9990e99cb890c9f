/**
 * Many production nodes discover each other.
 *
 * @module
 */
import assert from "node:assert/strict";
import { heartbeatMsMax } from "../../../actors/topology/beacon.ts";
import { LAN } from "../../../src/sim/mod.ts";
import {
  cluster,
  isComplete,
  known,
  reported,
} from "../../support/sim_cluster.ts";
import { isFullRun, scenario } from "../../support/sim_scenario.ts";

const nodes = isFullRun ? 50 : 25;

scenario(
  `${nodes} nodes discover each other within one heartbeat interval plus the delay`,
  async (seed) => {
    await using formed = await cluster(nodes, { seed });
    formed.sim.advance(heartbeatMsMax + LAN.delayMsMax);
    for (const member of formed.members) {
      const others = formed.members.filter((other) => other !== member);
      assert.deepEqual(known(member), others.map(({ name }) => name).sort());
      assert.deepEqual(reported(member, "actor_crashed"), []);
    }
  },
);

scenario(
  `${nodes} nodes discover each other within a minute at 20 % loss`,
  async (seed) => {
    const conditions = {
      lossRate: 0.2,
      duplicateRate: 0.02,
      reorderRate: 0.05,
      delayMsMax: 50,
    };
    await using formed = await cluster(nodes, { seed, conditions });
    // Check once a second: checking after every datagram would cost more than the datagrams.
    let seconds = 0;
    while (!isComplete(formed) && seconds < 60) {
      formed.sim.advance(1_000);
      seconds++;
    }
    assert.ok(isComplete(formed), `not complete after ${seconds} s`);
  },
);
