/**
 * Sends hostile packets to multicast and unicast overlays. Some of them crash real gossiperl nodes.
 *
 * @module
 */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { needs } from "../support/needs.ts";
import { type Host, segment } from "../support/netns.ts";
import type { NodeProcess } from "../support/node_process.ts";
import { takingTurns } from "../support/soak.ts";
import {
  assertNoFault,
  key,
  port,
  publish,
  received,
  startClient,
  startGossiperlNode,
  startNode,
} from "./overlay_lan.ts";
import { hostilePackets } from "./overlay_hostile_sender.ts";

const ignore = needs("ip");

const group = "239.255.77.6";

const sender = fileURLToPath(
  new URL("overlay_hostile_sender.ts", import.meta.url),
);

/** Name of the receiver in the vectors. */
const member_name = "node-1";

/** Some of the expected refusals. */
const refusals = [
  "wrong_key",
  "truncated",
  "missing_field",
  "wrong_secret",
  "not_local",
];

/** The gate has one kind of overlay. */
const inTurn = takingTurns("overlay hostile", 2);

Deno.test(
  inTurn({
    name:
      "a multicast overlay refuses hostile packets and still serves its members",
    ignore,
  }),
  async () => {
    assert.ok(hostilePackets.length > 50);
    await using lan = await segment(3);
    const [host, peerHost, attacker] = [lan.host(0), lan.host(1), lan.host(2)];
    await using peer = startGossiperlNode(peerHost, {
      name: "gossiperl",
      group,
    });
    await peer.waitFor("ready");
    const multicast = { ip: group, local_iface_address: host.address };
    await using node = startNode(host, {
      lan: { member_name, port, symmetric_key: key, multicast },
    });
    await using js = startClient(host, {
      name: "js",
      eventTypes: ["greeting"],
      publishes: "greeting",
    });
    await using other = startClient(host, {
      name: "other",
      port: 54_322,
      eventTypes: ["greeting"],
    });
    await Promise.all([
      node.waitFor("member_in", { member: "gossiperl" }),
      js.waitFor("subscribed"),
      other.waitFor("subscribed"),
    ]);
    await attack(host, "127.0.0.1", port + 1);
    // These packets can crash a gossiperl node.
    await peer[Symbol.asyncDispose]();
    await attack(attacker, host.address, port);

    await assertServes(node, js);
    publish(js);
    await other.waitFor("received", { type: "greeting" });
    assert.deepEqual(received(other), ["js 1"]);
    assertRefused(node);
    assertNoFault(node, js, other);
    assert.equal((await node.interrupt()).code, 0);
  },
);

Deno.test(
  inTurn({
    name:
      "a unicast overlay refuses hostile packets and still serves its members",
    ignore,
  }),
  async () => {
    await using lan = await segment(2);
    const [host, attacker] = [lan.host(0), lan.host(1)];
    await using node = startNode(host, {
      lan: { member_name, port, symmetric_key: key, ip: "0.0.0.0" },
    });
    await using js = startClient(host, { name: "js", bridgePort: port });
    await js.waitFor("ack");
    await attack(host, "127.0.0.1", port);
    await attack(attacker, host.address, port);
    await assertServes(node, js);
    assertRefused(node);
    assertNoFault(node, js);
    assert.equal((await node.interrupt()).code, 0);
  },
);

function attack(from: Host, address: string, port: number): Promise<string> {
  const program = [Deno.execPath(), "run", "--allow-net", sender];
  return from.run([...program, address, `${port}`]);
}

/** Asserts that the next two digests of a client are answered. */
async function assertServes(node: NodeProcess, js: NodeProcess): Promise<void> {
  await node.waitFor("digests_refused");
  js.forget();
  await js.waitFor("ack");
  await js.waitFor("ack");
}

function assertRefused({ events }: NodeProcess): void {
  const reasons = events.filter(({ event }) => event === "digests_refused").map(
    ({ reason }) => reason,
  );
  for (const reason of refusals) {
    assert.ok(reasons.includes(reason), `${reason} among ${reasons}`);
  }
}
