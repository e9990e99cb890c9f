/**
 * A node that repeats one envelope forever.
 *
 * @module
 */
import assert from "node:assert/strict";
import { encodeEnvelope } from "../../src/wire/gossiperl/mod.ts";
import { codecOf } from "../support/overlay_client_sim.ts";
import {
  assertComplete,
  assertInvariants,
  group,
  key,
  lostMembers,
  overlayCluster,
  rawSocket,
  reported,
} from "../support/overlay_cluster.ts";
import { scenario } from "../support/sim_scenario.ts";

scenario(
  "packets of a flooding node are dropped above the rate limit, and reported once a minute",
  async (seed) => {
    await using formed = await overlayCluster(2, {
      seed,
      settings: { cipher: "aes-256-cbc" },
      eventTypes: ["move"],
    });
    const { sim, nodes } = formed;
    sim.advance(5_000);
    const flood = rawSocket(sim);
    const codec = codecOf(sim.host("10.66.6.6"), key);
    const payload = new Uint8Array([0]);
    const id = "00000000-0000-4000-8000-000000000001";
    const bytes = encodeEnvelope({ payloadType: "move", payload, id });
    const packet = codec.seal({ type: "relay", bytes });
    let acks = 0;
    const unwatch = sim.network.watch(({ what, from }) => {
      if (what === "sent" && from.address !== "10.66.6.6") acks++;
    });
    const seconds = 130;
    for (let second = 0; second < seconds; second++) {
      const isBurst = second % 30 === 0;
      for (let i = 0; i < (isBurst ? 500 : 1); i++) flood.send(packet, group);
      acks = 0;
      sim.advance(1_000);
      // One acknowledgement for each packet, and their own digests.
      assert.ok(acks >= nodes.length, "still acknowledged");
      assert.ok(acks <= nodes.length * (1 + 8), `${acks} answers`);
    }
    unwatch();
    flood.close();
    for (const node of nodes) {
      const reports = reported(node, "sender_limited");
      assert.ok(
        reports.length >= 1 && reports.length <= 3,
        `${reports.length}`,
      );
      for (const { sender } of reports) assert.match(sender, /^10\.66\.6\.6 /);
      reports.slice(1).forEach(({ atMs }, place) =>
        assert.ok(atMs - reports[place]!.atMs >= 60_000, "once a minute")
      );
    }
    assertComplete(nodes, "during the flood");
    assert.deepEqual(lostMembers(formed), []);
    await assertInvariants(formed);
    for (const { delivered } of nodes) assert.equal(delivered.size, 1);
  },
);
