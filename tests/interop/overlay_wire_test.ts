/**
 * Captures every datagram of two Rookery nodes and their clients, and decodes them with the reference implementation.
 *
 * @module
 */
import assert from "node:assert/strict";
import { addressHex, Capture } from "../support/capture.ts";
import { needs } from "../support/needs.ts";
import { segment } from "../support/netns.ts";
import {
  assertDatagramStyle,
  assertNoFault,
  decodeAll,
  type DecodedDatagram,
  key,
  localAckBytesMax,
  port,
  publish,
  received,
  remoteAckBytesMax,
  startClient,
  startNode,
} from "./overlay_lan.ts";
import { someOf } from "../support/sim_scenario.ts";

const ignore = needs("ip", "tcpdump");

interface Family {
  readonly family: string;
  readonly group: string;
  readonly loopback: string;
  /** The setting for the interface of a host. */
  readonly iface: (host: { readonly address: string }) => string;
  readonly any: string;
  /** TTL of the datagrams of each node. Deno ignores the setting for IPv6, and uses 1. */
  readonly hops: readonly [number, number];
}

/** Only Deno ignores `ttl` for IPv6. */
const ipv6Hops: Family["hops"] = Deno.env.get("ROOKERY_ON_NODE")
  ? [4, 9]
  : [1, 1];

const families: readonly Family[] = [
  {
    family: "IPv4",
    group: "239.255.77.2",
    loopback: "127.0.0.1",
    iface: ({ address }) => address,
    any: "0.0.0.0",
    hops: [4, 9],
  },
  {
    family: "IPv6",
    group: "ff05::77:2",
    loopback: "::1",
    iface: () => "eth0",
    any: "::",
    hops: ipv6Hops,
  },
  {
    family: "IPv6 on the link",
    group: "ff02::77:2",
    loopback: "::1",
    iface: () => "fe80::1%eth0",
    any: "::",
    hops: ipv6Hops,
  },
];

const chosen = someOf("groups", families);

for (const { family, group, loopback, iface, any, hops } of chosen) {
  Deno.test({
    name:
      `nodes and clients send only valid gossiperl datagrams over ${family}`,
    ignore,
  }, async () => {
    await using lan = await segment(2);
    const [hostA, hostB] = [lan.host(0), lan.host(1)];
    await using onA = await Capture.start(hostA);
    await using onB = await Capture.start(hostB);
    const settings = (
      member_name: string,
      host: { address: string },
      ttl?: number,
    ) => {
      const local_iface_address = iface(host);
      const multicast = { ip: group, local_iface_address, ttl };
      const lan = { member_name, port, symmetric_key: key, multicast };
      return { lan };
    };
    await using nodeA = startNode(hostA, settings("node-a", hostA));
    await using nodeB = startNode(hostB, settings("node-b", hostB, 9));
    if (hops[0] !== 4) {
      await nodeA.waitFor("overlay_warning", { setting: "multicast.ttl" });
    }
    await nodeA.waitFor("member_in", { member: "node-b", local: false });
    await nodeB.waitFor("member_in", { member: "node-a", local: false });
    const both = { loopback, publishes: "greeting" };
    await using a = startClient(hostA, {
      name: "a",
      eventTypes: ["greeting", "member_in"],
      ...both,
    });
    await using b = startClient(hostB, {
      name: "b",
      eventTypes: ["greeting"],
      ...both,
    });
    await Promise.all([a.waitFor("subscribed"), b.waitFor("subscribed")]);
    await using c = startClient(hostA, {
      name: "c",
      port: 54_322,
      eventTypes: ["greeting"],
      ...both,
    });
    await a.waitFor("event", { type: "member_in", member: "c" });
    await c.waitFor("subscribed");

    const hasSubscriptionsOf =
      (origin: string) => (seen: readonly DecodedDatagram[]) =>
        seen.some(({ opened: { fields, padding } }) =>
          fields.name === origin &&
          new TextDecoder().decode(padding).includes("greeting")
        );
    await onA.until((all) => hasSubscriptionsOf("node-b")(decodeAll(all)));
    await onB.until((all) => hasSubscriptionsOf("node-a")(decodeAll(all)));

    publish(a);
    const [toB, toC] = await Promise.all([
      b.waitFor("received", { type: "greeting" }),
      c.waitFor("received", { type: "greeting" }),
    ]);
    assert.equal(toB.id, toC.id, "the envelope keeps its id");
    await a.waitFor("acknowledged", { id: toB.id });
    publish(b);
    const { id } = await c.waitFor("received");
    await a.waitFor("received", { id });
    // Copies would arrive within another round.
    a.forget();
    await a.waitFor("ack");
    assert.deepEqual([a, b, c].map(received), [
      ["b 1"],
      ["a 1"],
      ["a 1", "b 1"],
    ]);
    assertNoFault(nodeA, nodeB, a, b, c);

    const seen = decodeAll(onA.datagrams);
    const isLoopback = ({ from, to }: DecodedDatagram) =>
      from === addressHex(loopback) && to === addressHex(loopback);
    const fromBridge = seen.filter((it) =>
      isLoopback(it) && it.fromPort === port + 1
    );
    const toGroup = seen.filter(({ to }) => to === addressHex(group));
    const fromClients = seen.filter((it) =>
      isLoopback(it) && it.toPort === port + 1
    );
    const direct = seen.filter((it) =>
      it.toPort === port && !toGroup.includes(it)
    );
    assert.deepEqual(
      [...new Set(direct.map(({ opened }) => opened.id))],
      ["-"],
      "only frames take unicast",
    );
    const others = seen.length - fromBridge.length - toGroup.length -
      fromClients.length - direct.length;
    assert.equal(others, 0, "all datagrams use the two ports");
    assertDatagramStyle([...fromBridge, ...toGroup, ...direct]);

    const [hopsOfA, hopsOfB] = hops;
    // With IPv6, the kernel may choose a link-local address.
    const addressesOfA = new Set([
      addressHex(hostA.address),
      addressHex(hostA.address6),
      ...toGroup.filter(({ from, opened }) =>
        from.startsWith("fe80") && opened.fields.name === "node-a"
      ).map(({ from }) => from),
    ]);
    const isOfA = ({ from }: DecodedDatagram) => addressesOfA.has(from);
    for (const datagram of toGroup) {
      const { ttl, fromPort, toPort } = datagram;
      assert.deepEqual(
        { ttl, fromPort, toPort },
        {
          ttl: isOfA(datagram) ? hopsOfA : hopsOfB,
          fromPort: port,
          toPort: port,
        },
      );
    }
    for (
      const { payload, opened: { type, fields } } of [...toGroup, ...fromBridge]
    ) {
      if (type !== "digestAck") continue;
      const [own] = fields.membership as Record<string, unknown>[];
      assert.equal(own!.member_name, fields.name, "a node lists itself first");
      assert.equal(own!.member_ip, any);
      assert.equal(own!.member_port, port);
      assert.ok(payload.length <= remoteAckBytesMax);
    }
    for (const { payload, opened } of fromBridge) {
      if (opened.type === "digestAck") {
        assert.ok(payload.length <= localAckBytesMax);
      }
    }
    assert.deepEqual(typesOf(toGroup), [
      "digest",
      "digestAck",
      "digestForwardedAck",
    ]);
    assert.deepEqual(typesOf(fromBridge), [
      "digestAck",
      "digestEvent",
      "digestForwardedAck",
      "digestSubscribeAck",
      "greeting",
    ]);
    const shared = JSON.stringify(
      [...toGroup, ...direct].map((
        { opened },
      ) => [opened.fields, new TextDecoder().decode(opened.padding)]),
    );
    assert.ok(
      !shared.includes("member_in"),
      "built-in events don't leave the host",
    );
    assert.doesNotMatch(
      shared,
      /[abc]-secret/,
      "clients' secrets don't leave the host",
    );
  });
}

function typesOf(seen: readonly DecodedDatagram[]): readonly string[] {
  return [...new Set(seen.map(({ opened: { type } }) => type))].sort();
}
