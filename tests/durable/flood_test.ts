import assert from "node:assert/strict";
import { counter, Fleet, keysUpTo } from "./fleet.ts";

Deno.test("a flood of inbox events for one type doesn't hold up those of another", async () => {
  const fleet = new Fleet();
  const { node, clock } = await fleet.start();
  node.host("zebra", counter);
  await fleet.start({ hosts: false });
  const { store } = fleet, load = store.load.bind(store);
  store.load = (id) =>
    new Promise((resolve) => clock.setTimeout(() => resolve(load(id)), 200));
  await fleet.sim.settle(node.actor("counter", "x").enqueue({ type: "add" }));
  const { body } = (await store.readInboxes!(["counter/x"], 1))[0]![0]!;
  const FLOOD = 4_000;
  for (const key of keysUpTo(FLOOD)) {
    await store.addLetter!({ to: `counter/${key}`, body });
  }
  await fleet.pass(1_000);
  await store.addLetter!({ to: "zebra/1", body });
  await fleet.pass(1_000);
  assert.equal(await node.count("zebra"), 1);
  assert.ok(await node.count("counter") < FLOOD / 2);
  // Two floods share the replica.
  for (const key of keysUpTo(1_100)) {
    await store.addLetter!({ to: `zebra/z${key}`, body });
  }
  await fleet.pass(2_000);
  assert.ok(await node.count("zebra") > 250);
  store.load = load;
  await fleet.pass(1_000);
  assert.equal(await node.count("counter"), FLOOD + 1);
  assert.equal(await node.count("zebra"), 1_101);
});
