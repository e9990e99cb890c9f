import assert from "node:assert/strict";
import { startNode } from "rookery";
import { fromSteps, MemoryStore } from "rookery/durable";
import { simulation } from "rookery/sim";
import { createMachine } from "xstate";

/** Returns the hosts that start the second step of a function, which one of them takes over from the other. */
async function hostsThatShip(killsReader: boolean): Promise<string[]> {
  const sim = simulation({ seed: 1 }), hosts: string[] = [];
  const store = new MemoryStore(), readLogs = store.readLogs.bind(store);
  const start = async (ip: string) => {
    const settings = { name: `shop@${ip}`, topologies: {}, durable: { store } };
    const node = await sim.settle(startNode(settings, sim.host(ip)));
    const src = fromSteps(async ({ step }) => {
      await step("pay", () => 1);
      await step("ship", () => new Promise(() => hosts.push(ip)));
    });
    node.host("order", createMachine({ invoke: { src } }));
    return node;
  };
  const a = await start("10.0.0.1");
  await sim.settle(a.actor("order", "1").create());
  await sim.advanceAsync(1_000);
  sim.network.host("10.0.0.1").kill();
  if (killsReader) {
    store.readLogs = (...given) =>
      readLogs(...given).finally(() => sim.network.host("10.0.0.2").kill());
  }
  const b = await start("10.0.0.2");
  await sim.advanceAsync(60_000);
  await sim.settle(Promise.all([a.stop(), b.stop()]));
  return hosts;
}

Deno.test("a node that is killed while it reads a function's journal runs no step", async () => {
  assert.deepEqual(await hostsThatShip(false), ["10.0.0.1", "10.0.0.2"]);
  assert.deepEqual(await hostsThatShip(true), ["10.0.0.1"]);
});
