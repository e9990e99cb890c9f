/**
 * Hostile packets and names from one host don't affect the others.
 *
 * @module
 */
import assert from "node:assert/strict";
import { heartbeatMsMax } from "../../actors/topology/beacon.ts";
import { backoffMsMax } from "../../src/protocol/general/backoff.ts";
import type { Simulation } from "../../src/sim/mod.ts";
import { encodeHeartbeat } from "../../src/wire/libcluster/heartbeat.ts";
import {
  announcing,
  cluster,
  isComplete,
  known,
  reported,
} from "../support/sim_cluster.ts";
import { isFullRun, scenario } from "../support/sim_scenario.ts";
import vectors from "../vectors/libcluster.json" with { type: "json" };

const madeUpNames = 10_000;

/** All hostile packets, and the made-up names. */
const packets = [
  ...[...vectors.hostile_plain, ...vectors.hostile_secret]
    .map(({ hex }) => Uint8Array.fromHex(hex)),
  ...Array.from(
    { length: madeUpNames },
    (_, i) => encodeHeartbeat(`made-up-${i}@10.66.6.6`),
  ),
];

scenario(
  "a flood of hostile packets and made-up names doesn't affect known peers",
  async (seed) => {
    await using formed = await cluster(isFullRun ? 5 : 3, { seed });
    const { sim, members } = formed;
    flood(sim);
    sim.advance(60_000);
    assert.ok(isComplete(formed), "no known peer was evicted");
    for (const member of members) {
      assert.deepEqual(reported(member, "actor_crashed"), []);
      const madeUp = known(member).length + known(member, "silent").length -
        (members.length - 1);
      // 64 for each minute that has started, and those in the hostile packets.
      assert.ok(madeUp <= 2 * 64, `${madeUp} made-up names`);
      assert.ok(reported(member, "datagrams_refused").length > 0);
    }
  },
);

scenario(
  "a new node is discovered during a flood",
  async (seed) => {
    await using formed = await cluster(2, { seed }, announcing);
    const { sim, members: [first, late] } = formed;
    late!.host.setInterface("down");
    sim.advance(40_000);
    flood(sim);
    sim.advance(1_000);
    late!.host.setInterface("up");
    sim.advance(backoffMsMax + heartbeatMsMax);
    assert.ok(known(first!).includes(late!.name));
  },
);

/** Sends `packets` from a separate host, spread over half a minute. */
function flood({ host, clock, random }: Simulation): void {
  const group = { address: "233.252.1.32", port: 45_892 };
  const socket = host("10.66.6.6").udp.open(
    {
      address: "0.0.0.0",
      port: 0,
      shared: false,
      broadcast: false,
      receiveBytesMax: 1_500,
    },
    { bound() {}, datagram() {}, failed() {} },
  );
  for (const packet of packets) {
    const delayMs = random.next() * 30_000;
    clock.setTimeout(() => socket.send(packet, group), delayMs);
  }
  clock.setTimeout(() => socket.close(), 31_000);
}
