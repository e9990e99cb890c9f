import assert from "node:assert/strict";
import { AsyncLocalStorage, AsyncResource } from "node:async_hooks";
import { startNode } from "rookery";
import { MemoryStore } from "rookery/durable";
import { simulation } from "rookery/sim";
import { createMachine, raise } from "xstate";

Deno.test("a durable timer whose id another has taken keeps its caller through a reload", async () => {
  const tenant = new AsyncLocalStorage<string>(), seen: unknown[] = [];
  const sim = simulation({ seed: 1 }), { clock } = sim;
  // Simulated timers carry no context, unlike real ones.
  const set = clock.setTimeout.bind(clock);
  clock.setTimeout = (fire, ms) => set(AsyncResource.bind(fire), ms);
  const settings = { topologies: {}, durable: { store: new MemoryStore() } };
  const node = await sim.settle(startNode(settings, sim.host("10.0.0.1")));
  const remind = raise({ type: "remind" }, { id: "reminder", delay: 55_000 });
  node.host(
    "cart",
    createMachine({
      on: {
        add: { actions: remind },
        remind: { actions: () => void seen.push(tenant.getStore()) },
      },
    }),
  );
  const add = () => node.actor("cart", "ann").ask({ type: "add" });
  await sim.settle(tenant.run("ann", add));
  await sim.advanceAsync(1_000);
  await sim.settle(tenant.run("ann", add));
  await sim.advanceAsync(70_000);
  assert.deepEqual(seen, ["ann", "ann"]);
  await sim.settle(node.stop());
});
