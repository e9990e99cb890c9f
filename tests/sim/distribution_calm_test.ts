/**
 * Nodes that start or restart are connected within a second, and report a failed attempt only if something is wrong.
 *
 * @module
 */
import assert from "node:assert/strict";
import { type Node, type NodeEvent, startNode } from "../../mod.ts";
import type { NodeSettings } from "../../src/protocol/settings/node.ts";
import { simulation } from "../../src/sim/mod.ts";
import { announcing } from "../support/sim_cluster.ts";
import { connecting } from "../support/sim_distribution.ts";
import { scenario } from "../support/sim_scenario.ts";

/** Nodes that a test starts and stops by name. Several may share a host. */
function nodesIn(seed: number) {
  const sim = simulation({ seed, conditions: { delayMsMax: 5 } });
  const running = new Map<string, Node>();
  const events: NodeEvent[] = [];
  const addressOf = (name: string) => name.split("@")[1]!;
  const stop = async (name: string) => {
    await sim.settle(running.get(name)!.stop());
    running.delete(name);
  };
  return {
    sim,
    running,
    stop,
    hostOf: (name: string) => sim.network.host(addressOf(name)),
    eventsOf: <Type extends NodeEvent["type"]>(type: Type) =>
      events.filter((event) => event.type === type) as Extract<
        NodeEvent,
        { type: Type }
      >[],
    async start(name: string, settings: NodeSettings) {
      const world = sim.host(addressOf(name));
      const record = (event: NodeEvent) => void events.push(event);
      running.set(name, await startNode({ ...settings, name }, world, record));
    },
    isMeshWithin: (count: number, ms: number) =>
      sim.clock.runUntilAsync(
        () =>
          running.size === count &&
          running.values().every((node) => node.nodes().length === count - 1),
        ms,
      ),
    async [Symbol.asyncDispose]() {
      for (const name of [...running.keys()]) await stop(name);
    },
  };
}

const names = [
  "a@10.0.0.1",
  "b@10.0.0.1",
  "c@10.0.0.1",
  "d@10.0.0.2",
  "e@10.0.0.2",
];
const seeded = (...connect: string[]): NodeSettings => ({
  ...connecting({ connect }),
  topologies: {},
});
const ways = {
  heartbeats: connecting(),
  "one known node": seeded(names[0]!),
};

for (const [way, settings] of Object.entries(ways)) {
  scenario(
    `nodes that start together and use ${way} connect within a second, without an error`,
    async (seed) => {
      await using nodes = nodesIn(seed);
      for (const name of names.toReversed()) {
        void nodes.start(name, settings);
        const isLate = nodes.sim.random.next() < 0.3;
        if (isLate) await nodes.sim.advanceAsync(nodes.sim.random.next() * 400);
      }
      assert.ok(await nodes.isMeshWithin(names.length, 1_000));
      await nodes.sim.advanceAsync(6_000);
      assert.deepEqual(nodes.eventsOf("connect_node_error"), []);
      assert.deepEqual(nodes.eventsOf("epmd_refused"), []);
      assert.deepEqual(nodes.eventsOf("connections_refused"), []);
      assert.deepEqual(nodes.eventsOf("node_down"), []);
    },
  );

  scenario(
    `a node that restarts and uses ${way} is connected within a second, however often it was dialled meanwhile`,
    async (seed) => {
      await using nodes = nodesIn(seed);
      for (const name of names) void nodes.start(name, settings);
      assert.ok(await nodes.isMeshWithin(names.length, 1_000));
      // Among them are the known node, and those that serve EPMD for others.
      for (const name of names) {
        await nodes.stop(name);
        const dials = nodes.sim.random.next() < 0.5 ? 0 : 7;
        for (let dial = 0; dial < dials; dial++) {
          for (const node of nodes.running.values()) {
            await nodes.sim.advanceAsync(50);
            await nodes.sim.settle(assert.rejects(node.connect(name)));
          }
        }
        void nodes.start(name, settings);
        assert.ok(await nodes.isMeshWithin(names.length, 1_000), name);
      }
    },
  );
}

scenario(
  "a node that restarts before its peers have noticed a power failure is connected within two seconds",
  async (seed) => {
    await using nodes = nodesIn(seed);
    const [name, ...others] = ["a@10.0.0.1", "b@10.0.0.2", "c@10.0.0.3"];
    for (const each of [name, ...others]) void nodes.start(each, connecting());
    await nodes.sim.advanceAsync(3_000 + nodes.sim.random.next() * 1_000);
    nodes.hostOf(name).setInterface("down");
    nodes.hostOf(name).kill();
    await nodes.stop(name);
    nodes.hostOf(name).setInterface("up");
    void nodes.start(name, connecting());
    assert.ok(await nodes.isMeshWithin(3, 2_000));
  },
);

for (const erl_epmd_port of [undefined, 9_100]) {
  Deno.test(
    `a node announces itself only while it can be reached (erl_epmd_port: ${erl_epmd_port})`,
    async () => {
      await using nodes = nodesIn(1);
      const name = "a@10.0.0.1";
      // It refuses to be EPMD, and takes the fixed port.
      const occupy = () =>
        nodes.hostOf(name).tcp.listen(
          { address: "0.0.0.0", port: erl_epmd_port ?? 4_369 },
          { listening() {}, failed() {}, accepted: () => undefined },
        );
      const other = occupy();
      const settings = {
        ...connecting(erl_epmd_port ? { erl_epmd_port } : {}),
        wait_for_network: true,
      };
      await nodes.sim.settle(nodes.start(name, settings));
      nodes.running.get(name)!.topologies.setDebug("gossip", true);
      const sent = () => nodes.eventsOf("heartbeat_sent").length;
      await nodes.sim.advanceAsync(6_000);
      assert.equal(sent(), 0);
      other.close();
      assert.ok(await nodes.sim.clock.runUntilAsync(() => sent() > 0, 31_000));
      await nodes.sim.advanceAsync(2_000);
      assert.ok(sent() >= 8, "the first heartbeats of a node are quick");
      await nodes.sim.advanceAsync(20_000);
      assert.ok(sent() < 30, "and the later ones are not");

      nodes.hostOf(name).refuseBinds("address_in_use");
      nodes.running.get(name)!.restart("distribution/listener");
      const before = sent();
      await nodes.sim.advanceAsync(6_000);
      assert.equal(sent(), before);
    },
  );
}

Deno.test("a node that announces itself without a cookie is reported once, with that cause", async () => {
  await using nodes = nodesIn(1);
  void nodes.start("a@10.0.0.1", connecting());
  await nodes.sim.advanceAsync(100);
  // One host has an EPMD, the other has none.
  void nodes.start("b@10.0.0.1", announcing);
  void nodes.start("c@10.0.0.2", announcing);
  await nodes.sim.advanceAsync(60_000);
  const errors = nodes.eventsOf("connect_node_error");
  assert.deepEqual(
    errors.map(({ node, detail }) => `${node} ${detail}`).sort(),
    ["b@10.0.0.1 not_registered", "c@10.0.0.2 epmd_refused"],
  );
  for (const { advice } of errors) {
    assert.match(advice, /If its log shows that it runs, .*--cookie/);
  }
});

Deno.test("a configured node that isn't running is reported after two seconds, and dialled rarely after a minute", async () => {
  await using nodes = nodesIn(1);
  nodes.sim.host("10.0.0.2");
  void nodes.start("a@10.0.0.1", seeded("b@10.0.0.2"));
  await nodes.sim.advanceAsync(1_900);
  assert.deepEqual(nodes.eventsOf("connect_node_error"), []);
  await nodes.sim.advanceAsync(300);
  const [error] = nodes.eventsOf("connect_node_error");
  assert.match(error!.advice, /EPMD isn't running/);
  await nodes.sim.advanceAsync(120_000);
  assert.equal(nodes.eventsOf("connect_node_error").length, 1);
  let dials = 0;
  const epmd = nodes.hostOf("b@10.0.0.2").tcp.listen(
    { address: "0.0.0.0", port: 4_369 },
    { listening() {}, failed() {}, accepted: () => void dials++ },
  );
  await nodes.sim.advanceAsync(60_000);
  epmd.close();
  assert.ok(dials > 0 && dials < 15, `${dials} attempts`);
});

Deno.test("a node that joins a mesh asks only the first node for the others", async () => {
  await using nodes = nodesIn(1);
  const all = Array.from({ length: 12 }, (_, n) => `n${n}@10.0.0.${n + 1}`);
  for (const [n, name] of all.entries()) {
    void nodes.start(name, seeded(all[0]!));
    assert.ok(await nodes.isMeshWithin(n + 1, 1_000));
    await nodes.sim.advanceAsync(50);
  }
  const [first, ...others] = nodes.running.get(all.at(-1)!)!.nodes()
    .map(({ messagesOut }) => messagesOut);
  assert.ok(others.every((sent) => sent < first!), `${first}, then ${others}`);
});

Deno.test("a node that another one has listed long ago is asked when it returns with others", async () => {
  await using nodes = nodesIn(1);
  const [a, b, c, d] = [..."abcd"].map((n, at) => `${n}@10.0.0.${at + 1}`);
  const connect = (from: string, to: string) =>
    nodes.sim.settle(nodes.running.get(from)!.connect(to));
  for (const name of [a, b, c]) void nodes.start(name!, seeded(b!));
  assert.ok(await nodes.isMeshWithin(3, 1_000));
  await nodes.sim.advanceAsync(11_000);
  await nodes.stop(c!);
  await nodes.sim.advanceAsync(6_000);
  // They ask nobody, so `a` has to.
  const quiet = { ...connecting({ connect_all: false }), topologies: {} };
  for (const name of [c, d]) await nodes.sim.settle(nodes.start(name!, quiet));
  await connect(c!, d!);
  await connect(c!, a!);
  await nodes.sim.advanceAsync(200);
  assert.equal(nodes.running.get(a!)!.nodes().length, 3);
});

Deno.test("a host that needs three seconds to accept a connection is reached", async () => {
  await using nodes = nodesIn(1);
  for (const name of ["a@10.0.0.1", "b@10.0.0.2"]) {
    await nodes.sim.settle(nodes.start(name, seeded()));
  }
  const delays = { delayMsMin: 3_000, delayMsMax: 3_000 };
  nodes.sim.network.setLink("10.0.0.1", "10.0.0.2", delays);
  const connected = nodes.running.get("a@10.0.0.1")!.connect("b@10.0.0.2");
  await nodes.sim.settle(connected);
  assert.deepEqual(nodes.eventsOf("connect_node_error"), []);
});

scenario(
  "two new nodes that meet each other first still find the cluster at once",
  async (seed) => {
    await using nodes = nodesIn(seed);
    // The old node's next heartbeat could be 5 s away.
    const topologies = { gossip: { announce: false } };
    void nodes.start("old@10.0.0.1", { ...connecting(), topologies });
    await nodes.sim.advanceAsync(10_000);
    // Their first heartbeats don't reach the old node.
    nodes.sim.network.partition([["10.0.0.1"], ["10.0.0.2", "10.0.0.3"]]);
    void nodes.start("b@10.0.0.2", connecting());
    void nodes.start("c@10.0.0.3", connecting());
    await nodes.sim.advanceAsync(400);
    assert.equal(nodes.running.get("b@10.0.0.2")!.nodes().length, 1);
    nodes.sim.network.heal();
    assert.ok(await nodes.isMeshWithin(3, 400));
  },
);
