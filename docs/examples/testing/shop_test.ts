import assert from "node:assert/strict";
import { startNode } from "rookery";
import { effectId } from "rookery/durable";
import { explore, type ExploreHost, type StartCluster } from "rookery/sim";
import { createMachine, fromPromise } from "xstate";

const order = createMachine({
  initial: "open",
  states: {
    open: { on: { pay: "paying" } },
    paying: { invoke: { src: "charge", onDone: "paid", onError: "waiting" } },
    waiting: { after: { 2_000: "paying" } },
    paid: {},
  },
});

async function chargesOnce(start: StartCluster) {
  const charges = new Set<string>(); // the fake bank ignores a repeated key

  async function shop({ world, store, call }: ExploreHost) {
    const node = await startNode({ topologies: {}, durable: { store } }, world);
    const charge = fromPromise(({ self }) => {
      const key = effectId(self);
      return call("bank", () => charges.add(key).size);
    });
    node.host("order", order.provide({ actors: { charge } }));
    return node;
  }

  const cluster = await start({ a: shop, b: shop });
  cluster.always(() => {
    assert.ok(charges.size <= 1, "Charged twice");
  });
  await cluster.request((node) =>
    node.actor("order", "42").ask({ type: "pay" }, { id: "pay" })
  );
  await cluster.eventually(async ({ a }) => {
    assert.equal((await a.actor("order", "42").snapshot()).value, "paid");
  });
}

Deno.test("an order is charged once", () => explore(chargesOnce));
