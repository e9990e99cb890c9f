/**
 * Rookery nodes and Elixir nodes with libcluster's DNSPoll discover each other through a DNS server.
 *
 * @module
 */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { Beam, cookie } from "../support/beam/beam.ts";
import { DnsServer } from "../support/dns_server.ts";
import { needs } from "../support/needs.ts";
import { type Host, segment } from "../support/netns.ts";
import { NodeProcess } from "../support/node_process.ts";
import { inSoak } from "../support/soak.ts";

const service = "web.default.svc";

const libcluster = fileURLToPath(
  new URL("../support/beam/libcluster.exs", import.meta.url),
);

/** Starts `web@<address>`, which neither sends nor receives multicast. */
function startNode(host: Host, args: readonly string[] = []): NodeProcess {
  const own = ["--name", `web@${host.address}`, "--cookie", cookie];
  return NodeProcess.start(host, ["--no-gossip", "--no-http", ...own, ...args]);
}

const connectOptions = ["--connect", `dns:${service}`];

// In the gate, sim/distribution_discovery_test.ts has late nodes and failures, and the next test a real server.
Deno.test(
  inSoak({
    name:
      "nodes discover each other through DNS, including a late one, and stay connected while DNS fails",
    ignore: needs("ip", "dnsmasq"),
  }),
  async () => {
    await using lan = await segment(4);
    const [server, ...hosts] = lan.hosts;
    const [first, second, third] = hosts.map(({ address }) => address);
    await using dns = await DnsServer.start(server!, hosts);
    await dns.set(service, [first!, second!]);
    await using a = startNode(hosts[0]!, connectOptions);
    await using b = startNode(hosts[1]!, connectOptions);
    await Promise.all([
      a.waitFor("node_up", { node: `web@${second}` }),
      b.waitFor("node_up", { node: `web@${first}` }),
    ]);

    // Its own address isn't in DNS yet, so only it can find the others.
    await using c = startNode(hosts[2]!, connectOptions);
    await Promise.all([
      a.waitFor("node_up", { node: `web@${third}` }),
      b.waitFor("node_up", { node: `web@${third}` }),
    ]);

    await dns.stop();
    const { reason, advice } = await c.waitFor("discovery_refused");
    assert.equal(reason, "dns_unavailable");
    assert.match(`${advice}`, /resolv\.conf/);
    for (const { events } of [a, b, c]) {
      assert.ok(!events.some(({ event }) => event === "node_down"));
    }
  },
);

Deno.test({
  name:
    "a Rookery node discovers an Elixir node through DNS, and libcluster's DNSPoll a Rookery node",
  ignore: needs("ip", "dnsmasq", "erl", "elixir"),
}, async () => {
  await using lan = await segment(3);
  const [server, beamHost, rookeryHost] = lan.hosts;
  const node = `web@${rookeryHost!.address}`;
  await using dns = await DnsServer.start(server!, [beamHost!, rookeryHost!]);
  await dns.set(service, [beamHost!.address, rookeryHost!.address]);
  await using beam = await Beam.start(beamHost!, { name: "web" });
  {
    await using connecting = startNode(rookeryHost!, [
      ...connectOptions,
      "--no-dist-tls",
    ]);
    await connecting.waitFor("connect_node_ok", { node: beam.node });
    await beam.until("Node.list()", `[:"${node}"]`);
  }
  await beam.until("Node.list()", "[]");

  await using listener = startNode(rookeryHost!, ["--no-dist-tls"]);
  await listener.waitFor("epmd_serving");
  const topology = {
    strategy: "Cluster.Strategy.DNSPoll",
    config: `[query: "${service}.cluster.local", node_basename: "web"]`,
  };
  await beam.eval(`
    Code.require_file(${JSON.stringify(libcluster)})
    spawn(fn ->
      topologies = [dns: [strategy: ${topology.strategy}, config: ${topology.config}]]
      {:ok, _} = apply(Cluster.Supervisor, :start_link, [[topologies, []]])
      Process.sleep(:infinity)
    end)`);
  await listener.waitFor("node_up", { node: beam.node });
  assert.ok(!listener.events.some(({ event }) => event === "connect_node_ok"));
});
