/**
 * Neither a change of settings nor a reused address lets a node in that was meant to stay out.
 *
 * @module
 */
import assert from "node:assert/strict";
import { type NodeEvent, type NodeSettings, startNode } from "../../mod.ts";
import { MemoryStore } from "rookery/durable";
import { refuseOmissions } from "../../src/protocol/distribution/omissions.ts";
import { resolveDistribution } from "../../src/protocol/distribution/settings.ts";
import { readConfiguration } from "../../src/protocol/settings/read_configuration.ts";
import { type Simulation, simulation } from "../../src/sim/mod.ts";
import { reconfigurationOf } from "../support/reconfiguration.ts";
import { eventsOf, nodesOf } from "../support/sim_distribution.ts";
import { scenario } from "../support/sim_scenario.ts";

const cookie = "monster";

async function start(sim: Simulation, name: string, more: NodeSettings = {}) {
  const events: NodeEvent[] = [];
  const node = await sim.settle(startNode(
    { name, warnings: false, distribution: { cookie }, ...more },
    sim.host(name.split("@")[1]!),
    (event) => events.push(event),
  ));
  return { node, events, [Symbol.asyncDispose]: () => sim.settle(node.stop()) };
}

scenario(
  "a narrower allow disconnects those that it excludes, whenever it comes",
  async (seed) => {
    const sim = simulation({ seed });
    await using hub = await start(sim, "hub@10.0.0.1");
    await using web = await start(sim, "web@10.0.0.2");
    await sim.advanceAsync(10_000);
    await using _kiosk = await start(sim, "kiosk@10.0.0.3");
    // Before, during and after the kiosk's handshake.
    await sim.advanceAsync(Math.floor(2 ** (sim.random.next() * 12)));
    const allow = { nodes: ["web@*"] };
    await sim.settle(hub.node.reconfigureDistribution({ cookie, allow }));
    assert.deepEqual(nodesOf(hub), [web.node.name]);
    await sim.advanceAsync(60_000);
    assert.deepEqual(nodesOf(hub), [web.node.name]);
    const down = eventsOf(hub, "node_down").map((it) => it.node);
    assert(!down.includes(web.node.name));
  },
);

Deno.test("a change that omits a restriction is refused, and says how to lift it", async () => {
  const sim = simulation({ seed: 1 });
  const distribution = {
    cookie,
    allow: { nodes: ["web@*"] },
    address: "10.0.0.1",
  };
  await using hub = await start(sim, "hub@10.0.0.1", { distribution });
  await using _kiosk = await start(sim, "kiosk@10.0.0.2");
  await assert.rejects(
    sim.settle(hub.node.reconfigureDistribution({ cookie })),
    /distribution\.allow: .*nodes: \["\*"\].*\n.*distribution\.address: .*0\.0\.0\.0/,
  );
  await sim.advanceAsync(20_000);
  assert.deepEqual(nodesOf(hub), []);
  const open = { cookie, allow: { nodes: ["*"] }, address: "0.0.0.0" };
  await sim.settle(hub.node.reconfigureDistribution(open));
  await sim.advanceAsync(60_000);
  assert.deepEqual(nodesOf(hub), ["kiosk@10.0.0.2"]);
});

Deno.test("a change may omit tls: false, but not your own certificates", () => {
  const tls = { cert: "-----BEGIN", key: "key" };
  const own = resolveDistribution({ cookie, tls });
  assert.throws(() => refuseOmissions({ cookie }, own), /distribution\.tls: /);
  refuseOmissions({ cookie, tls: true }, own);
  refuseOmissions({ cookie }, resolveDistribution({ cookie, tls: false }));
});

Deno.test("a settings file may drop a restriction", async () => {
  const sim = simulation({ seed: 1 });
  const distribution = { cookie, allow: { nodes: ["web@*"] } };
  await using hub = await start(sim, "hub@10.0.0.1", { distribution });
  await using _kiosk = await start(sim, "kiosk@10.0.0.2");
  const read = readConfiguration(JSON.stringify({ distribution }));
  assert(read.ok);
  const file = reconfigurationOf(hub.node, read.value.configuration);
  const text = JSON.stringify({ distribution: { cookie } });
  assert((await sim.settle(file.reconfigure(text))).ok);
  await sim.advanceAsync(60_000);
  assert.deepEqual(nodesOf(hub), ["kiosk@10.0.0.2"]);
});

scenario(
  "a node of another cluster that gets a silent node's address stays out",
  async (seed) => {
    const sim = simulation({ seed });
    const member = (secret: string, n: number) =>
      start(sim, `web@10.0.0.${n}`, { topologies: { gossip: { secret } } });
    await using a = await member("production", 1);
    await using b = await member("production", 2);
    await member("production", 3);
    await sim.advanceAsync(20_000 + Math.floor(sim.random.next() * 30_000));
    // It loses power, and so closes no connection.
    sim.network.partition([["10.0.0.3"], ["10.0.0.1", "10.0.0.2"]]);
    await sim.advanceAsync(30_000);
    sim.network.host("10.0.0.3").kill();
    sim.network.heal();
    await sim.advanceAsync(90_000);
    await using staging = await member("staging", 3);
    await sim.advanceAsync(90_000);
    assert.deepEqual(nodesOf(staging), []);
    await staging[Symbol.asyncDispose]();
    await using successor = await member("production", 3);
    await sim.advanceAsync(20_000);
    assert.deepEqual(nodesOf(successor), [a.node.name, b.node.name]);
  },
);

scenario(
  "only a node that goes on announcing itself is asked for a cookie",
  async (seed) => {
    class BrokenStore extends MemoryStore {
      override open(): Promise<never> {
        return Promise.reject(new Error("Cannot load the driver"));
      }
    }
    const sim = simulation({ seed });
    await using peer = await start(sim, "a@10.0.0.1");
    const advice = (): string =>
      eventsOf(peer, "connect_node_error").map((it) => it.advice).join();
    await sim.advanceAsync(3_000);
    const durable = { store: new BrokenStore() };
    await assert.rejects(start(sim, "b@10.0.0.2", { durable }), /driver/);
    await sim.advanceAsync(30_000);
    assert.doesNotMatch(advice(), /cookie/);
    await using _listener = await start(sim, "c@10.0.0.3", {
      distribution: undefined,
      topologies: { gossip: { announce: true } },
    });
    await sim.advanceAsync(15_000);
    assert.match(advice(), /--cookie/);
  },
);
