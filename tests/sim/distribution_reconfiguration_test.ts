/**
 * Changes of the distribution's settings while nodes are connected.
 *
 * @module
 */
import assert from "node:assert/strict";
import { startNode } from "../../mod.ts";
import { cluster, type Member } from "../support/sim_cluster.ts";
import {
  configuredOnly,
  connecting,
  eventsOf,
  isMesh,
  nodeChanges,
  nodesOf,
} from "../support/sim_distribution.ts";
import { scenario } from "../support/sim_scenario.ts";
import { settled } from "../support/settled.ts";

const cookie = "monster";

scenario(
  "a new cookie keeps existing connections and applies to new ones",
  async (seed) => {
    await using formed = await cluster(2, { seed }, connecting());
    const { sim, members } = formed;
    const [a, b] = members;
    sim.advance(10_000);
    assert.ok(isMesh(formed));
    for (const { node } of members) {
      await settled(sim, node.reconfigureDistribution({ cookie: "other" }));
    }
    const starting = startNode(
      { ...connecting({ cookie: "other" }), name: "c@10.0.0.99" },
      sim.host("10.0.0.99"),
    );
    const starting2 = startNode(
      { ...connecting(), name: "d@10.0.0.98" },
      sim.host("10.0.0.98"),
    );
    sim.advance(0);
    await using knowing = await starting;
    await using late = await starting2;
    sim.advance(60_000);
    assert.deepEqual(nodesOf({ node: knowing }), [a.name, b.name]);
    assert.deepEqual(nodesOf({ node: late }), []);
    assert.deepEqual(
      nodeChanges(a.events).filter((change) => /down/.test(change)),
      [],
    );
    // After a disconnect, the two connect with the new cookie.
    await a.node.disconnect(b.name);
    sim.advance(60_000);
    assert.ok(nodesOf(a).includes(b.name));
  },
);

scenario(
  "a node moves to another port, is found there, and keeps its connections",
  async (seed) => {
    await using formed = await cluster(3, { seed }, configuredOnly());
    const { sim, members: [a, b, c] } = formed;
    await connectTo(sim, a, b.name);
    for (const settings of [{ port: 9_100 }, { hidden: true, port: 9_101 }]) {
      await settled(
        sim,
        b.node.reconfigureDistribution({
          cookie,
          connect_all: false,
          ...settings,
        }),
      );
      const ports = sim.network.openSockets()
        .filter(({ host }) => host === b.address).map(({ port }) => port);
      assert.ok(ports.includes(settings.port), String(ports));
      sim.advance(10_000);
      await connectTo(sim, c, b.name);
      await c.node.disconnect(b.name);
      sim.advance(1_000);
    }
    const [view] = (await connectTo(sim, c, b.name), c.node.nodes());
    assert.equal(view?.hidden, true);
    assert.deepEqual(nodeChanges(a.events), [`node_up ${b.name}`]);
  },
);

scenario(
  "if the new port is in use, the old settings still apply",
  async (seed) => {
    await using formed = await cluster(
      2,
      { seed },
      configuredOnly({ port: 9_100 }),
    );
    const { sim, members: [a, b] } = formed;
    const occupier = b.host.tcp.listen(
      { address: "0.0.0.0", port: 9_101 },
      { listening() {}, accepted: () => undefined, failed() {} },
    );
    sim.advance(1);
    const changing = b.node.reconfigureDistribution({
      cookie: "other",
      port: 9_101,
      allow: { nodes: [] },
    });
    await assert.rejects(settled(sim, changing), {
      name: "DistributionError",
      reason: "address_in_use",
      message: /^Cannot listen for nodes: port 9101 is already in use/,
    });
    sim.advance(60_000);
    const refused = eventsOf(b, "distribution_refused");
    assert.equal(refused.length, 1, "it retries");
    occupier.close();
    await connectTo(sim, a, b.name);
  },
);

scenario(
  "the lists of nodes to connect to and of allowed nodes can change",
  async (seed) => {
    await using formed = await cluster(3, { seed }, configuredOnly());
    const { sim, members: [a, b, c] } = formed;
    const reconfigure = (more: object) =>
      settled(
        sim,
        a.node.reconfigureDistribution({
          cookie,
          connect_all: false,
          ...more,
        }),
      );
    await reconfigure({ connect: [b.name] });
    sim.advance(10_000);
    assert.deepEqual(nodesOf(a), [b.name]);
    // The node now also keeps the existing connection.
    await connectTo(sim, a, c.name);
    await reconfigure({ connect: [c.name] });
    sim.advance(10_000);
    assert.deepEqual(nodesOf(a), [b.name, c.name]);
    for (const { node } of [b, c]) await node.disconnect(a.name);
    sim.advance(120_000);
    assert.deepEqual(nodesOf(a), [c.name]);
    // A node that is no longer allowed is disconnected, and isn't dialled again.
    await reconfigure({ connect: [c.name], allow: { nodes: [b.name] } });
    assert.deepEqual(nodesOf(a), []);
    sim.advance(120_000);
    assert.deepEqual(nodesOf(a), []);
    await connectTo(sim, b, a.name);
  },
);

Deno.test("a node can't get a distribution at run time, and invalid settings are named", async () => {
  await using formed = await cluster(1, { seed: 1 }, { topologies: {} });
  const [a] = formed.members;
  await assert.rejects(a!.node.reconfigureDistribution({ cookie }), {
    name: "DistributionError",
    reason: "missing",
  });
  await assert.rejects(a!.node.reconfigureDistribution({ cookie: "" }), {
    name: "SettingsError",
    message: /^distribution\.cookie: allowed/,
  });
});

type Sim = Awaited<ReturnType<typeof cluster>>["sim"];

/** Connects one node to another. */
async function connectTo(
  sim: Sim,
  { node }: Member,
  name: string,
): Promise<void> {
  await settled(sim, node.connect(name));
}
