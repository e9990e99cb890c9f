/**
 * Nodes whose date is changed, or that sleep like a laptop.
 *
 * @module
 */
import assert from "node:assert/strict";
import { connectOverlay, type OverlayClient } from "../../mod.ts";
import {
  assertComplete,
  bridgePort,
  key,
  lostMembers,
  overlayCluster,
  type OverlayNode,
} from "../support/overlay_cluster.ts";
import { cluster, isComplete, type Member } from "../support/sim_cluster.ts";
import { connecting, isMesh } from "../support/sim_distribution.ts";
import { isFullRun, scenario } from "../support/sim_scenario.ts";

const hourMs = 3_600_000;

/** Joins the overlay through `node`, like a program on its host. */
function join({ world }: OverlayNode, name: string): Promise<OverlayClient> {
  return connectOverlay({
    port: bridgePort,
    member_name: name,
    symmetric_key: key,
    secret: "its own",
    answer_within: 5,
  }, world);
}

scenario(
  "after a node's date was changed, clients can join, and no member is lost",
  async (seed) => {
    await using formed = await overlayCluster(4, { seed });
    const { sim, nodes } = formed;
    sim.advance(6_000);
    const [node] = nodes;
    let count = 0;
    for (const skewMs of [hourMs, -hourMs]) {
      node!.world.skewMs = skewMs;
      sim.advance(100);
      const joining = join(node!, `client-${++count}`);
      const [client] = await Promise.all([joining, sim.advanceAsync(6_000)]);
      assert.equal(client.state, "connected");
      const [member] = node!.node.overlays.members("rooks")
        .filter(({ local }) => local);
      const agoMs = sim.clock.nowMs() + skewMs - member!.lastSeenAtMs;
      assert(agoMs >= 0 && agoMs < 5_000, `last seen ${agoMs} ms ago`);
      await sim.advanceAsync(30_000);
      assert.equal(client.state, "connected");
      assertComplete(nodes, "afterwards");
      assert.deepEqual(lostMembers(formed), []);
      const closing = client.close();
      await sim.advanceAsync(1_000);
      await closing;
    }
  },
);

scenario(
  "a node that slept for ten minutes doesn't report silent peers when it wakes, and returns",
  async (seed) => {
    await using formed = await overlayCluster(isFullRun ? 4 : 3, { seed });
    const { sim, nodes } = formed;
    sim.advance(6_000 + sim.random.next() * 2_000);
    const sleeper = nodes[0]!;
    const { clock } = sim.host(sleeper.address);
    const before = sleeper.events.length;
    clock.sleep();
    sim.advance(600_000);
    clock.wake();
    sim.advance(20_000);
    assertComplete(nodes, "afterwards");
    const lost = sleeper.events.slice(before)
      .filter(({ type }) => type.startsWith("member_"));
    assert.deepEqual(lost, []);
  },
);

scenario(
  "nodes that slept at the same time keep their peers and connections",
  async (seed) => {
    await using formed = await cluster(3, { seed }, connecting());
    const { sim, members } = formed;
    assert(sim.runUntil(() => isMesh(formed) && isComplete(formed), 30_000));
    sim.advance(sim.random.next() * 20_000);
    const clocks = members.map(({ address }) => sim.host(address).clock);
    const before = members.map(({ events }) => events.length);
    for (const clock of clocks) clock.sleep();
    sim.advance(600_000);
    for (const clock of clocks) clock.wake();
    sim.advance(10_000);
    const lost = members.flatMap(({ events }: Member, index) =>
      events.slice(before[index]).filter(({ type }) =>
        /^(peer_silent|peer_forgotten|node_down)$/.test(type)
      )
    );
    assert.deepEqual(lost, []);
  },
);
