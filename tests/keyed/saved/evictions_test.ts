import assert from "node:assert/strict";
import { scenario } from "../../support/sim_scenario.ts";
import { add, keysUpTo, room, SavingNodes } from "./nodes.ts";

const inMemory = (node: { keyed: { keys(type: string): Iterable<string> } }) =>
  [...node.keyed.keys("room")].sort();

scenario(
  "a full host keeps the keys that were used last, and loses no change",
  async (seed) => {
    await using all = new SavingNodes(seed);
    const node = await all.saving(room, { keysMax: 4 });
    const { random } = all.sim.host("10.0.0.9"), calls: string[] = [];
    for (let n = 0; n < 60; n++) {
      const key = `${Math.floor(random.next() * 9)}`;
      calls.unshift(key);
      assert.equal(
        await all.ask(node, key, add),
        calls.filter((each) => each === key).length,
      );
      await all.pass(5);
      assert.deepEqual(inMemory(node), [...new Set(calls)].slice(0, 4).sort());
    }
    assert.deepEqual(all.seen("state_warning"), []);
  },
);

scenario(
  "bursts for ten times keysMax keys count once and in order, while hosts change",
  async (seed) => {
    await using all = new SavingNodes(seed);
    const node = await all.saving(room, { keysMax: 10 });
    const { random } = all.sim.host("10.0.0.9"), counts = Array(100).fill(0);
    const burst = () =>
      Promise.all(
        keysUpTo(200).map(async () => {
          const key = Math.floor(random.next() * 100), expected = ++counts[key];
          assert.equal(await node.actor("room", `${key}`).ask(add), expected);
        }),
      );
    await all.settle(burst());
    const other = await all.saving(room, { keysMax: 10 });
    await all.settle(burst());
    await all.settle(Promise.all([burst(), other.stop()]));
    for (const key of keysUpTo(20)) await all.ask(node, `new ${key}`, add);
    await all.pass(100);
    assert.equal(inMemory(node).length, 10);
    assert.deepEqual(all.losses, []);
  },
);

Deno.test("no singleton, working, watched or unsavable key makes room", async () => {
  await using all = new SavingNodes();
  const node = await all.saving(room, { keysMax: 4, singleton: "main" });
  await all.ask(node, "working", { type: "work" });
  await all.ask(node, "unsavable", add);
  node.keyed.actor("room", "unsavable").send({ type: "keep", value: () => {} });
  const subscription = node.actor("room", "watched").subscribe(() => {});
  await all.pass(2_000);
  await assert.rejects(all.ask(node, "new", add), {
    code: "busy",
    message: /None of them can stop/,
  });
  subscription.unsubscribe();
  await all.pass(100);
  assert.equal(await all.ask(node, "new", add), 1);
  await all.pass(100);
  assert.deepEqual(inMemory(node), ["main", "new", "unsavable", "working"]);
});

Deno.test("no key makes room while the store fails", async () => {
  await using all = new SavingNodes();
  const node = await all.saving(room, { keysMax: 1 });
  await all.ask(node, "old", add);
  all.cut.add(node);
  await all.pass(2_000);
  await assert.rejects(all.ask(node, "new", add), { code: "busy" });
  assert.equal(await all.ask(node, "old", add), 2);
  all.cut.clear();
});

Deno.test("keys without a store warn once, at four fifths of keysMax", async () => {
  await using all = new SavingNodes();
  const node = await all.host(room, { keysMax: 10 });
  for (let count = 1; count <= 10; count++) {
    await all.ask(node, `${count}`, add);
    assert.equal(all.seen("state_warning").length, count < 8 ? 0 : 1);
  }
  assert.match(all.seen("state_warning")[0].message, /has 8 .* from 10/);
});
