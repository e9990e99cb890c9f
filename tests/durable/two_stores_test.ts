// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { problemsOf } from "rookery";
import { fromList, MemoryStore } from "rookery/durable";
import { saved } from "../keyed/saved/nodes.ts";
import { counter, Fleet, type FleetNode, keysUpTo } from "./fleet.ts";
import { someOf } from "../support/sim_scenario.ts";
import { delayBy, intercepted } from "../support/store_link.ts";

function addToAll(fleet: Fleet, { node }: FleetNode, type = "counter") {
  const asks = keysUpTo(20).map((key) =>
    node.actor(type, key).ask({ type: "add" })
  );
  return fleet.sim.settle(Promise.all(asks));
}

Deno.test("connected nodes that host a type on different stores warn once, and keep its calls to themselves", async () => {
  const fleet = new Fleet(true);
  const first = await fleet.start();
  await addToAll(fleet, first);
  const second = await fleet.start({ durable: { store: new MemoryStore() } });
  await fleet.until(() => first.node.nodes().length === 1);
  await fleet.pass(1_000);
  assert.deepEqual(await addToAll(fleet, first), Array(20).fill(2));
  assert.deepEqual(await addToAll(fleet, second), Array(20).fill(1));
  await fleet.pass(120_000);
  for (const [own, other] of [[first, second], [second, first]] as const) {
    const warnings = own.reported("store_warning").map((event) =>
      JSON.stringify(event)
    );
    assert.equal(warnings.length, 2);
    assert.match(
      warnings.join(),
      new RegExp(`${other.node.name} hosts counter too, but on another store`),
    );
  }
});

Deno.test("a node whose first renewals are too slow takes no host of its store for a stranger", async () => {
  const fleet = new Fleet(true), store = new MemoryStore();
  const first = await fleet.start({ durable: { store } });
  let isSlow = true;
  const late = delayBy(fleet.sim.clock, 8_000);
  const slow = intercepted(
    store,
    (call, method) => isSlow && method === "renewLease" ? late(call) : call(),
  );
  const second = await fleet.start({
    wait_for_network: true,
    durable: { store: slow },
  });
  await fleet.until(() => first.node.nodes().length === 1);
  await fleet.pass(20_000);
  isSlow = false;
  await fleet.pass(6_000);
  for (const { reported } of [first, second]) {
    assert.deepEqual(reported("store_warning"), []);
  }
});

Deno.test("different types may have different stores, and a node that has lost its lease is no stranger", async () => {
  const fleet = new Fleet(true);
  const [first, paused] = await fleet.several(2);
  const store = new MemoryStore();
  const other = await fleet.start({ hosts: false, durable: { store } });
  other.node.host("tally", counter);
  await fleet.pass(6_000);
  assert.deepEqual(await addToAll(fleet, first, "tally"), Array(20).fill(1));
  assert.deepEqual(await addToAll(fleet, other), Array(20).fill(1));
  assert.equal(await store.countMatches("tally", {}), 20);
  paused.link.isUp = false;
  await fleet.pass(60_000);
  for (const { reported } of [first, other]) {
    assert.deepEqual(reported("store_warning"), []);
  }
});

for (const [kind, options] of someOf(
  "stranded kinds",
  Object.entries({ durable: {}, saved }),
)) {
  for (const isLate of [false, true]) {
    Deno.test(`events for a ${kind} type are reported as stranded if its host on another store connects ${isLate ? "later" : "first"}`, async () => {
      const fleet = new Fleet(true);
      const { node, reported } = await fleet.start({ hosts: false });
      const warnings = () =>
        reported("store_warning").map((event) => JSON.stringify(event));
      const problems = async () =>
        (await fleet.sim.settle(problemsOf(node)))
          .filter(({ kind }) => kind === "type_unhosted").map(({ text }) =>
            text
          );
      await fleet.sim.settle(node.actor("tally", "1").enqueue({ type: "add" }));
      if (isLate) {
        await fleet.pass(400_000);
        assert.match(warnings().join(), /Host it/);
        assert.match((await problems()).join(), /Host it/);
        // A simulated node that is idle and alone on its store skips its checks.
        await fleet.start({ hosts: false });
      }
      const durable = { store: new MemoryStore() };
      const other = await fleet.start({ hosts: false, durable });
      other.node.host("tally", counter, options);
      await fleet.pass(isLate ? 130_000 : 400_000);
      const texts = [...warnings().slice(Number(isLate)), ...await problems()];
      assert.equal(texts.length, 2, texts.join("\n"));
      for (const text of texts) {
        assert.match(text, /A connected node hosts .* on another store/);
        assert.doesNotMatch(text, /Host it/);
      }
    });
  }
}

/** Enqueues an event for each of 20 counters, and checks that this waits for no renewal of the lease. */
async function enqueueToAll(fleet: Fleet, { node }: FleetNode): Promise<void> {
  const calls = keysUpTo(20).map((key) =>
    node.actor("counter", key).enqueue({ type: "add" })
  );
  assert.equal(await fleet.time(Promise.all(calls)), 0);
}

Deno.test("enqueue rejects while the only host uses another store, and works once one has this store", async () => {
  const fleet = new Fleet(true), web = await fleet.start({ hosts: false });
  const old = await fleet.start({ durable: { store: new MemoryStore() } });
  await addToAll(fleet, web);
  await assert.rejects(
    fleet.sim.settle(web.node.actor("counter", "1").enqueue({ type: "add" })),
    { name: "TypeError", message: /hosts of counter use another store/ },
  );
  assert.deepEqual(await fleet.store.readInboxes(["counter/1"], 1), [[]]);
  await fleet.start();
  await fleet.pass(2_000);
  await enqueueToAll(fleet, web);
  await fleet.sim.settle(old.node.stop());
  await fleet.pass(6_000);
  assert.deepEqual(await addToAll(fleet, web), Array(20).fill(2));
});

Deno.test("a search rejects while the only host uses another store, and works once one has this store", async () => {
  const fleet = new Fleet(true), web = await fleet.start({ hosts: false });
  await fleet.start({ durable: { store: new MemoryStore() } });
  await addToAll(fleet, web);
  const node: any = web.node, message = /hosts of counter use another store/;
  await assert.rejects(fleet.sim.settle(node.list("counter")), message);
  await assert.rejects(fleet.sim.settle(node.count("counter")), message);
  const options = { store: false, idleMs: 60_000 };
  node.host("all", fromList("counter", () => ({})), options);
  const look = async () => {
    await fleet.pass(4_000);
    return await fleet.sim.settle<any>(node.actor("all", "1").snapshot());
  };
  await look();
  assert.match((await look()).context.error, message);
  await fleet.start();
  assert.equal((await look()).value, "live");
  assert.equal(await fleet.sim.settle(node.count("counter")), 0);
});

Deno.test("enqueue goes on rejecting while the host on another store is away, until one has this store", async () => {
  const fleet = new Fleet(true), web = await fleet.start({ hosts: false });
  const old = await fleet.start({ durable: { store: new MemoryStore() } });
  await addToAll(fleet, web);
  const enqueue = () =>
    fleet.sim.settle(web.node.actor("counter", "1").enqueue({ type: "add" }));
  await assert.rejects(enqueue(), /use another store/);
  await fleet.sim.settle(old.node.stop());
  await fleet.pass(6_000);
  await assert.rejects(enqueue(), /use another store/);
  web.link.fails = (method) => method === "renewLease";
  await assert.rejects(enqueue(), /use another store/);
  web.link.fails = () => false;
  await fleet.start();
  await fleet.pass(2_000);
  await enqueueToAll(fleet, web);
});

Deno.test("a transaction that can't wait for the check of the store gets the result of the last one", async () => {
  const fleet = new Fleet(true), web = await fleet.start({ hosts: false });
  await fleet.start({ durable: { store: new MemoryStore() } });
  await addToAll(fleet, web);
  const renewLease = fleet.store.renewLease!.bind(fleet.store);
  fleet.store.renewLease = async (id, about) => {
    if (id === "") {
      await new Promise<void>((end) => fleet.sim.clock.setTimeout(end, 1_500));
    }
    return await renewLease(id, about);
  };
  const transaction = () => assert.fail("a statement");
  const enqueue = () =>
    fleet.sim.settle(
      web.node.actor("counter", "1").enqueue({ type: "add" }, { transaction }),
    ).then(String, String);
  assert.doesNotMatch(await enqueue(), /use another store/);
  // The check reads the leases twice: before and after the hosts have confirmed theirs.
  await fleet.pass(2_500);
  assert.match(await enqueue(), /use another store/);
});

Deno.test("enqueue works before the caller has seen the lease of a connected host", async () => {
  const fleet = new Fleet(true), web = await fleet.start({ hosts: false });
  web.link.fails = (method) => method === "renewLease";
  await fleet.start();
  await addToAll(fleet, web);
  await enqueueToAll(fleet, web);
  await fleet.pass(2_000);
  assert.deepEqual(await addToAll(fleet, web), Array(20).fill(3));
});

Deno.test("enqueue works while the only host is connected but has lost its lease", async () => {
  const fleet = new Fleet(true), worker = await fleet.start();
  worker.link.fails = () => true;
  const [lease] = await fleet.store.renewLease!("", "");
  await fleet.store.endLease!(lease!.id);
  const web = await fleet.start({ hosts: false });
  await fleet.until(() => web.node.nodes().length === 1);
  await fleet.pass(1_000);
  await enqueueToAll(fleet, web);
  worker.link.fails = () => false;
  await fleet.pass(20_000);
  assert.deepEqual(await addToAll(fleet, web), Array(20).fill(2));
});
