/**
 * The list of the template `auction`, on the simulated clock.
 *
 * @module
 */
import assert from "node:assert/strict";
import { type ByKey, startNode } from "rookery";
import { MemoryStore } from "rookery/durable";
import { simulation } from "rookery/sim";
import type { SnapshotFrom } from "xstate";
import {
  catalog,
  index,
  type Lots,
  rowsOf,
} from "../../docs/examples/auction/server/catalog.ts";
import { lot } from "../../docs/examples/auction/server/lot.ts";
import { isFullRun } from "../support/sim_scenario.ts";
import { intercepted, mortalStore } from "../support/store_link.ts";

interface Actors {
  lot: Lots;
  catalog: ByKey<typeof catalog>;
}

/** More than a page of the catalog's query, also after the deletions. */
const lots = isFullRun ? 5_000 : 400;

Deno.test(`the list of ${lots} lots is right after a bid, deletions and the death of its replica`, async () => {
  const sim = simulation({ seed: 1 }), store = new MemoryStore();
  const addresses = ["10.0.0.1", "10.0.0.2"];
  let reader: string | undefined, killed: string | undefined = undefined;
  const nodes = await sim.settle(Promise.all(addresses.map(async (address) => {
    const host = sim.host(address);
    const link = intercepted(store, (call, method, [query]) => {
      if (
        method === "list" && Object(query).order === "newest" &&
        !Object(query).ids
      ) {
        reader = address;
      }
      return call();
    });
    const node = await startNode<Actors>({
      name: `web@${address}`,
      topologies: {},
      distribution: { cookie: "biscuit", connect: ["web@10.0.0.1"] },
      durable: { store: mortalStore(link, () => address !== killed) },
    }, host);
    const input = (key: string) => key;
    node.host("lot", lot, { store: { everyMs: 1_000 }, input, index });
    node.host("catalog", catalog, { store: false, idleMs: 60_000 });
    return node;
  })));
  await sim.advanceAsync(10_000);
  await sim.settle(nodes[0]!.actor("catalog", "open").snapshot());
  await sim.advanceAsync(1_000);
  const node = nodes[1 - addresses.indexOf(reader!)]!;
  // The newest lot comes first. Batches of lots are saved at once, and those are sorted by key.
  const keys = Array.from({ length: lots }, (_, at) => `${10_000 + lots - at}`);
  const offer = (key: string, seconds: number) =>
    node.actor("lot", key).ask({
      type: "offer",
      by: "ann",
      title: `Lot ${key}`,
      startCents: 100,
      seconds,
    });
  const lists: SnapshotFrom<typeof catalog>[] = [];
  for (const [at, key] of ["open", "closed"].entries()) {
    node.actor("catalog", key).subscribe((list) => lists[at] = list as never);
  }
  const expectList = async () => {
    await sim.advanceAsync(5_000);
    const rows = lists.flatMap(({ context }) => rowsOf(context));
    assert.deepEqual(
      [lists[0]!.context.count, rows.map(({ key }) => key), lists[0]!.value],
      [keys.length, [...keys.slice(0, 100), "brief"], "live"],
    );
    return rows;
  };
  const remove = (count: number) =>
    sim.settle(
      Promise.all(
        keys.splice(10, count).map((key) => node.actor("lot", key).delete()),
      ),
    );
  await sim.settle(offer("brief", 1));
  for (let from = 0; from < lots; from += 100) {
    const some = keys.toReversed().slice(from, from + 100);
    await sim.settle(Promise.all(some.map((key) => offer(key, 3_600))));
    await sim.advanceAsync(1_500);
  }
  await expectList();

  await sim.settle(
    node.actor("lot", keys[0]!).ask({ type: "bid", by: "bob", cents: 700 }),
  );
  await remove(50);
  await expectList();

  killed = reader!;
  sim.network.host(killed).kill();
  // The code of a killed node goes on, and would connect again.
  sim.network.partition(addresses.map((address) => [address]));
  await sim.advanceAsync(20_000);
  await remove(50);
  const rows = await expectList();
  assert.deepEqual(
    [rows[0]!.title, rows[0]!.cents, rows[100]!.state],
    [`Lot ${keys[0]}`, 700, "unsold"],
  );
  await sim.settle(node.stop());
});

Deno.test("a long auction leads the closed lots when it closes", async () => {
  const sim = simulation({ seed: 1 }), host = sim.host("10.0.0.1");
  const durable = { store: new MemoryStore() };
  const node = await sim.settle(
    startNode<Actors>({ topologies: {}, durable }, host),
  );
  node.host("lot", lot, { input: (key) => key, index });
  node.host("catalog", catalog, { store: false, singleton: "closed" });
  const closed = node.actor("catalog", "closed");
  const offer = {
    type: "offer",
    by: "ann",
    title: "Vase",
    startCents: 1,
  } as const;
  await sim.settle(node.actor("lot", "long").ask({ ...offer, seconds: 60 }));
  const keys = Array.from({ length: 25 }, (_, at) => `${at}`);
  for (const key of keys) {
    await sim.advanceAsync(1_000);
    await sim.settle(node.actor("lot", key).ask({ ...offer, seconds: 1 }));
  }
  await sim.advanceAsync(40_000);
  const { context } = await sim.settle(closed.snapshot());
  assert.deepEqual(
    rowsOf(context).map(({ key }) => key),
    ["long", ...keys.reverse().slice(0, 19)],
  );
  await sim.settle(node.stop());
});
