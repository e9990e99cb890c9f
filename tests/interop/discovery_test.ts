/**
 * Rookery finds Elixir nodes in the places where libcluster's strategies look, several at once.
 * dns_test.ts and gossip_test.ts have those for DNS and Gossip.
 *
 * @module
 */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { Beam, cookie } from "../support/beam/beam.ts";
import { PlainNode } from "../support/beam/rookery_node.ts";
import { DnsServer } from "../support/dns_server.ts";
import { needs } from "../support/needs.ts";
import { loneHost, segment } from "../support/netns.ts";
import { inSoak, takingTurns } from "../support/soak.ts";

const libcluster = fileURLToPath(
  new URL("../support/beam/libcluster.exs", import.meta.url),
);
const kubernetes = new URL("../support/kubernetes_api.ts", import.meta.url);

/** The gate has one of these further ways to find or name nodes. */
const inTurn = takingTurns("interop discovery", 3);

Deno.test({
  name:
    "nodes are found through EPMD on this and on another host, Kubernetes, and a function, all at once",
  ignore: needs("ip", "erl", "elixir"),
}, async () => {
  await using lan = await segment(5);
  const [own, remote, pod, other, api] = lan.hosts;
  const started = await Promise.all([
    Beam.start(own!, { name: "local" }),
    Beam.start(remote!, { name: "listed" }),
    Beam.start(pod!, { name: "shop" }),
    Beam.start(other!, { name: "custom" }),
  ]);
  await using local = started[0];
  await using listed = started[1];
  await using inPod = started[2];
  await using custom = started[3];
  await using server = api!.spawn([
    ...[Deno.execPath(), "run", "--allow-net", fileURLToPath(kubernetes)],
    ...["8001", pod!.address],
  ]);
  await server.waitFor(/^ready/);
  await using rookery = await PlainNode.start(own!, {
    distribution: {
      // Each place must lead to its node by itself.
      connect_all: false,
      connect: [
        { epmd: "localhost" },
        { epmd: remote!.address },
        {
          kubernetes: "app=shop",
          api: `http://${api!.address}:8001`,
          node_basename: "shop",
        },
      ],
    },
  });
  for (const { node } of [local, listed, inPod]) {
    await rookery.waitFor("node_up", { node });
    const { source } = await rookery.waitFor("nodes_discovered");
    assert.match(`${source}`, /^(EPMD on |Kubernetes app=shop)/);
  }
  assert.equal(
    await server.waitFor(/^\/api/),
    "/apis/discovery.k8s.io/v1/namespaces/default/endpointslices?labelSelector=app%3Dshop application/json",
  );
  await rookery.run(
    async ({ node }, cookie, found) => {
      const connect = [function registry() {
        return Promise.resolve([found]);
      }];
      await node.reconfigureDistribution({ cookie, connect, tls: false });
    },
    cookie,
    custom.node,
  );
  await rookery.waitFor("nodes_discovered", { source: "registry" });
  await rookery.waitFor("node_up", { node: custom.node });
});

Deno.test(
  inTurn({
    name: "nodes are found through the SRV records of a stateful set",
    ignore: needs("ip", "dnsmasq", "erl", "elixir"),
  }),
  async () => {
    await using lan = await segment(3);
    const [server, beamHost, rookeryHost] = lan.hosts;
    const pod = "shop-0.shop.default.svc";
    await using dns = await DnsServer.start(
      server!,
      [beamHost!, rookeryHost!],
      {
        "shop.default.svc": [pod],
      },
    );
    await dns.set(pod, [beamHost!.address]);
    await using beam = new Beam(beamHost!, {
      name: "shop",
      host: `${pod}.cluster.local`,
    });
    await beam.ready();
    await using rookery = await PlainNode.start(rookeryHost!, {
      distribution: {
        connect: [{
          srv: "shop.default.svc.cluster.local",
          node_basename: "shop",
        }],
      },
    });
    await rookery.waitFor("node_up", { node: beam.node });
    await beam.until("Node.list()", `[:"${rookery.node}"]`);
  },
);

Deno.test(
  inTurn({
    name: "nodes with a fixed port connect in both directions without EPMD",
    ignore: needs("ip", "erl", "elixir"),
  }),
  async () => {
    await using lan = await segment(2);
    const [beamHost, rookeryHost] = lan.hosts;
    await using beam = await Beam.start(beamHost!, {
      erl: "-start_epmd false -erl_epmd_port 9100",
    });
    await using rookery = await PlainNode.start(rookeryHost!, {
      distribution: { erl_epmd_port: 9_100 },
    });
    await rookery.run(({ node }, beam) => node.connect(beam), beam.node);
    await beam.until("Node.list()", `[:"${rookery.node}"]`);
    await beam.eval(`Node.disconnect(:"${rookery.node}")`);
    await rookery.waitFor("node_down", { node: beam.node });
    rookery.forget();
    assert.equal(await beam.eval(`Node.connect(:"${rookery.node}")`), "true");
    await rookery.waitFor("node_up", { node: beam.node });
    assert.ok(
      !rookery.events.some(({ type }) => `${type}`.startsWith("epmd_")),
    );
  },
);

// In the gate, beam_connect_test.ts connects to libcluster's Gossip, and gossip_test.ts has its secret.
Deno.test(
  inSoak({
    name: "libcluster's Gossip and Rookery find each other",
    ignore: needs("ip", "erl", "elixir"),
  }),
  async () => {
    await using lan = await segment(2);
    const [beamHost, rookeryHost] = lan.hosts;
    const secret = "between-us";
    await using beam = await Beam.start(beamHost!);
    await using rookery = await PlainNode.start(rookeryHost!, {
      topologies: { shop: { secret } },
    });
    await beam.eval(`
    Code.require_file(${JSON.stringify(libcluster)})
    spawn(fn ->
      topologies = [shop: [strategy: Cluster.Strategy.Gossip, config: [secret: "${secret}"]]]
      {:ok, _} = apply(Cluster.Supervisor, :start_link, [[topologies, []]])
      Process.sleep(:infinity)
    end)`);
    await rookery.waitFor("node_up", { node: beam.node });
    await beam.until("Node.list()", `[:"${rookery.node}"]`);
  },
);

Deno.test(
  inTurn({
    name: "nodes with short names connect to each other",
    ignore: needs("ip", "erl", "elixir"),
  }),
  async () => {
    await using host = await loneHost();
    await using beam = await Beam.start(host, { name: "a", host: "localhost" });
    await using rookery = await PlainNode.start(host, {
      name: "b@localhost",
      distribution: { connect: [beam.node] },
    });
    await rookery.waitFor("node_up", { node: beam.node });
    await beam.until("Node.list()", "[:b@localhost]");
    await beam.eval("Node.disconnect(:b@localhost)");
    await beam.until("Node.connect(:b@localhost)", "true");
  },
);
