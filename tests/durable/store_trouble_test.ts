import assert from "node:assert/strict";
import { MemoryStore, type Poll } from "rookery/durable";
import { storedTypes } from "../../src/durable/operate/stored_check.ts";
import { Fleet } from "./fleet.ts";
import { appendOf } from "./append_of.ts";

Deno.test("a subscriber catches up within 16 s if the store forgets a change, and no poll fails", async () => {
  class Forgetful extends MemoryStore {
    override async pollNews(query: Poll) {
      return { ...await super.pollNews(query), changed: [] };
    }
  }
  const fleet = new Fleet(false, new Forgetful());
  const [a, b] = await fleet.several(2);
  for (const n of [1, 2]) {
    const seen = a.node.actor("counter", "1").waitFor(
      ({ context }) => context.n === n,
      { timeoutMs: 60_000 },
    );
    await fleet.pass(1_000);
    await fleet.sim.settle(b.node.actor("counter", "1").ask({ type: "add" }));
    assert.ok(await fleet.time(seen) <= 16_000);
  }
});

Deno.test("an outage of the store is no crash of an actor", async () => {
  const fleet = new Fleet();
  const [{ link, reported }] = await fleet.several(2);
  link.fails = () => true;
  await fleet.pass(10_000);
  assert.equal(reported("store_failed").length, 1);
  assert.deepEqual(reported("actor_crashed"), []);
});

Deno.test("a check finds each type once, whatever its keys are", async () => {
  const store = new MemoryStore();
  const ids = ["a-b/1", "a/\u{10FFFF}z", "a0/1"];
  await store.append(ids.map((id) => appendOf(id)));
  let calls = 0;
  const list = store.list.bind(store);
  store.list = (query) => ++calls < 9 ? list(query) : assert.fail("no end");
  assert.deepEqual(await storedTypes(store), ["a-b", "a", "a0"]);
});
