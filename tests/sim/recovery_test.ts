/**
 * Any actor of a node can crash or be restarted by hand, and any node can be cut off. Although the traffic never pauses,
 * calls, groups, discovery and overlays work again afterwards, and the nodes are ready.
 *
 * @module
 */
import assert from "node:assert/strict";
import { createMachine } from "xstate";
import { type NodeEvent, type Reply, reply } from "rookery";
import { MemoryStore } from "rookery/durable";
import { crash } from "rookery/otp";
import { simulation } from "rookery/sim";
import { actorAt } from "../../src/inspector/node/actor_tree.ts";
import { runNode } from "../../src/node.ts";
import { connecting } from "../support/sim_distribution.ts";
import { inFullRun, isFullRun, scenario } from "../support/sim_scenario.ts";
import { cluster } from "../support/sim_cluster.ts";

const echo = createMachine({
  types: { events: {} as { type: "ping"; reply: Reply<string> } },
  on: { ping: { actions: reply(() => "pong") } },
});
const ping = { type: "ping" };
const office = {
  port: 6666,
  symmetric_key: "32 random characters, not a word",
  multicast: { ip: "239.255.1.1" },
};
const indexes = [0, 1, 2];
const addressOf = (index: number) => `10.0.0.${index + 1}`;

async function busyCluster(seed: number) {
  const sim = simulation({ seed });
  const durable = { store: new MemoryStore() };
  const events: NodeEvent[] = [];
  const nodes = await sim.settle(
    Promise.all(indexes.map((index) =>
      runNode({
        ...connecting(),
        name: `app@${addressOf(index)}`,
        overlays: { office },
        durable,
      }, {
        world: sim.host(addressOf(index)),
        onEvent: (event) => void events.push(event),
      })
    )),
  );
  for (const [index, node] of nodes.entries()) {
    node.spawn(`worker${index}`, echo, { groups: ["all", `only${index}`] });
    node.supervisor("team", { strategy: "rest_for_one" }).spawn(
      `mate${index}`,
      echo,
    );
    node.host("room", echo, { store: false });
    node.host("order", echo);
  }
  const faults: string[] = [];

  function askAll() {
    return nodes.flatMap((node) =>
      indexes.flatMap((index) => [
        node.actor(`mate${index}`).ask(ping),
        node.actor("room", `${index}`).ask(ping),
        node.actor("order", `${index}`).ask(ping),
        node.group(`only${index}`).ask(ping, { retries: 1 }),
        node.group("all").ask(ping, { retries: index }),
      ]).map((asked) =>
        asked.catch(({ message }) => `${node.name}: ${message}`)
      )
    );
  }

  async function work(seconds: number) {
    for (let second = 0; second < seconds; second++) {
      askAll();
      await sim.advanceAsync(1_000);
    }
  }

  await work(5);
  return {
    sim,
    nodes,
    events,
    work,
    paths: (index: number) =>
      [...nodes[index]!.tree()].slice(1).map(({ path }) => path),
    /** An actor without a supervisor can't be restarted by hand, and crashes instead. */
    disturb(index: number, path: string, how: string) {
      const node = nodes[index]!, ref = actorAt(node.root, path);
      faults.push(`${how} ${path} on ${index}`);
      askAll();
      if (how === "restart" && node.restart(path) === "restarted") return;
      if (ref) crash(ref, new Error("chaos"));
    },
    async cut(index: number, seconds: number) {
      faults.push(`cut ${index} for ${seconds} s`);
      sim.network.partition([[addressOf(index)]]);
      await work(seconds);
      sim.network.heal();
    },
    async assertWorks() {
      const answers = await sim.settle(Promise.all(askAll()));
      const found = {
        answers: [...new Set(answers)],
        nodes: nodes.map((node) => ({
          connected: node.nodes().length,
          workers: node.group("all").members.length,
          peers: node.peers().map(({ state }) => state),
          members: node.overlays.members("office").map(({ state }) => state),
          blockers: node.health().blockers,
        })),
      };
      const whole = {
        connected: 2,
        workers: 3,
        peers: ["alive", "alive"],
        members: ["reachable", "reachable"],
        blockers: [],
      };
      assert.deepEqual(found, {
        answers: ["pong"],
        nodes: [whole, whole, whole],
      }, `${JSON.stringify(found)} after ${faults.splice(0).join(", ")}`);
    },
    async [Symbol.asyncDispose]() {
      await sim.settle(Promise.all(nodes.map((node) => node.stop())));
      assert.deepEqual(sim.network.openSockets(), []);
    },
  };
}

scenario(
  "three busy nodes recover from random crashes, restarts and cuts",
  async (seed) => {
    await using busy = await busyCluster(seed);
    const below = (limit: number) => Math.floor(busy.sim.random.next() * limit);
    for (let round = 0; round < (isFullRun ? 3 : 1); round++) {
      for (let fault = 0; fault < 10; fault++) {
        const index = below(3), paths = busy.paths(index);
        if (below(6) === 0) await busy.cut(index, 1 + below(12));
        else {
          busy.disturb(
            index,
            paths[below(paths.length)]!,
            below(2) ? "crash" : "restart",
          );
        }
        // More than three crashes in five seconds may end a node.
        await busy.work(fault % 3 === 0 ? 6 : below(2));
      }
      await busy.work(45);
      await busy.assertWorks();
    }
  },
  { count: 8 },
);

Deno.test(
  inFullRun(
    "a busy node recovers from a crash and a restart of each of its actors",
  ),
  async () => {
    await using busy = await busyCluster(1);
    // Children first, since connections get other paths when their parents restart.
    for (const path of busy.paths(0).toReversed()) {
      for (const how of ["crash", "restart"]) {
        busy.disturb(0, path, how);
        await busy.work(12);
        await busy.assertWorks();
      }
    }
  },
);

Deno.test("a restart by hand includes dependent siblings only among the node's own actors", async () => {
  await using busy = await busyCluster(1);
  const node = busy.nodes[0]!;
  const storage = node.supervisor("storage", { strategy: "one_for_all" });
  storage.spawn("db", echo);
  storage.spawn("cache", echo);
  const cache = actorAt(node.root, "actors/storage/cache");
  assert.equal(node.restart("actors/storage/db"), "restarted");
  assert.equal(cache!.getSnapshot().status, "active");
  assert.equal(node.restart("distribution/processes"), "restarted");
  await busy.work(12);
  await busy.assertWorks();
});

Deno.test("a group of one answers again after a short cut", async () => {
  await using busy = await busyCluster(1);
  await busy.cut(0, 5);
  await busy.work(20);
  await busy.assertWorks();
});

Deno.test("a member whose actor crashes stays in the overlay", async () => {
  await using busy = await busyCluster(1);
  const path = busy.paths(0).find((path) => path.includes("members/pool/"))!;
  const before = busy.events.length;
  for (let count = 0; count < 10; count++) busy.disturb(0, path, "crash");
  assert.ok(busy.paths(0).includes(path));
  await busy.assertWorks();
  const types = busy.events.slice(before).map(({ type }) => type);
  assert.deepEqual(types.filter((type) => type.startsWith("member_")), []);
});

Deno.test("spawned actors and their supervisors restart in the order of their first start", async () => {
  await using formed = await cluster(1, { seed: 1 });
  const [{ node }] = formed.members, log: string[] = [];
  const logged = (name: string) =>
    createMachine({
      context: () => ({ place: log.push(`context ${name}`) }),
      entry: () => log.push(`entry ${name}`),
    });
  node.spawn("a", logged("a"));
  const team = node.supervisor("team");
  for (const name of ["b", "c"]) team.spawn(name, logged(name));
  node.spawn("d", logged("d"));
  const first = log.splice(0);
  node.restart("actors");
  assert.deepEqual(log, first);
});
