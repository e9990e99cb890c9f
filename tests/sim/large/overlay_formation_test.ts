/**
 * A large overlay. With a hundred nodes, each seed takes a million steps of statecharts.
 *
 * @module
 */
import assert from "node:assert/strict";
import {
  assertInvariants,
  lostMembers,
  overlayCluster,
  secondsUntilComplete,
} from "../../support/overlay_cluster.ts";
import { isFullRun, scenario } from "../../support/sim_scenario.ts";

const nodeCount = isFullRun ? 100 : 20;

scenario(
  `${nodeCount} nodes of an overlay find each other at 10 % loss`,
  async (seed) => {
    await using formed = await overlayCluster(nodeCount, {
      seed,
      conditions: { lossRate: 0.1, delayMsMax: 20 },
    });
    const seconds = secondsUntilComplete(formed, 12);
    assert.ok(seconds <= 11, `complete after ${seconds} s`);
    assert.deepEqual(lostMembers(formed), []);
    await assertInvariants(formed);
  },
  { count: 2 },
);
