/**
 * The `rookery` command and libcluster nodes discover each other, on hosts in network namespaces.
 *
 * libcluster nodes send heartbeats only when the test requests one, so that tests don't depend on random intervals.
 *
 * @module
 */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { eventually } from "../support/eventually.ts";
import { needs } from "../support/needs.ts";
import { type Host, loneHost, segment } from "../support/netns.ts";
import {
  type LoggedEvent,
  NodeProcess,
  patienceMs,
} from "../support/node_process.ts";
import { inSoak, takingTurns } from "../support/soak.ts";
import { LibclusterPeer } from "./libcluster_peer.ts";

const ignore = needs("ip", "erl", "elixir");

/** libcluster's default group before version 3.3.0. */
const oldGroup = "230.1.1.251";

/** libcluster's default group since version 3.3.0. */
const newGroup = "233.252.1.32";

const secret = "somepassword";

/** Time after which a peer is silent, plus the interval of the sweep. */
const silentMsMax = 15_000 + 1_000;

/** A socket probes after 10 s without datagrams: three times, with a second for each. */
const isolatedMsMax = 10_000 + 3 * 1_000;

/** The gate has one of these other networks and settings. */
const onNetwork = takingTurns("gossip onNetwork", 6);

/** The gate has one of these faults of the network, which sim/gossip_trouble_test.ts simulates. */
const afterFault = takingTurns("gossip afterFault", 3);

Deno.test(
  { name: "a Rookery node and a libcluster node discover each other", ignore },
  async () => {
    await using lan = await segment(2);
    await using peer = await startLibcluster(lan.host(1));
    await using node = startNode(lan.host(0));
    await peer.receivedFrom("rookery@10.77.0.1");
    await node.waitFor("node_started", { node: "rookery@10.77.0.1" });
    await peer.announce();
    const { address, topology } = await node.waitFor("peer_alive", {
      node: "ex@10.77.0.2",
    });
    assert.deepEqual(
      { address, topology },
      { address: "10.77.0.2", topology: "gossip" },
    );
    // Heartbeats are repeated.
    await peer.receivedFrom("rookery@10.77.0.1");
    assertNoCrash(node);
  },
);

// In the gate, local_cluster_test.ts checks that such a node stays silent.
Deno.test(
  inSoak({
    name: "a listening-only node doesn't announce itself",
    ignore,
  }),
  async () => {
    await using lan = await segment(2);
    await using peer = await LibclusterPeer.start(lan.host(1), [
      ...nodeOption(lan.host(1)),
      ...["--group", newGroup],
    ]);
    await using node = NodeProcess.start(lan.host(0), [
      "--name",
      "rookery@10.77.0.1",
    ]);
    await node.waitFor("peer_alive", { node: "ex@10.77.0.2" });
    await peer.printed("announced");
    await peer.printed("announced");
    assert.deepEqual(receivedLines(peer), []);
  },
);

Deno.test(
  onNetwork({
    name:
      "a Rookery node and a libcluster node with the same secret discover each other",
    ignore,
  }),
  async () => {
    await using lan = await segment(2);
    await using peer = await startLibcluster(lan.host(1), ["--secret", secret]);
    await using node = startNode(lan.host(0), ["--secret", secret]);
    await peer.receivedFrom("rookery@10.77.0.1");
    await node.waitFor("node_started");
    await peer.announce();
    await node.waitFor("peer_alive", { node: "ex@10.77.0.2" });
    assertNoCrash(node);
    assert.deepEqual(refusals(node), []);
  },
);

// In the gate, sim/other_secret_test.ts keeps nodes with different secrets apart.
Deno.test(
  inSoak({
    name:
      "clusters with different secrets, or none, can share a group without discovering each other",
    ignore,
  }),
  async () => {
    await using lan = await segment(5);
    const [right, wrong, none] = [lan.host(2), lan.host(3), lan.host(4)];
    const peers = await Promise.all([
      startLibcluster(right, ["--secret", secret]),
      startLibcluster(wrong, ["--secret", "another"]),
      startLibcluster(none),
    ]);
    await using rightPeer = peers[0];
    await using wrongPeer = peers[1];
    await using plainPeer = peers[2];
    await using node = startNode(lan.host(0), ["--secret", secret]);
    await using plainNode = startNode(lan.host(1));
    await Promise.all([
      node.waitFor("node_started"),
      plainNode.waitFor("node_started"),
      rightPeer.receivedFrom("rookery@10.77.0.1"),
      plainPeer.receivedFrom("rookery@10.77.0.2"),
      // It receives the heartbeats of both nodes, but can't decrypt them.
      wrongPeer.printed("dropped undecipherable 10.77.0.1"),
      wrongPeer.printed("dropped undecipherable 10.77.0.2"),
    ]);

    await wrongPeer.announce();
    await Promise.all([
      node.waitFor("datagrams_refused"),
      plainNode.waitFor("datagrams_refused"),
    ]);
    // When these heartbeats have arrived, the earlier ones have, too.
    await Promise.all([rightPeer.announce(), plainPeer.announce()]);
    await Promise.all([
      node.waitFor("peer_alive", { node: `ex@${right.address}` }),
      plainNode.waitFor("peer_alive", { node: `ex@${none.address}` }),
    ]);

    assert.deepEqual(alivePeers(node), [`ex@${right.address}`]);
    assert.deepEqual(alivePeers(plainNode), [`ex@${none.address}`]);
    assert.deepEqual(receivedLines(wrongPeer), []);
    assert.ok(
      receivedLines(rightPeer).every((line) =>
        line.includes(" rookery@10.77.0.1 ")
      ),
    );
    await wrongPeer.announce();
    assertNoCrash(node, plainNode);
  },
);

Deno.test(
  onNetwork({
    name:
      "with default settings, a node discovers libcluster nodes of versions before and since 3.3.0",
    ignore,
  }),
  async () => {
    await using lan = await segment(3);
    const [oldPeer, newPeer] = await Promise.all([
      startLibcluster(lan.host(1), [], oldGroup),
      startLibcluster(lan.host(2), [], newGroup),
    ]);
    await using _before = oldPeer;
    await using _since = newPeer;
    await using node = NodeProcess.start(lan.host(0), ["--announce"]);
    const { node: name } = await node.waitFor("node_started");
    assert.match(`${name}`, /^rookery-[0-9a-f]{8}@10\.77\.0\.1$/);
    await Promise.all([
      oldPeer.receivedFrom(`${name}`),
      newPeer.receivedFrom(`${name}`),
    ]);
    await Promise.all([oldPeer.announce(), newPeer.announce()]);
    await node.waitFor("peer_alive", { node: "ex@10.77.0.2" });
    await node.waitFor("peer_alive", { node: "ex@10.77.0.3" });
    // The two libcluster nodes don't discover each other.
    for (const peer of [oldPeer, newPeer]) {
      assert.ok(
        receivedLines(peer).every((line) => line.includes(` ${name} `)),
      );
    }
    assertNoCrash(node);
  },
);

Deno.test(
  onNetwork({
    name: "a Rookery node and a libcluster node can share a port on one host",
    ignore,
  }),
  async () => {
    await using lan = await segment(2);
    const [local, remote] = await Promise.all([
      startLibcluster(lan.host(0)),
      startLibcluster(lan.host(1)),
    ]);
    await using _local = local;
    await using _remote = remote;
    await using node = startNode(lan.host(0));
    await Promise.all([
      node.waitFor("node_started"),
      local.receivedFrom("rookery@10.77.0.1"),
      remote.receivedFrom("rookery@10.77.0.1"),
    ]);
    await Promise.all([local.announce(), remote.announce()]);
    await Promise.all([
      node.waitFor("peer_alive", { node: "ex@10.77.0.1" }),
      node.waitFor("peer_alive", { node: "ex@10.77.0.2" }),
      local.receivedFrom("ex@10.77.0.2"),
      remote.receivedFrom("ex@10.77.0.1"),
    ]);
    assertNoCrash(node);
  },
);

Deno.test(
  onNetwork({
    name:
      "a Rookery node and a libcluster node discover each other on a host with only loopback",
    ignore,
  }),
  async () => {
    await using host = await loneHost();
    await using peer = await startLibcluster(host);
    await using node = NodeProcess.start(host, ["--announce"]);
    const { node: name } = await node.waitFor("node_started");
    assert.match(`${name}`, /^rookery-[0-9a-f]{8}@127\.0\.0\.1$/);
    await peer.receivedFrom(`${name}`);
    await peer.announce();
    await node.waitFor("peer_alive", { node: "ex@127.0.0.1" });
  },
);

Deno.test(
  onNetwork({
    name:
      "with broadcast, a Rookery node and a libcluster node discover each other without joining a group",
    ignore,
  }),
  async () => {
    await using lan = await segment(2);
    const broadcastAddress = "10.77.0.255";
    await using peer = await startLibcluster(
      lan.host(1),
      ["--broadcast"],
      broadcastAddress,
    );
    await using node = startNode(lan.host(0), [
      "--broadcast-only",
      "--multicast-addr",
      broadcastAddress,
    ]);
    await peer.receivedFrom("rookery@10.77.0.1");
    await node.waitFor("node_started");
    await peer.announce();
    await node.waitFor("peer_alive", { node: "ex@10.77.0.2" });
    const groups = await lan.host(0).ip(
      "-4",
      "maddress",
      "show",
      "dev",
      "eth0",
    );
    assert.ok(
      !groups.includes(oldGroup) && !groups.includes(newGroup),
      groups,
    );
    assertNoCrash(node);
  },
);

Deno.test(
  onNetwork({
    name: "heartbeats use the configured interface in spite of other routes",
    ignore,
  }),
  async () => {
    await using lan = await segment(2);
    for (const host of lan.hosts) {
      await host.ip("route", "replace", "224.0.0.0/4", "dev", "lo");
    }
    const [host, other] = [lan.host(0), lan.host(1)];
    await using peer = await startLibcluster(other, [
      "--multicast-if",
      other.address,
    ]);
    await using node = startNode(host, ["--multicast-if", host.address]);
    await peer.receivedFrom("rookery@10.77.0.1");
    await node.waitFor("node_started");
    await peer.announce();
    await node.waitFor("peer_alive", { node: "ex@10.77.0.2" });
    assertNoCrash(node);
  },
);

Deno.test(
  afterFault({
    name:
      "a node sends and receives heartbeats again after its interface was down",
    ignore,
  }),
  async () => {
    await using lan = await segment(2);
    await using peer = await startLibcluster(lan.host(1));
    await using node = startNode(lan.host(0), ["--debug"]);
    await node.waitFor("node_started");
    await peer.announce();
    await node.waitFor("heartbeat_received", { node: "ex@10.77.0.2" });
    node.forget();

    await lan.host(0).interfaceDown();
    const refused = await node.waitUntilOffline();
    assert.equal(refused.reason, "no_route");

    node.forget();
    peer.forget();
    await lan.host(0).interfaceUp();
    await node.waitFor("socket_bound");
    await peer.receivedFrom("rookery@10.77.0.1");
    await peer.announce();
    await node.waitFor("heartbeat_received", { node: "ex@10.77.0.2" });
    assertNoCrash(node);
  },
);

Deno.test(
  afterFault({
    name:
      "a listening-only node notices a deleted interface, and receives again after it is recreated",
    ignore,
  }),
  async () => {
    await using lan = await segment(2);
    await using peer = await startLibcluster(lan.host(1));
    await using node = NodeProcess.start(lan.host(0), [
      "--name",
      "rookery@10.77.0.1",
      "--debug",
    ]);
    await node.waitFor("node_started");
    await lan.host(0).deleteInterface();
    await node.waitUntilOffline(isolatedMsMax + patienceMs);

    node.forget();
    await lan.host(0).createInterface();
    await node.waitFor("socket_bound");
    // A new port of a bridge may not forward yet, and this node sends nothing that would show it.
    await eventually(async () => {
      await peer.announce();
      await node.waitFor("peer_alive", { node: "ex@10.77.0.2" }, 1_000);
    });
    assertNoCrash(node);
  },
);

Deno.test(
  afterFault({
    name:
      "a node starts without a route to the group, and discovers its peers once there is one",
    ignore,
  }),
  async () => {
    await using lan = await segment(2);
    const host = lan.host(0);
    await host.ip("route", "delete", "224.0.0.0/4");
    await using peer = await startLibcluster(lan.host(1));
    await using node = startNode(host);
    await node.waitFor("socket_refused", { reason: "no_route" });
    await node.waitFor("node_started");
    await host.ip("route", "add", "224.0.0.0/4", "dev", "eth0");
    await node.waitFor("socket_bound");
    await peer.receivedFrom("rookery@10.77.0.1");
    await peer.announce();
    await node.waitFor("peer_alive", { node: "ex@10.77.0.2" });
    assertNoCrash(node);
  },
);

// In the gate, addresses_test.ts has two real nodes, and sim/gossip_partition_test.ts a silent one.
Deno.test(
  inSoak({
    name:
      "two nodes discover each other, and one notices when the other is killed",
    ignore,
  }),
  async () => {
    await using lan = await segment(2);
    await using a = NodeProcess.start(lan.host(0), [
      "--name",
      "a@10.77.0.1",
      "--announce",
    ]);
    await using b = NodeProcess.start(lan.host(1), [
      "--name",
      "b@10.77.0.2",
      "--announce",
    ]);
    await Promise.all([
      a.waitFor("peer_alive", { node: "b@10.77.0.2", address: "10.77.0.2" }),
      b.waitFor("peer_alive", { node: "a@10.77.0.1", address: "10.77.0.1" }),
    ]);
    b.process.kill("SIGKILL");
    await a.waitFor(
      "peer_silent",
      { node: "b@10.77.0.2" },
      silentMsMax + patienceMs,
    );
    assertNoCrash(a);
  },
);

Deno.test({
  name: "hostile packets crash no actor",
  ignore,
}, async () => {
  await using lan = await segment(3);
  const [plainHost, secretHost, attacker] = [
    lan.host(0),
    lan.host(1),
    lan.host(2),
  ];
  await using plainNode = startNode(plainHost);
  await using secretNode = startNode(secretHost, ["--secret", secret]);
  await Promise.all([
    plainNode.waitFor("node_started"),
    secretNode.waitFor("node_started"),
  ]);
  await sendHostilePackets(attacker, ["plain@10.77.0.3"]);
  await sendHostilePackets(attacker, ["secret@10.77.0.3", secret]);
  await Promise.all([
    plainNode.waitFor("peer_alive", { node: "plain@10.77.0.3" }),
    secretNode.waitFor("peer_alive", { node: "secret@10.77.0.3" }),
  ]);
  assert.ok(refusals(plainNode).includes("bad_term"));
  assertNoCrash(plainNode, secretNode);
  for (const node of [plainNode, secretNode]) {
    const { code } = await node.interrupt();
    assert.equal(code, 0);
  }
});

// In the gate, the previous test sends these packets to Rookery. This one checks only the stand-in for libcluster.
Deno.test(
  inSoak({
    name:
      "the libcluster replacement ends on packets that would crash libcluster",
    ignore,
  }),
  async () => {
    await using lan = await segment(2);
    await using peer = await startLibcluster(lan.host(1));
    await sendHostilePackets(lan.host(0), ["stranger@10.77.0.1"]);
    const { code } = await peer.process.status;
    assert.equal(code, 1);
  },
);

/** Starts a Rookery node that announces itself as `rookery@<its address>`. */
function startNode(host: Host, args: readonly string[] = []): NodeProcess {
  const own = ["--name", `rookery@${host.address}`, "--announce"];
  return NodeProcess.start(host, [...own, ...args]);
}

/** Starts a libcluster node called `ex@<its address>`. It sends heartbeats only on request. */
function startLibcluster(
  host: Host,
  args: readonly string[] = [],
  group = newGroup,
): Promise<LibclusterPeer> {
  const own = [...nodeOption(host), "--group", group, "--silent"];
  return LibclusterPeer.start(host, [...own, ...args]);
}

/** Sends all hostile packets, and then a valid heartbeat with this node name and secret. */
async function sendHostilePackets(
  host: Host,
  nodeAndSecret: readonly string[],
): Promise<void> {
  const script = fileURLToPath(new URL("hostile_sender.ts", import.meta.url));
  const command = [Deno.execPath(), "run", "--allow-net", script];
  await host.run([
    ...command,
    newGroup,
    "45892",
    ...nodeAndSecret,
  ]);
}

function nodeOption({ address }: Host): readonly string[] {
  return ["--node", `ex@${address}`];
}

function alivePeers({ events }: NodeProcess): readonly unknown[] {
  return events.filter(({ event }) => event === "peer_alive").map(({ node }) =>
    node
  );
}

function refusals({ events }: NodeProcess): readonly unknown[] {
  return events.filter(({ event }) => event === "datagrams_refused").map((
    { reason },
  ) => reason);
}

function receivedLines({ process }: LibclusterPeer): readonly string[] {
  return process.lines.filter((line) => line.startsWith("received "));
}

function assertNoCrash(...nodes: readonly NodeProcess[]): void {
  const types = new Set([
    "actor_crashed",
    "actor_restarted",
    "supervisor_gave_up",
  ]);
  const crashes = nodes.flatMap(({ events }): LoggedEvent[] =>
    events.filter(({ event }) => types.has(event))
  );
  assert.deepEqual(crashes, []);
}
