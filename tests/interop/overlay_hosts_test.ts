/**
 * Several nodes on one host, several overlays in one node, and nodes that end.
 *
 * @module
 */
import assert from "node:assert/strict";
import { Capture } from "../support/capture.ts";
import { needs } from "../support/needs.ts";
import { type Host, segment } from "../support/netns.ts";
import type { NodeProcess } from "../support/node_process.ts";
import { inSoak, takingTurns } from "../support/soak.ts";
import {
  assertNoFault,
  assertNoticed,
  decodeAll,
  key,
  port,
  publish,
  received,
  refusalOf,
  sentBy,
  shortThresholds,
  startClient,
  startNode,
} from "./overlay_lan.ts";

const ignore = needs("ip", "tcpdump");

/** The gate has one of these ways to share a host. */
const inTurn = takingTurns("overlay hosts", 3);

Deno.test({
  name:
    "an overlay on loopback ignores other hosts, also after a neighbour has joined its group",
  ignore,
}, async () => {
  await using lan = await segment(2);
  const [here, there] = [lan.host(0), lan.host(1)];
  const onLoopback = (name: string, local_port: number) => {
    const { lan } = multicastNode(name, here, { local_port });
    const multicast = { ...lan.multicast, local_iface_address: "127.0.0.1" };
    return startNode(here, { lan: { ...lan, multicast } });
  };
  await using local = onLoopback("local", 7_001);
  await local.waitFor("overlay_started");
  await using neighbour = startNode(here, multicastNode("neighbour", here));
  await using _far = startNode(there, multicastNode("far", there));
  await neighbour.waitFor("member_in", { member: "far" });
  // Its datagrams reach `local` after those of `far`.
  await using _second = onLoopback("second", 7_002);
  await local.waitFor("member_in", { member: "second" });
  assert.equal(membersOf(local).length, 1);
});

Deno.test(
  inTurn({
    name:
      "two nodes on one host can share the group's port, if the second has another local_port",
    ignore,
  }),
  async () => {
    await using lan = await segment(1);
    const host = lan.host(0);
    await using first = startNode(host, multicastNode("first", host));
    await first.waitFor("overlay_started");
    assert.match(
      await refusalOf(host, multicastNode("refused", host)),
      /port 6667 is already in use\. Choose another with multicast\.local_port/,
    );

    const local_port = 7_667;
    await using second = startNode(
      host,
      multicastNode("second", host, { local_port }),
    );
    await Promise.all([
      second.waitFor("member_in", { member: "first" }),
      first.waitFor("member_in", { member: "second" }),
    ]);
    const greeting = { eventTypes: ["greeting"], publishes: "greeting" };
    await using a = startClient(host, { name: "a", ...greeting });
    await using b = startClient(host, {
      name: "b",
      port: 54_322,
      bridgePort: local_port,
      ...greeting,
    });
    await Promise.all([a.waitFor("subscribed"), b.waitFor("subscribed")]);
    await publishUntilReceived(a, b);
    await publishUntilReceived(b, a);
    for (const texts of [received(a), received(b)]) {
      assert.equal(
        new Set(texts).size,
        texts.length,
        "each event arrives once",
      );
    }
    assertNoFault(first, second, a, b);
  },
);

Deno.test(
  inTurn({
    name:
      "a client that sends to the overlay's port gets replies from that port",
    ignore,
  }),
  async () => {
    await using lan = await segment(1);
    const host = lan.host(0);
    await using node = startNode(host, multicastNode("node", host));
    await node.waitFor("overlay_started");
    const greeting = { eventTypes: ["greeting"], publishes: "greeting" };
    // The client fails if a datagram comes from another port.
    await using direct = startClient(host, {
      name: "direct",
      bridgePort: port,
      ...greeting,
    });
    await using bridged = startClient(host, {
      name: "bridged",
      port: 54_322,
      ...greeting,
    });
    await Promise.all([
      direct.waitFor("subscribed"),
      bridged.waitFor("subscribed"),
    ]);
    await publishUntilReceived(direct, bridged);
    await publishUntilReceived(bridged, direct);
    assertNoFault(node, direct, bridged);
  },
);

Deno.test(
  inTurn({
    name: "a node can join several overlays, each with its own members",
    ignore,
  }),
  async () => {
    await using lan = await segment(2);
    const settings = (host: Host) => {
      const local_iface_address = host.address;
      const seeds = ["10.77.0.1"];
      return {
        one: {
          member_name: `one@${host.address}`,
          port,
          symmetric_key: "the key of overlay one",
          multicast: { ip: "239.255.77.4", local_iface_address },
        },
        two: {
          member_name: `two@${host.address}`,
          port: 6_700,
          symmetric_key: "the key of overlay two",
          multicast: { ip: "239.255.77.5", local_iface_address },
        },
        three: {
          member_name: `three@${host.address}`,
          port: 6_800,
          symmetric_key: "the key of overlay three",
          ip: host.address,
          racks: { default: seeds },
        },
      };
    };
    await using first = startNode(lan.host(0), settings(lan.host(0)));
    await first.waitFor("overlay_started", { overlay: "three" });
    await using second = startNode(lan.host(1), settings(lan.host(1)));
    for (const overlay of ["one", "two", "three"]) {
      await first.waitFor("member_in", {
        overlay,
        member: `${overlay}@10.77.0.2`,
      });
      await second.waitFor("member_in", {
        overlay,
        member: `${overlay}@10.77.0.1`,
      });
    }
    assert.equal(membersOf(first).length, 3);
    assert.equal(membersOf(second).length, 3);
    assertNoFault(first, second);
  },
);

// In the gate, overlay_unicast_test.ts kills a real node, and sim/overlay_trouble_test.ts many.
Deno.test(
  inSoak({
    name: "a killed node is in quarantine and then unreachable",
    ignore,
  }),
  async () => {
    await using lan = await segment(2);
    const [hostA, hostB] = [lan.host(0), lan.host(1)];
    await using a = startNode(
      hostA,
      multicastNode("a", hostA, {}, shortThresholds),
    );
    await using b = startNode(
      hostB,
      multicastNode("b", hostB, {}, shortThresholds),
    );
    await a.waitFor("member_in", { member: "b" });
    b.process.kill("SIGKILL");
    await assertNoticed(a, "b");
    assertNoFault(a);
  },
);

// In the gate, overlay_leave_test.ts checks this.
Deno.test(
  inSoak({
    name: "a node that is stopped leaves its overlay at once",
    ignore,
  }),
  async () => {
    await using lan = await segment(2);
    const [hostA, hostB] = [lan.host(0), lan.host(1)];
    await using capture = await Capture.start(hostA, `udp port ${port}`);
    await using a = startNode(hostA, multicastNode("a", hostA));
    await using b = startNode(hostB, multicastNode("b", hostB));
    await a.waitFor("member_in", { member: "b" });
    const { code } = await b.interrupt();
    assert.equal(code, 0);
    await a.waitFor("member_out", { member: "b" });
    // tcpdump prints the whole datagram when the next one arrives.
    await capture.until((all) =>
      decodeAll(sentBy(hostB.address, all)).some(({ opened: { type } }) =>
        type === "digestExit"
      )
    );
    assertNoFault(a, b);
  },
);

function multicastNode(
  member_name: string,
  { address: local_iface_address }: { readonly address: string },
  more: { readonly local_port?: number } = {},
  settings: object = {},
) {
  const ip = "239.255.77.3";
  const multicast = { ip, local_iface_address, ...more };
  const common = { member_name, port, symmetric_key: key };
  return { lan: { ...common, ...settings, multicast } };
}

/** Publishes until the other client receives an event. The nodes may not know its subscription at first. */
async function publishUntilReceived(
  from: NodeProcess,
  to: NodeProcess,
): Promise<void> {
  for (let attempt = 1; attempt < 20; attempt++) {
    publish(from);
    const arrived = to.waitFor("received", {}, 500);
    if (await arrived.then(() => true, () => false)) return;
  }
  assert.fail("no event arrived");
}

function membersOf({ events }: NodeProcess): readonly unknown[] {
  return events.filter(({ event }) => event === "member_in");
}
