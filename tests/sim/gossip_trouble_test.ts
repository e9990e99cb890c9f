/**
 * Sockets that crash and interfaces that disappear.
 *
 * @module
 */
import assert from "node:assert/strict";
import { heartbeatMsMax } from "../../actors/topology/beacon.ts";
import { probeMs, probesMax, quietMs } from "../../actors/socket.ts";
import { intensityDefault } from "../../src/otp/mod.ts";
import { backoffMsMax } from "../../src/protocol/general/backoff.ts";
import {
  type Cluster,
  cluster,
  isComplete,
  known,
  reported,
} from "../support/sim_cluster.ts";
import { scenario } from "../support/sim_scenario.ts";

scenario(
  "sockets that crash at random times are restarted, and no actor is left over",
  async (seed) => {
    await using formed = await cluster(5, { seed });
    const { sim, members } = formed;
    const victim = members[0]!;
    const crashes = 20;
    for (let i = 0; i < crashes; i++) {
      // Far enough apart for the restart budget of three in five seconds.
      const pause = intensityDefault.withinMs / intensityDefault.restarts;
      sim.advance(pause * (1 + sim.random.next()));
      assert.equal(victim.host.breakSockets(), 1, "one socket, no orphan");
      sim.advance(0);
      assert.equal(victim.host.openSockets.length, 1, "restarted at once");
    }
    assert.equal(reported(victim, "supervisor_gave_up").length, 0);
    assert.equal(restartsOf(formed, "topologies/gossip/socket"), crashes);
    sim.advance(2 * heartbeatMsMax);
    assert.ok(isComplete(formed));
  },
);

scenario(
  "a socket that exceeds its restart budget ends its topology, then the branch, then the node",
  async (seed) => {
    await using formed = await cluster(2, { seed });
    const { sim, members: [victim, other] } = formed;
    let crashes = 0;
    while (
      !reported(victim!, "supervisor_gave_up").some(isRoot) && crashes < 200
    ) {
      sim.advance(sim.random.next() * 10);
      crashes += victim!.host.breakSockets();
    }
    const { restarts } = intensityDefault;
    assert.equal(crashes, (restarts + 1) ** 3, "each level spends its budget");
    await assert.rejects(victim!.node.closed, /node gave up|root gave up/);
    assert.equal(
      victim!.host.openSockets.length,
      0,
      "nothing is left after the root",
    );
    sim.advance(20_000);
    assert.deepEqual(known(other!, "silent"), [victim!.name]);
  },
);

scenario(
  "a node recovers when its interface disappears and returns, with or without an error",
  async (seed) => {
    await using formed = await cluster(3, { seed });
    const { sim, members: [victim] } = formed;
    sim.advance(heartbeatMsMax + 100);
    const kind = sim.random.next();
    if (kind < 0.3) victim!.host.setInterface("down");
    else if (kind < 0.6) victim!.host.setInterface("deleted");
    else victim!.host.deafen();
    sim.advance(quietMs * 2 + probeMs * probesMax + 1_000);
    if (kind < 0.6) {
      assert.ok(
        reported(victim!, "socket_refused").length > 0,
        "it reports the problem",
      );
    } else assert.ok(isComplete(formed), "it renews a lost membership");
    assert.deepEqual(reported(victim!, "actor_crashed"), []);
    victim!.host.setInterface("up");
    sim.advance(backoffMsMax + 2 * heartbeatMsMax);
    assert.ok(isComplete(formed), "it recovers");
  },
);

function restartsOf({ members }: Cluster, actor: string): number {
  return members.flatMap((member) => reported(member, "actor_restarted"))
    .filter((event) => "actor" in event && event.actor === actor).length;
}

function isRoot(event: object): boolean {
  return "actor" in event && event.actor === "root";
}
