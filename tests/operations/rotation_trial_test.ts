/** Follows the manual's procedures for secrets on simulated nodes under load. */
import assert from "node:assert/strict";
import { connectOverlay, type Node, type OverlaySubscription } from "rookery";
import {
  add,
  keysUpTo,
  room,
  saved,
  SavingNodes,
} from "../keyed/saved/nodes.ts";
import { connecting } from "../support/sim_distribution.ts";
import { scenario, someOf } from "../support/sim_scenario.ts";
import { stepsOf } from "./procedure.ts";

/** Two hosts of keys in memory and of saved ones. The newest keeps asking each key. */
async function underLoad(all: SavingNodes, first: object) {
  const nodes: Node[] = [], wrong: unknown[] = [];
  async function start(settings: object) {
    const node = await all.withStore(settings);
    node.host("room", room, { store: false });
    node.host("board", room, saved);
    await all.until(() => node.health().isReady);
    nodes.push(node);
    await all.pass(1_000);
  }
  await start(first);
  await start(first);
  let isOver = false;
  const callers = keysUpTo(10).map(async (key, at) => {
    for (let n = 1; !isOver && n < 1_000; n++) {
      const answer = await nodes.at(-1)!.actor(at % 2 ? "room" : "board", key)
        .ask(add).catch(String);
      if (Number(answer) !== n) wrong.push(answer);
      await new Promise<void>((go) => all.sim.clock.setTimeout(go, 150 + at));
    }
  });
  return {
    nodes,
    async deploy(settings: object) {
      for (let left = nodes.length; left > 0; left--) {
        await start(settings);
        await all.settle(nodes.shift()!.stop());
      }
    },
    async failures() {
      await all.pass(500);
      isOver = true;
      await all.settle(Promise.all(callers));
      return [...wrong, ...all.losses];
    },
  };
}

scenario("a new cookie loses no call and no key", async (seed) => {
  await using all = new SavingNodes(seed);
  const cluster = await underLoad(all, connecting({ cookie: "OLD" }));
  const [reload, deployment] = stepsOf("Rotate the cookie");
  for (const node of cluster.nodes) {
    await all.settle(node.reconfigureDistribution(reload!.settings));
    await all.pass(2_000);
  }
  await cluster.deploy(connecting(deployment!.settings));
  assert.deepEqual(await cluster.failures(), []);
});

Deno.test("a cookie that is only deployed loses keys, and nodes name the procedure", async () => {
  await using all = new SavingNodes();
  const cluster = await underLoad(all, connecting({ cookie: "OLD" }));
  await cluster.deploy(connecting({ cookie: "NEW" }));
  assert.notDeepEqual(await cluster.failures(), []);
  assert.match(
    JSON.stringify(all.seen("connect_node_error")),
    /security.md#rotate-the-cookie/,
  );
});

scenario("a new gossip secret loses no call and no key", async (seed) => {
  await using all = new SavingNodes(seed);
  const cluster = await underLoad(all, {
    topologies: { gossip: { secret: "OLD" } },
  });
  for (const { settings } of stepsOf("Rotate the gossip secret")) {
    await cluster.deploy({ topologies: settings });
  }
  assert.deepEqual(await cluster.failures(), []);
});

const keyOf = (name: string) => name.padEnd(32, "x");
const place = { port: 7006, multicast: { ip: "239.255.1.1" } };

for (
  const cipher of someOf("ciphers", ["aes-256-cbc", "aes-256-gcm"] as const)
) {
  scenario(
    `a new overlay key loses no event of nodes and clients: ${cipher}`,
    async (seed) => {
      await using all = new SavingNodes(seed);
      const old = { cipher, symmetric_key: keyOf("OLD") },
        town = { ...place, ...old };
      const start = (): Promise<Node> => all.start({ overlays: { town } });
      const near = await start(), far = await start();
      const atClients = new Set(), atNode = new Set(), sent = new Set();
      async function collect(events: OverlaySubscription, into: Set<unknown>) {
        for await (const { fields } of events) into.add(fields[0]!.value);
      }
      let clients = 0;
      async function connect(keys: object) {
        const own = {
          member_name: `c${clients++}`,
          secret: "its own",
          overlay: "town",
          port: 7007,
        };
        const client = await all.settle(
          connectOverlay({ ...old, ...own, ...keys }, all.sim.host("10.0.0.1")),
        );
        void collect(client.subscribe(["down"]), atClients);
        await all.pass(5_000);
        return client;
      }
      void collect(far.overlays.subscribe("town", ["up"]), atNode);
      let client = await connect({}), timer: object | undefined;
      function publish() {
        const fields = [{
          id: 1,
          type: "string",
          value: `${sent.size}`,
        }] as const;
        sent.add(fields[0].value);
        client.publish("up", fields);
        far.overlays.publish("town", "down", fields);
        timer = all.sim.clock.setTimeout(publish, 100);
      }
      publish();
      for (
        const { lead, settings } of stepsOf("Rotate an overlay's key", keyOf)
      ) {
        for (const node of /nodes/i.test(lead) ? [near, far] : []) {
          await all.settle(
            node.overlays.reconfigure("town", { ...town, ...settings }),
          );
          await all.pass(3_000);
        }
        if (!/clients/i.test(lead)) continue;
        const before = client;
        client = await connect(settings);
        await all.pass(1_000);
        await all.settle(before.close());
      }
      all.sim.clock.clearTimeout(timer);
      await all.pass(10_000);
      assert.deepEqual([atClients, atNode], [sent, sent]);
      assert.deepEqual(all.seen("digests_refused"), []);
      await all.settle(client.close());
      await assert.rejects(connect({}), /Cannot join/);
    },
  );
}

Deno.test("keys without ids are refused with their right form", async () => {
  await using all = new SavingNodes();
  const symmetric_key = keyOf("OLD");
  const town = {
    ...place,
    symmetric_key,
    symmetric_keys: [symmetric_key as never],
  };
  await assert.rejects(
    all.start({ overlays: { town } }),
    /symmetric_keys.0: allowed: \{id, key\}/,
  );
});
