/**
 * The command without options forms a cluster on its own host, and sends no heartbeat to the network.
 *
 * @module
 */
import assert from "node:assert/strict";
import { needs } from "../support/needs.ts";
import { loneHost, segment } from "../support/netns.ts";
import { bundledProgram, NodeProcess } from "../support/node_process.ts";
import { takingTurns } from "../support/soak.ts";

const ignore = needs("ip");

const peersOf = ({ events }: NodeProcess) =>
  events.filter(({ event }) => event === "peer_alive").map(({ node }) => node);

/** The gate has the first two tests, and one of these changes and limits. */
const inTurn = takingTurns("interop local cluster", 3);

Deno.test({
  name:
    "without options and without a multicast route, two nodes find each other and notice who has left",
  ignore: needs("ip", "sh"),
}, async () => {
  await using host = await loneHost();
  await host.ip("link", "set", "lo", "multicast", "off");
  await host.ip("route", "del", "224.0.0.0/4", "dev", "lo");
  const [first, second] = [0, 1].map(() =>
    host.spawn(["sh", "-c", 'exec "$@" 2>&1', "sh", ...bundledProgram()])
  );
  const found =
    /gossip {2}(rookery-\w+@127\.0\.0\.1) is reachable at 127\.0\.0\.1$/;
  const [, name] = found.exec(await first!.waitFor(found))!;
  await second!.waitFor(found);
  await second!.stop();
  await first!.waitFor(new RegExp(`${name} is unreachable$`));
  const text = first!.lines.join("\n");
  assert.match(text, /^next: run the same command in a second terminal/m);
  assert.equal(text.match(/listening only to this computer/g)?.length, 1);
  assert.doesNotMatch(text, /failed|cannot|warning/);
});

Deno.test({
  name:
    "such nodes hear the network, which doesn't hear them; --no-announce only listens",
  ignore,
}, async () => {
  await using lan = await segment(2);
  const [here, there] = [lan.host(0), lan.host(1)];
  const remote = NodeProcess.start(there, ["--name", "remote", "--announce"]);
  const quiet = NodeProcess.start(here, ["--name", "quiet", "--no-announce"]);
  await Promise.all(
    [remote, quiet].map((node) => node.waitFor("node_started")),
  );
  const local = NodeProcess.start(here, ["--name", "local", "--debug"]);
  await quiet.waitFor("peer_alive", {
    node: "local@10.77.0.1",
    address: "127.0.0.1",
  });
  for (const node of [local, quiet]) {
    await node.waitFor("peer_alive", { node: "remote@10.77.0.2" });
  }
  const invalid = `import { createSocket } from "node:dgram";
    const socket = createSocket("udp4");
    socket.send("hello", 45892, "230.1.1.251", () => socket.close());`;
  await there.run([Deno.execPath(), "eval", "--no-config", invalid]);
  await local.waitFor("datagrams_refused");
  local.forget();
  for (let count = 0; count < 3; count++) await local.waitFor("heartbeat_sent");
  assert.deepEqual(peersOf(local), ["remote@10.77.0.2"]);
  assert.deepEqual(peersOf(remote), []);
  // Only one of the two sockets handles a datagram.
  const refusals = local.events.filter(({ event }) =>
    event === "datagrams_refused"
  );
  assert.equal(refusals.length, 1);
});

Deno.test(
  inTurn({
    name: "a node's own heartbeats don't hide that its interface has gone",
    ignore,
  }),
  async () => {
    await using lan = await segment(1);
    const node = NodeProcess.start(lan.host(0), ["--no-http"]);
    await node.waitFor("node_started");
    await lan.host(0).deleteInterface();
    await node.waitUntilOffline();
    node.forget();
    await lan.host(0).createInterface();
    await node.waitFor("socket_bound");
  },
);

Deno.test(
  inTurn({
    name:
      "a change of the settings moves the heartbeats to the network, and back",
    ignore: needs("ip", "curl"),
  }),
  async () => {
    await using lan = await segment(2);
    const [here, there] = [lan.host(0), lan.host(1)];
    const remote = NodeProcess.start(there, ["--no-announce"]);
    const node = NodeProcess.start(here, [
      "--name",
      "a",
      "--superuser",
      "s:pw",
    ]);
    await Promise.all(
      [remote, node].map((node) => node.waitFor("node_started")),
    );
    const curl = (path: string, ...more: string[]) =>
      here.run([
        ...["curl", "-sS", "--fail-with-body", "-u", "s:pw"],
        ...[`http://127.0.0.1:8080/v1/${path}`, ...more],
      ]);
    const hasLoopbackWith = async (settings: object) => {
      const body = ["--json", JSON.stringify(settings)];
      await curl("topologies/gossip", "-X", "PUT", ...body);
      return (await curl("actors")).includes("topologies/gossip/loopback");
    };
    const broadcast = { broadcast_only: true, multicast_addr: "10.77.0.255" };
    assert.equal(await hasLoopbackWith(broadcast), false);
    assert.equal(await hasLoopbackWith({ multicast_if: here.address }), false);
    assert.equal(await hasLoopbackWith({}), true);
    assert.deepEqual(peersOf(remote), []);
    assert.equal(await hasLoopbackWith({ announce: true }), false);
    await remote.waitFor("peer_alive", { node: "a@10.77.0.1" });
  },
);

Deno.test(
  inTurn({
    name: "a node warns if the system allows no group on loopback",
    ignore: needs("ip", "sh"),
  }),
  async () => {
    await using host = await loneHost();
    const limit = "/proc/sys/net/ipv4/igmp_max_memberships";
    await host.run(["sh", "-c", `echo 0 > ${limit}`]);
    const node = NodeProcess.start(host);
    await node.waitFor("distribution_warning", { reason: "loopback_refused" });
    await node.waitFor("node_started");
  },
);
