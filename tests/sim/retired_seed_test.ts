/** Nodes that have met through a seed, which is gone. */
import assert from "node:assert/strict";
import { fromCallback, setup } from "xstate";
import { type Node, type NodeEvent, startNode } from "rookery";
import { simulation } from "rookery/sim";
import { FormerPeers } from "../../src/protocol/distribution/former_peers.ts";
import { nodesOf } from "../support/sim_distribution.ts";
import { scenario } from "../support/sim_scenario.ts";

const addressOf = (host: number): string => `10.0.0.${host}`;
const nameOf = (host: number): string => `app@${addressOf(host)}`;

/** Hosts 1 to 4, of which the first is the seed. */
async function seeded(seed = 1) {
  const sim = simulation({ seed }), stack = new AsyncDisposableStack();
  const nodes = new Map<number, Node>(), events: NodeEvent[] = [];
  const stop = (host: number) => sim.settle(nodes.get(host)!.stop());
  const start = async (host: number, more: object = {}): Promise<void> => {
    const distribution = { cookie: "monster", connect: [nameOf(1)], ...more };
    sim.network.host(addressOf(host)).setInterface("up");
    const node = await sim.settle(startNode(
      { name: nameOf(host), topologies: {}, distribution },
      sim.host(addressOf(host)),
      (event) => void events.push(event),
    ));
    nodes.set(host, node);
    stack.defer(() => sim.settle(node.stop()));
  };
  for (const host of [1, 2, 3, 4]) await start(host);
  await sim.advanceAsync(10_000);
  return {
    sim,
    nodes,
    events,
    start,
    stop,
    peersOf: (host: number) => nodesOf({ node: nodes.get(host)! }),
    async cutPower(host: number) {
      sim.network.host(addressOf(host)).setInterface("down");
      await stop(host);
      sim.network.host(addressOf(host)).kill();
      await sim.advanceAsync(30_000);
    },
    [Symbol.asyncDispose]: () => stack.disposeAsync(),
  };
}

scenario(
  "a cluster without its seed heals after each partition, and runs one singleton",
  async (seed) => {
    await using world = await seeded(seed);
    const { sim, nodes, peersOf } = world;
    let running = 0;
    const duty = fromCallback(() => {
      running++;
      return () => running--;
    });
    const billing = setup({ actors: { duty } }).createMachine({
      invoke: { src: "duty" },
    });
    for (const node of nodes.values()) {
      node.host("billing", billing, { store: false, singleton: "main" });
    }
    await world.stop(1);
    for (const cutMs of [6_000, 150_000]) {
      sim.network.partition([[addressOf(4)]]);
      await sim.advanceAsync(cutMs);
      assert.deepEqual(peersOf(4), []);
      sim.network.heal();
      await sim.advanceAsync(60_000);
      assert.deepEqual(peersOf(4), [2, 3].map(nameOf));
      assert.equal(running, 1);
    }
  },
);

for (const hasSeed of [true, false]) {
  const when = hasSeed ? "with the seed" : "without the seed";

  Deno.test(`${when}, other clusters that get the addresses of peers stay apart, and nobody warns`, async () => {
    await using world = await seeded();
    const { start, cutPower, peersOf, events } = world;
    await start(5, { hidden: true, connect: [nameOf(2)] });
    // Keeps the losses away from the exchanges of peer lists, in which a lost node may still appear.
    await world.sim.advanceAsync(3_000);
    if (!hasSeed) await world.stop(1);
    for (const host of [3, 4, 5]) await cutPower(host);
    await start(3, { connect: [] });
    await start(4, { connect: [], cookie: "another" });
    await world.sim.advanceAsync(60_000);
    assert.deepEqual(peersOf(2), hasSeed ? [nameOf(1)] : []);
    assert.deepEqual(peersOf(3), []);
    const gone = [3, 4, 5].map(nameOf);
    const noise = events.filter((event) =>
      event.type === "connect_node_error" && gone.includes(event.node) ||
      "reason" in event && event.reason === "wrong_cookie"
    );
    assert.deepEqual(noise, []);
  });
}

Deno.test("disconnect() lasts without a seed, and a restarted peer joins as soon as the seed is back", async () => {
  await using world = await seeded();
  const { sim, start, peersOf } = world, node = world.nodes.get(2)!;
  await world.stop(1);
  await world.cutPower(4);
  await sim.settle(node.disconnect(nameOf(3)));
  await sim.advanceAsync(120_000);
  assert.deepEqual(peersOf(2), []);
  for (const host of [1, 4]) await start(host);
  await sim.settle(node.connect(nameOf(1)));
  await sim.advanceAsync(8_000);
  assert(peersOf(2).includes(nameOf(4)));
});

Deno.test("a lost peer is remembered for an hour, unless it is known to be gone", () => {
  const peers = new FormerPeers(), noSeed = () => false;
  peers.lost("left@h", 1, "connection_closed", 0);
  for (const node of ["a@h", "b@h"]) peers.lost(node, 1, "reset", 0);
  peers.failed("a@h", "epmd_permission_denied");
  peers.failed("b@h", "other_process");
  assert.deepEqual(peers.due(0, () => true), []);
  assert.deepEqual(peers.due(3_600_000, noSeed), ["a@h"]);
  assert.deepEqual(peers.due(3_600_001, noSeed), []);
});
