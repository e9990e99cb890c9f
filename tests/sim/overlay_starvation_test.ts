/**
 * A dead member is noticed in time under any load.
 *
 * @module
 */
import assert from "node:assert/strict";
import { membersSweepMs } from "../../actors/overlay/members.ts";
import type { Simulation } from "../../src/sim/mod.ts";
import { Secret } from "../../src/wire/gossiperl/mod.ts";
import { codecOf } from "../support/overlay_client_sim.ts";
import {
  assertInvariants,
  bridgePort,
  group,
  key,
  lostMembers,
  overlayCluster,
  type OverlayNode,
  rawSocket,
} from "../support/overlay_cluster.ts";
import { scenario } from "../support/sim_scenario.ts";
import vectors from "../vectors/gossiperl-hostile.json" with { type: "json" };

const foreignPerSecond = 200;

scenario(
  "200 unrelated digests a second and constant polling don't delay the detection of a dead member",
  async (seed) => {
    await using formed = await overlayCluster(2, {
      seed,
      settings: {
        cipher: "aes-256-cbc",
        quarantine_after: 4,
        max_quarantined: 2,
      },
    });
    const { sim, nodes } = formed;
    const [victim, ...others] = nodes;
    sim.advance(5_000 + sim.random.next() * 2_000);
    const stop = startTraffic(sim, others);
    sim.advance(1_000);
    const lastSeenAtMs = new Map(
      others.map((node) => [node, lastSeenAt(node, victim!)]),
    );
    formed.kill(victim!);
    const untilMs = sim.clock.nowMs() + 7_500;
    while (sim.clock.nowMs() < untilMs) {
      sim.advance(100);
      for (const { node } of others) node.overlays.members("rooks");
    }
    stop();
    for (const node of others) {
      const atMs = lastSeenAtMs.get(node)!;
      const [quarantined] = changesOf(node, "member_quarantine", victim!);
      const [unreachable] = changesOf(node, "member_unreachable", victim!);
      assertWithin(quarantined?.atMs, atMs + 4_000, node.name);
      assertWithin(unreachable?.atMs, atMs + 6_000, node.name);
    }
    assert.deepEqual(lostMembers(formed), []);
    await assertInvariants(formed);
  },
);

/** Sends digests of unrelated nodes, and many requests of clients. Returns a function that ends this. */
function startTraffic(
  sim: Simulation,
  nodes: readonly OverlayNode[],
): () => void {
  const codec = codecOf(sim.host("10.66.6.6"), key);
  const remote = rawSocket(sim);
  const sockets = nodes.map(({ address }) => rawSocket(sim, address));
  const secret = new Secret(vectors.secret);
  const digest = (name: string, port: number) =>
    codec.seal({
      type: "digest",
      id: "00000000-0000-4000-8000-000000000002",
      digest: { type: "digest", name, port, heartbeat: 1, id: "x", secret },
    });
  let i = 0;
  let timer: object;
  const next = () => {
    remote.send(digest(`foreign-${i++ % 50}`, 7), group);
    for (const socket of sockets) {
      const port = 9_999;
      socket.send(digest(`poller`, port), {
        address: "127.0.0.1",
        port: bridgePort,
      });
    }
    timer = sim.clock.setTimeout(next, 1_000 / foreignPerSecond);
  };
  next();
  return () => {
    sim.clock.clearTimeout(timer);
    for (const socket of [remote, ...sockets]) socket.close();
  };
}

function lastSeenAt({ node }: OverlayNode, { name }: OverlayNode): number {
  const members = node.overlays.members("rooks");
  return members.find((member) => member.name === name)!.lastSeenAtMs;
}

function changesOf(
  { events }: OverlayNode,
  type: "member_quarantine" | "member_unreachable",
  { name }: OverlayNode,
) {
  return events.filter((event) => event.type === type && event.member === name);
}

function assertWithin(
  atMs: number | undefined,
  dueMs: number,
  name: string,
): void {
  assert.ok(atMs !== undefined, `${name} noticed`);
  assert.ok(
    atMs >= dueMs && atMs <= dueMs + Math.max(membersSweepMs, 1_000),
    `${name}: ${atMs - dueMs} ms after`,
  );
}
