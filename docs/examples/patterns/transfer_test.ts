import assert from "node:assert/strict";
import { startNode } from "rookery";
import { explore, type ExploreHost, type StartCluster } from "rookery/sim";
import { account, type Actors, transfer } from "./transfer.ts";

async function bank({ world, store }: ExploreHost) {
  const settings = { topologies: {}, durable: { store } };
  const node = await startNode<Actors>(settings, world);
  node.host("account", account);
  node.host("transfer", transfer, { requireCreate: true });
  return node;
}

/** Ada has 1,000 cents, and sends 600 twice at the same time. */
async function overdraws(start: StartCluster) {
  const cluster = await start({ a: bank, b: bank });
  const keys = ["1", "2"], order = { from: "ada", to: "bob", cents: 600 };
  await Promise.all(
    keys.map((key) =>
      cluster.request((node) => node.actor("transfer", key).create(order))
    ),
  );
  await cluster.eventually(async ({ a }) => {
    for (const key of keys) {
      assert.equal((await a.actor("transfer", key).snapshot()).status, "done");
    }
    const centsOf = async (key: string) =>
      (await a.actor("account", key).snapshot()).context.cents;
    assert.deepEqual([await centsOf("ada"), await centsOf("bob")], [400, 1600]);
  });
}

Deno.test("one transfer is refused, and no money appears or vanishes", () =>
  explore(overdraws, { runs: 30 }));
