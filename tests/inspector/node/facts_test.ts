import assert from "node:assert/strict";
import * as v from "valibot";
import * as fc from "fast-check";
import { defineOverlay, type MemberView, type Node } from "../../../mod.ts";
import type { RunningOverlays } from "../../../src/overlays/overlays.ts";
import { listedMax, nodeFacts } from "../../../src/inspector/node/facts.ts";
import {
  gathered,
  multicast,
  textField,
  Worlds,
} from "../../overlays/worlds.ts";

function factsOf(node: Node) {
  const overlays = node.overlays as RunningOverlays;
  return nodeFacts(node, (name) => overlays.activity(name));
}

Deno.test("facts list the members of overlays, their side, and the traffic over the bridge", async () => {
  await using worlds = new Worlds();
  const one = await worlds.node("10.0.0.1", multicast());
  const other = await worlds.node("10.0.0.2", multicast());
  const client = await worlds.client("10.0.0.1", "near");
  gathered(other.node.overlays.subscribe("office", ["chat"]));
  await worlds.sim.advanceAsync(10_000);
  const before = factsOf(one.node).overlays[0]!;
  assert.equal(before.name, "office");
  assert.equal(before.memberCount, 2);
  const members = before.members.map(({ name, ...member }) => ({
    ...member,
    isClient: name === "near",
    lastSeenAtMs: 0,
  }));
  const known = { state: "reachable", lastSeenAtMs: 0 };
  assert.deepEqual(
    members.sort((a, b) => Number(a.isClient) - Number(b.isClient)),
    [
      {
        address: "10.0.0.2:6666",
        side: "group",
        ...known,
        isClient: false,
      },
      {
        address: members[1]!.address,
        side: "bridge",
        ...known,
        isClient: true,
      },
    ],
  );
  assert.match(members[1]!.address, /^127\.0\.0\.1:\d+$/);
  for (let i = 0; i < 3; i++) client.publish("chat", textField("hello"));
  other.node.overlays.publish(
    "office",
    "chat",
    textField("no subscriber here"),
  );
  await worlds.sim.advanceAsync(5_000);
  const none = { from_group: 0, to_group: 0, from_clients: 0, to_clients: 0 };
  assert.deepEqual(factsOf(one.node).overlays[0]!.traffic, {
    ...none,
    from_clients: 3,
    to_group: 3,
  });
  assert.deepEqual(factsOf(other.node).overlays[0]!.traffic, {
    ...none,
    from_group: 3,
  });
  gathered(client.subscribe(["chat"]));
  await worlds.sim.advanceAsync(5_000);
  other.node.overlays.publish("office", "chat", textField("to the client"));
  await worlds.sim.advanceAsync(5_000);
  const { from_group, to_clients } = factsOf(one.node).overlays[0]!.traffic;
  assert.deepEqual([from_group, to_clients], [1, 1]);
});

Deno.test("long lists are cut, and their full length is given", () => {
  const member = (index: number): MemberView => ({
    name: `m${index}`,
    state: "reachable",
    ip: "::1",
    port: 1,
    lastSeenAtMs: 1,
    local: false,
  });
  const members = Array.from({ length: 10_000 }, (_, index) => member(index));
  const peers = members.map(({ name }) => ({
    topology: "gossip",
    node: `${name}@h`,
    address: "10.0.0.1",
    state: "alive" as const,
    lastSeenAtMs: 1,
  }));
  const counts = { from_group: 0, to_group: 1, from_clients: 2, to_clients: 3 };
  const types = Array.from({ length: 30 }, (_, n) => `t${n}`);
  const subscribers = members.map(({ name }, backlog) => ({
    member: name,
    types,
    backlog,
  }));
  const facts = nodeFacts({
    overlays: {
      names: () => ["office"],
      members: () => members,
      settings: () => ({ member_name: "us" }),
    },
    topologies: { names: () => ["gossip", "empty"] },
    peers: () => peers,
    nodes: () => [],
  } as unknown as Node, () => ({ traffic: counts, subscribers, types: [] }));
  const [office] = facts.overlays;
  assert.equal(office!.memberName, "us");
  assert.equal(office!.members.length, listedMax);
  assert.equal(office!.memberCount, 10_000);
  assert.equal(office!.members[0]!.address, "[::1]:1");
  assert.deepEqual(office!.traffic, counts);
  assert.equal(office!.subscribers!.length, 200);
  assert.equal(office!.subscriberCount, 10_000);
  assert.deepEqual(office!.subscribers![0], {
    member: "m9999",
    backlog: 9_999,
    types: types.slice(0, 20),
    typeCount: 30,
  });
  const peerCounts = facts.topologies.map(({ peers, peerCount }) => [
    peers.length,
    peerCount,
  ]);
  assert.deepEqual(peerCounts, [[listedMax, 10_000], [0, 0]]);
  assert.deepEqual(facts.topologies[0]!.peers[0], {
    node: "m0@h",
    address: "10.0.0.1",
    state: "alive",
    lastSeenAtMs: 1,
  });
});

Deno.test("a connection has the path of its actor and its properties", () => {
  const path = "distribution/connections/pool/10.0.0.3:4242";
  const facts = nodeFacts({
    overlays: { names: () => [] },
    topologies: { names: () => [] },
    peers: () => [],
    nodes: () => [{ node: "in@h", path, sinceMs: 1.5, messagesIn: 3 }],
  } as unknown as Node, () => assert.fail("there is no overlay"));
  assert.deepEqual(facts.connections, [
    { node: "in@h", path, about: { sinceMs: 2, messagesIn: 3 } },
  ]);
});

Deno.test("facts have each subscriber's types, backlog and retransmissions", async () => {
  await using worlds = new Worlds();
  const { sim } = worlds;
  const { node } = await worlds.node(
    "10.0.0.1",
    multicast({ member_name: "a" }),
  );
  await worlds.node("10.0.0.2", multicast({ member_name: "b" }));
  (await worlds.client("10.0.0.2", "printer")).subscribe(["job"]);
  node.overlays.subscribe("office", ["ready"]);
  await sim.advanceAsync(3_000);
  sim.network.partition([["10.0.0.1"], ["10.0.0.2"]]);
  for (let n = 0; n < 3; n++) node.overlays.publish("office", "job", []);
  await sim.advanceAsync(3_000);
  const listed = () => factsOf(node).overlays[0]!.subscribers!;
  assert.deepEqual(listed(), [
    {
      member: "b",
      client: "printer",
      types: ["job"],
      typeCount: 1,
      backlog: 3,
      retransmissions: 0,
    },
    { member: "a", types: ["ready"], typeCount: 1, backlog: 0 },
  ]);
  sim.network.heal();
  await sim.advanceAsync(10_000);
  assert.equal(listed()[0]!.backlog, 0);
  assert(listed()[0]!.retransmissions! > 0);
});

Deno.test("the counts of each type say what has become of its events", () =>
  fc.assert(
    fc.property(
      fc.array(fc.constantFrom("chat", "typo", "bad"), {
        maxLength: 200,
        size: "max",
      }),
      async (more) => {
        await using worlds = new Worlds();
        const { node: one } = await worlds.node("10.0.0.1", multicast());
        const { node: other } = await worlds.node("10.0.0.2", multicast());
        const client = await worlds.client("10.0.0.1", "near");
        gathered(client.subscribe(["chat"]));
        const accepts = v.object({ type: v.pipe(v.string(), v.value("chat")) });
        const office = defineOverlay("office", { accepts });
        office.via(other).on(["chat", "bad"], () => {});
        await worlds.sim.advanceAsync(10_000);
        const types = ["chat", "typo", "bad", ...more];
        for (const type of types) {
          defineOverlay("office").via(one).publish({ type });
        }
        assert.throws(() =>
          one.overlays.publish("office", "chat", textField("x".repeat(2 ** 20)))
        );
        assert.throws(() => one.overlays.publish("office", "", []));
        await worlds.sim.advanceAsync(5_000);
        const [chat = 0, typo, bad] = types.slice(0, 3).map((type) =>
          types.filter((each) => each === type).length
        );
        const none = {
          published: 0,
          sent: 0,
          delivered: 0,
          dropped: {},
          refused: {},
        };
        const countsOf = (node: Node) =>
          new Set(factsOf(node).overlays[0]!.types);
        assert.deepEqual(
          countsOf(one),
          new Set([
            {
              ...none,
              type: "chat",
              published: chat,
              sent: 2 * chat,
              refused: { too_large: 1 },
            },
            {
              ...none,
              type: "typo",
              published: typo,
              dropped: { no_subscriber: typo },
            },
            { ...none, type: "bad", published: bad, sent: bad },
          ]),
        );
        assert.deepEqual(
          countsOf(other),
          new Set([
            { ...none, type: "chat", delivered: chat },
            { ...none, type: "bad", delivered: bad, refused: { invalid: bad } },
          ]),
        );
        const far = factsOf(one).overlays[0]!.subscribers!.find(({ types }) =>
          types.includes("bad")
        )!;
        assert(
          far.roundTripMs! > 0 && far.roundTripMs! < 100,
          `${far.roundTripMs}`,
        );
      },
    ),
    { numRuns: 5 },
  ));

Deno.test("types beyond the limit share their counts, and unread events are this node's backlog", async () => {
  await using worlds = new Worlds();
  const { node } = await worlds.node("10.0.0.1", multicast());
  node.overlays.subscribe("office", ["room.1", "room.2999"]);
  for (let at = 0; at < 3_000; at++) {
    node.overlays.publish("office", `room.${at}`, []);
  }
  const { types = [], subscribers = [] } = factsOf(node).overlays[0]!;
  assert.equal(types.length, 257);
  const { type, published, delivered } = types.at(-1)!;
  assert.deepEqual([type, published, delivered], [undefined, 3_000 - 256, 1]);
  assert.deepEqual(subscribers.map(({ backlog }) => backlog), [2]);
});
