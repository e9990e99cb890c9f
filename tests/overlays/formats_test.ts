/**
 * Packets between hosts are authenticated. Clients on loopback may use gossiperl's format.
 *
 * @module
 */
import assert from "node:assert/strict";
import { defineOverlay, type OverlaySettings } from "../../mod.ts";
import { sentence } from "../../src/cli/event_text.ts";
import type { Endpoint } from "../../src/ports/world.ts";
import { open } from "../support/gossiperl_reference.ts";
import { SimClient } from "../support/overlay_client_sim.ts";
import recorded from "../vectors/gossiperl.json" with { type: "json" };
import { cbc, type Place, Worlds } from "./worlds.ts";

const office = defineOverlay<{ type: "chat"; text: string }>("office");
const group = { address: "224.0.0.251", port: 6666 };
const key = "v3JElaRswYgxOt4b";

/** The settings in gossiperl's curl command. */
const remote: OverlaySettings = {
  multicast: { ip: group.address, ttl: 4, local_iface_address: "0.0.0.0" },
  port: group.port,
  symmetric_key: key,
};
const unicast = { ip: "10.0.0.1", port: 6666, symmetric_key: key };

function socketAt(
  { sim }: Worlds,
  host: string,
  at: Endpoint,
  groups: readonly string[] = [],
) {
  const received: { bytes: Uint8Array; from: Endpoint }[] = [];
  const socket = sim.host(host).udp.open({
    ...at,
    shared: true,
    broadcast: false,
    receiveBytesMax: 65_507,
    ...groups.length > 0 && { multicast: { groups, ttl: 1 } },
  }, {
    bound() {},
    failed: ({ message }) => assert.fail(message),
    datagram: (bytes, from) => received.push({ bytes: bytes.slice(), from }),
  });
  return {
    received,
    send: (bytes: Uint8Array, to: Endpoint) => socket.send(bytes, to),
    [Symbol.dispose]: () => socket.close(),
  };
}

const namesIn = ({ node }: Place): string[] =>
  node.overlays.members("office").map(({ name }) => name);

const refusalsAt = ({ events }: Place) =>
  events.filter((event) => event.type === "digests_refused");

/** The first digest that each of gossiperl's real clients has sent. */
const clientDigests = ["js", "jvm", "erlang"].map((client) => {
  const { wire_hex, fields } = recorded.vectors.find((it) =>
    it.producer.startsWith(`gossiperl-client-${client}`) &&
    it.payload_type === "digest"
  )!;
  const { name, port } = fields as { name: string; port: number };
  return { name, port, bytes: Uint8Array.fromHex(wire_hex) };
});

Deno.test("with a port, repeated packets don't keep a dead member reachable", async () => {
  await using world = new Worlds();
  const hub = await world.node("10.0.0.1", remote);
  await world.node("10.0.0.2", { ...remote, member_name: "alarm" });
  const anywhere = { address: "0.0.0.0", port: group.port };
  using other = socketAt(world, "10.0.0.9", anywhere, [group.address]);
  await world.sim.advanceAsync(10_000);
  assert.deepEqual(namesIn(hub), ["alarm"]);
  const heard = other.received.filter(({ from }) =>
    from.address === "10.0.0.2"
  );
  world.sim.network.partition([["10.0.0.2"]]);
  for (let second = 0; second < 40; second++) {
    other.send(heard[second % heard.length]!.bytes, group);
    await world.sim.advanceAsync(1_000);
  }
  assert.equal(hub.node.overlays.members("office")[0]!.state, "unreachable");
});

for (
  const [place, settings, port] of [
    ["the bridge", remote, 6667],
    ["the group's port", remote, 6666],
    ["a unicast overlay", unicast, 6666],
  ] as const
) {
  Deno.test(`gossiperl's recorded clients get their answer from ${place}`, async () => {
    await using world = new Worlds();
    await world.node("10.0.0.1", settings);
    for (const { name, bytes, ...own } of clientDigests) {
      const at = { address: "127.0.0.1", port: own.port };
      using client = socketAt(world, "10.0.0.1", at);
      client.send(bytes, { address: "127.0.0.1", port });
      await world.sim.advanceAsync(50);
      const types = client.received.map(({ bytes }) => open(key, bytes).type);
      assert.ok(types.includes("digestAck"), `${name} got ${types}`);
    }
  });
}

Deno.test("the same packets are refused from another host", async () => {
  await using world = new Worlds();
  const one = await world.node("10.0.0.1", unicast);
  const { bytes, port } = clientDigests[0]!;
  using client = socketAt(world, "10.0.0.9", { address: "10.0.0.9", port });
  client.send(bytes, { address: "10.0.0.1", port: 6666 });
  await world.sim.advanceAsync(50);
  assert.deepEqual([namesIn(one), client.received], [[], []]);
  assert.equal(refusalsAt(one)[0]?.reason, "not_authenticated");
});

Deno.test("clients of both formats share a node, and exchange large events with another host", async () => {
  await using world = new Worlds();
  const one = await world.node("10.0.0.1", remote);
  const other = await world.node("10.0.0.2", remote);
  const join = (cipher: "aes-256-cbc" | "aes-256-gcm") =>
    world.client("10.0.0.1", cipher, {
      cipher,
      overlay: "office",
      symmetric_key: key,
    });
  const members = [
    other.node,
    await join("aes-256-cbc"),
    await join("aes-256-gcm"),
  ];
  const heard = members.map((member) => {
    const lengths: number[] = [];
    office.via(member).on("chat", ({ text }) => lengths.push(text.length));
    return lengths;
  });
  await world.sim.advanceAsync(3_000);
  const sizes = [1, 20_000, 200_000];
  for (const [index, member] of members.entries()) {
    const text = "x".repeat(sizes[index]!);
    office.via(member).publish({ type: "chat", text });
    await world.sim.advanceAsync(1_000);
  }
  assert.deepEqual(heard, [sizes, sizes, sizes]);
  assert.deepEqual(refusalsAt(one), []);
});

Deno.test("a client of gossiperl keeps its format and its limit on sizes while the node changes its cipher", async () => {
  await using world = new Worlds();
  const { node } = await world.node("10.0.0.1", { ...remote, ...cbc });
  const clients = Array.from(
    { length: 30 },
    (_, n) =>
      new SimClient(world.sim.host("10.0.0.1"), {
        name: `client ${"x".repeat(n)}`,
        port: 7_000 + n,
        bridgePort: 6667,
        key,
        eventTypes: ["chat"],
      }),
  );
  await world.sim.advanceAsync(5_000);
  await world.done(node.overlays.reconfigure("office", remote));
  office.via(node).publish({ type: "chat", text: "after the change" });
  await world.sim.advanceAsync(20_000);
  for (const client of clients) client.kill();
  for (const { envelopes, undecodable, largestBytes } of clients) {
    assert.deepEqual([envelopes.size, undecodable], [1, 0]);
    assert.ok(largestBytes > 900 && largestBytes <= 1_024, `${largestBytes}`);
  }
});

Deno.test("a client's port may pass to a client of the other format", async () => {
  await using world = new Worlds();
  await world.node("10.0.0.1", remote);
  const own = { overlay: "office", symmetric_key: key, local_port: 7_000 };
  for (const cipher of ["aes-256-cbc", "aes-256-gcm", "aes-256-cbc"] as const) {
    const client = await world.client("10.0.0.1", cipher, { ...own, cipher });
    assert.equal(client.state, "connected");
    await world.done(client.close());
  }
});

for (const local_iface_address of ["0.0.0.0", "127.0.0.1"]) {
  Deno.test(`on ${local_iface_address}, nodes with different ciphers both name the overlay and the setting`, async () => {
    await using world = new Worlds();
    const on = (local_port: number) => ({
      ...remote,
      multicast: { ip: group.address, local_iface_address, local_port },
    });
    const far = local_iface_address === "0.0.0.0" ? "10.0.0.2" : "10.0.0.1";
    const both = [
      await world.node("10.0.0.1", on(7_001)),
      await world.node(far, { ...on(7_002), ...cbc }),
    ];
    await world.sim.advanceAsync(5_000);
    for (const place of both) {
      assert.deepEqual(namesIn(place), []);
      const named = /office.*cipher: "aes-256-cbc"/;
      assert.match(sentence(refusalsAt(place)[0]!), named);
      const problems = place.events.filter((it) => "problem" in it);
      assert.match(JSON.stringify(problems), /office.*aes-256-cbc/);
    }
  });
}
