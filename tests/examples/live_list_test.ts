/**
 * The list of the template `auction`, on the simulated clock.
 *
 * @module
 */
import assert from "node:assert/strict";
import { type ByKey, startNode } from "rookery";
import { MemoryStore } from "rookery/durable";
import { simulation } from "rookery/sim";
import {
  type Catalog,
  type Fields,
  index,
  readCatalog,
} from "../../docs/examples/auction/server/catalog.ts";
import { liveList } from "../../docs/examples/auction/server/live_list.ts";
import { lot } from "../../docs/examples/auction/server/lot.ts";
import { isFullRun } from "../support/sim_scenario.ts";
import { mortalStore } from "../support/store_link.ts";

interface Actors {
  lot: ByKey<typeof lot, Fields>;
  catalog: ByKey<ReturnType<typeof liveList<Catalog>>>;
}

/** More than a page of the catalog's query, also after the deletions. */
const lots = isFullRun ? 5_000 : 1_200;

Deno.test(`the list of ${lots} lots is right after a bid, deletions and the death of its replica`, async () => {
  const sim = simulation({ seed: 1 }), store = new MemoryStore();
  const addresses = ["10.0.0.1", "10.0.0.2"];
  let reader: string | undefined, killed: string | undefined = undefined;
  const nodes = await sim.settle(Promise.all(addresses.map(async (address) => {
    const host = sim.host(address);
    const node = await startNode<Actors>({
      name: `web@${address}`,
      topologies: {},
      distribution: { cookie: "biscuit", connect: ["web@10.0.0.1"] },
      durable: { store: mortalStore(store, () => address !== killed) },
    }, host);
    const input = (key: string) => key;
    const list = liveList(() => {
      reader = address;
      return readCatalog(node, host.clock.wallMs());
    });
    node.host("lot", lot, { store: { everyMs: 1_000 }, input, index });
    node.host("catalog", list, { store: false, singleton: "main", input });
    return node;
  })));
  await sim.advanceAsync(10_000);
  const node = nodes[1 - addresses.indexOf(reader!)]!;
  // The lots close in this order, which isn't that of their keys.
  const keys = Array.from({ length: lots }, (_, at) => `${lots - at}`);
  const offer = (key: string, seconds: number) =>
    node.actor("lot", key).ask({
      type: "offer",
      by: "ann",
      title: `Lot ${key}`,
      startCents: 100,
      seconds,
    });
  const expectList = async (): Promise<Catalog> => {
    await sim.advanceAsync(5_000);
    const { context: { list, isStale } } = await sim.settle(
      node.actor("catalog", "main").snapshot(),
    );
    assert.deepEqual(
      [list?.open, list?.rows.map(({ key }) => key), isStale],
      [keys.length, [...keys.slice(0, 100), "brief"], false],
    );
    return list as Catalog;
  };
  const remove = (count: number) =>
    sim.settle(
      Promise.all(
        keys.splice(10, count).map((key) => node.actor("lot", key).delete()),
      ),
    );
  await sim.settle(offer("brief", 1));
  await sim.settle(
    Promise.all(keys.map((key, at) => offer(key, 3_600 + 60 * at))),
  );
  await expectList();

  await sim.settle(
    node.actor("lot", `${lots}`).ask({ type: "bid", by: "bob", cents: 700 }),
  );
  await remove(50);
  await expectList();

  killed = reader!;
  sim.network.host(killed).kill();
  // The code of a killed node goes on, and would connect again.
  sim.network.partition(addresses.map((address) => [address]));
  await sim.advanceAsync(20_000);
  await remove(50);
  const { rows } = await expectList();
  assert.deepEqual(
    [rows[0]!.title, rows[0]!.cents, rows[100]!.state],
    [`Lot ${lots}`, 700, "unsold"],
  );
  await sim.settle(node.stop());
});

Deno.test("a live list is stale while reads fail or hang, and stops reading when nobody watches", async () => {
  const sim = simulation({ seed: 1 });
  const works = () => Promise.resolve(7);
  let read = works, reads = 0;
  const machine = liveList(() => {
    reads++;
    return read();
  });
  const node = await sim.settle(
    startNode<{ list: ByKey<typeof machine> }>(
      { topologies: {} },
      sim.host("10.0.0.1"),
    ),
  );
  node.host("list", machine, {
    store: false,
    input: (key) => key,
    idleMs: 60_000,
  });
  const list = node.actor("list", "a");
  await sim.settle(list.snapshot());
  const fails = () => Promise.reject(new Error("The store is down"));
  const hangs = () => new Promise<number>(() => {});
  for (read of [works, fails, works, hangs, works]) {
    await sim.advanceAsync(read === works ? 33_000 : 7_500);
    const { context } = await sim.settle(list.snapshot());
    assert.deepEqual([context.list, context.isStale], [7, read !== works]);
  }
  await sim.advanceAsync(80_000);
  reads = 0;
  await sim.advanceAsync(10_000);
  assert.equal(reads, 0);
  await sim.settle(node.stop());
});

Deno.test("a long auction leads the closed lots when it closes, and an hour later", async () => {
  const sim = simulation({ seed: 1 }), host = sim.host("10.0.0.1");
  const durable = { store: new MemoryStore() };
  const node = await sim.settle(
    startNode<Actors>({ topologies: {}, durable }, host),
  );
  node.host("lot", lot, { input: (key) => key, index });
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
  const keysAfter = async (hours: number): Promise<string[]> => {
    const nowMs = host.clock.wallMs() + hours * 3_600_000;
    const { rows } = await sim.settle(readCatalog(node, nowMs));
    return rows.map(({ key }) => key);
  };
  keys.reverse();
  assert.deepEqual(await keysAfter(0), ["long", ...keys.slice(0, 19)]);
  assert.deepEqual(await keysAfter(1), await keysAfter(0));
  assert.deepEqual(await keysAfter(2), keys.slice(0, 20));
  await sim.settle(node.stop());
});
