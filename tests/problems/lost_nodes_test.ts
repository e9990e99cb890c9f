/**
 * The rules for a peer that goes, however it has joined:
 *
 * 1. If it has actors and falls silent, the node warns of it by name. That never pages, and ends when the peer is back.
 * 2. If it has actors, and is killed or falls silent, the inspector lists it until it is back.
 * 3. A peer that stops, is killed or pauses briefly raises no problem, unless the settings name it.
 */
import assert from "node:assert/strict";
import { problemsOf } from "rookery";
import { MemoryStore } from "rookery/durable";
import { simulation } from "rookery/sim";
import { createMachine } from "xstate";
import { type RunningNode, runNode } from "../../src/node.ts";
import { SeededRandom } from "../../src/sim/random.ts";
import { connecting } from "../support/sim_distribution.ts";
import { scenario } from "../support/sim_scenario.ts";

const idle = createMachine({});

const actors: readonly ((node: RunningNode) => unknown)[] = [
  (node) => node.spawn("printer", idle),
  (node) => node.spawn("printer", idle, { groups: ["jobs"] }),
  (node) => node.host("room", idle, { store: false }),
  (node) => node.host("board", idle, { store: { everyMs: 1_000 } }),
  (node) => node.host("order", idle),
];

const ways = ["seed", "mesh", "named", "gossip", "call"] as const;

/** A node, and a peer that has joined it in this way. The seed chooses the peer's actors. */
async function pair(seed: number, way: typeof ways[number], hasActors = true) {
  const sim = simulation({ seed }), nodes: RunningNode[] = [];
  const [own, name, hub] = ["web@10.0.0.1", "worker@10.0.0.2", "hub@10.0.0.3"];
  const start = async (name: string, connect: string[] = []) => {
    const node = await sim.settle(
      runNode(
        {
          ...connecting({ connect }),
          ...way !== "gossip" && { topologies: {} },
          ...name.startsWith("worker") &&
            { durable: { store: new MemoryStore() } },
          name,
        },
        { world: sim.host(name.split("@")[1]!) },
      ),
    );
    nodes.push(node);
    return node;
  };
  if (way === "mesh") await start(hub);
  const seeds = way === "mesh" ? [hub] : [];
  const node = await start(own, way === "named" ? [name] : seeds);
  const peer = await start(name, way === "seed" ? [own] : seeds);
  if (way === "call") await sim.settle(node.connect(name));
  const [drawn] = new SeededRandom(seed).bytes(1);
  if (hasActors) actors[(drawn! + ways.indexOf(way)) % actors.length]!(peer);
  await sim.advanceAsync(10_000 + 10 * drawn!);
  const started: string[] = [];
  node.events.listen((event) => {
    if (event.type === "problem_started") started.push(event.problem.subject);
  });
  return {
    sim,
    node,
    peer,
    start,
    started,
    host: sim.network.host("10.0.0.2"),
    lost: () =>
      node.meter.detectors.lostNodes.list().map((it) =>
        `${it.node} ${it.isSilent ? "silent" : "closed"}`
      ),
    problems: async () =>
      (await sim.settle(problemsOf(node))).filter(({ subject }) =>
        subject.includes(name)
      )
        .map(({ kind, severity }) => `${kind} ${severity}`),
    async [Symbol.asyncDispose]() {
      await sim.settle(Promise.all(nodes.map((it) => it.stop())));
    },
  };
}

scenario(
  "a peer with actors that falls silent gets one warning until it is back",
  async (seed) => {
    for (const way of ways) {
      await using scene = await pair(seed, way);
      const { sim, host, node, peer } = scene;
      host.setInterface("down");
      await sim.advanceAsync(40_000);
      assert(scene.started.includes(`node ${peer.name}`), `${way}: no event`);
      await sim.advanceAsync(80_000);
      assert.deepEqual(
        [way, await scene.problems(), scene.lost()],
        [way, ["node_unreachable warning"], [`${peer.name} silent`]],
      );
      host.setInterface("up");
      await sim.advanceAsync(10_000);
      await sim.settle(peer.connect(node.name));
      await sim.advanceAsync(1_000);
      assert.deepEqual(
        [way, await scene.problems(), scene.lost()],
        [way, [], []],
      );
    }
  },
);

scenario(
  "peers that stop, exit, pause or are disconnected raise no problem",
  async (seed) => {
    for (const way of ["seed", "mesh"] as const) {
      for (const end of ["stop", "exit", "pause", "disconnect"]) {
        await using scene = await pair(seed, way);
        const { sim, host, node, peer } = scene;
        if (end === "stop") await sim.settle(peer.stop());
        if (end === "disconnect") node.disconnect(peer.name);
        if (end === "exit" || end === "disconnect") host.kill();
        if (end === "pause") {
          host.setInterface("down");
          await sim.advanceAsync(6_000);
          host.setInterface("up");
        }
        await sim.advanceAsync(40_000);
        const lost = end === "exit" ? [`${peer.name} closed`] : [];
        assert.deepEqual(
          [way, end, scene.started, scene.lost()],
          [way, end, [], lost],
        );
      }
    }
  },
);

Deno.test("a script without actors that falls silent leaves no trace", async () => {
  await using scene = await pair(1, "seed", false);
  scene.host.setInterface("down");
  await scene.sim.advanceAsync(40_000);
  assert.deepEqual([scene.started, scene.lost()], [[], []]);
});

Deno.test("of many scripts that exit, only the last three are listed, and they displace no silent peer", async () => {
  await using scene = await pair(1, "seed");
  scene.host.setInterface("down");
  await scene.sim.advanceAsync(10_000);
  for (let n = 10; n < 22; n++) {
    const script = await scene.start(`job@10.0.0.${n}`, [scene.node.name]);
    script.spawn("import", idle);
    await scene.sim.advanceAsync(1_000);
    scene.sim.network.host(`10.0.0.${n}`).kill();
  }
  await scene.sim.advanceAsync(40_000);
  assert.deepEqual(scene.started, [`node ${scene.peer.name}`]);
  await scene.start("job@10.0.0.20", [scene.node.name]);
  await scene.sim.advanceAsync(1_000);
  assert.deepEqual(scene.lost(), [
    `${scene.peer.name} silent`,
    "job@10.0.0.19 closed",
    "job@10.0.0.21 closed",
  ]);
});
