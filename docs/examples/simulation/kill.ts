/** Kills a simulated node. The next node with the same store runs its unfinished work again. */
import { startNode } from "rookery";
import { MemoryStore } from "rookery/durable";
import { simulation } from "rookery/sim";
import assert from "node:assert/strict";
import { createMachine, fromPromise } from "xstate";

const sim = simulation({ seed: 1 }), store = new MemoryStore();
let runs = 0;
const endless = fromPromise(() => new Promise(() => runs++));

async function start() {
  const settings = { topologies: {}, durable: { store } };
  const node = await sim.settle(startNode(settings, sim.host("10.0.0.1")));
  node.host("job", createMachine({ invoke: { src: endless } }));
  return node;
}

const first = await start();
await sim.settle(first.actor("job", "1").create());
sim.network.host("10.0.0.1").kill();

const second = await start();
await sim.advanceAsync(30_000);
assert.equal(runs, 2);
await sim.settle(second.stop());
