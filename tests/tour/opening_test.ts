import assert from "node:assert/strict";
import { openingCode } from "../../docs/tour/opening_code.ts";
import { orderMachine } from "../../docs/tour/order.ts";
import { Power } from "../../docs/tour/power.ts";
import { type Node, type NodeSettings, startNode } from "../../mod.ts";
import { MemoryStore } from "../../src/durable/mod.ts";
import { simulation } from "../../src/sim/mod.ts";

Deno.test("with the code on the site's first screen, orders survive their nodes", async () => {
  const sim = simulation({ seed: 1 });
  const store = new MemoryStore();
  const program = new Function(
    "{ startNode, cookie, store, order, crypto }",
    `return (async () => { ${openingCode}\n return node; })()`,
  );
  const stateOf = async (node: Node, key: string) =>
    (await sim.settle(node.actor("order", key).snapshot())).value;

  async function run(address: string, power: Power): Promise<Node> {
    const world = sim.host(address);
    const node = await sim.settle<Node>(program({
      startNode: (settings: NodeSettings) =>
        startNode(settings, { ...world, clock: power.clock(world.clock) }),
      cookie: "a cookie",
      store: power.store(store),
      crypto: { randomUUID: () => address },
      order: orderMachine,
    }));
    assert(openingCode.endsWith(`// now ${await stateOf(node, address)}`));
    return node;
  }

  const doomed = ["10.0.0.1", "10.0.0.2"];
  const power = new Power();
  for (const address of doomed) await run(address, power);
  power.turnOff();
  sim.network.partition([doomed, ["10.0.0.3", "10.0.0.4"]]);

  const survivor = await run("10.0.0.3", new Power());
  await run("10.0.0.4", new Power());
  await sim.advanceAsync(30_000);
  assert.equal(survivor.nodes().length, 1);
  for (const key of doomed) {
    assert.equal(await stateOf(survivor, key), "served");
  }
});
