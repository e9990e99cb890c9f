/**
 * A store that fails for one host, for all, or for one row.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { createMachine, fromPromise } from "xstate";
import { Standby, STEADY_MS } from "../../../src/keyed/saved/standby.ts";
import { failure } from "../../support/store_link.ts";
import { intercept } from "./faults.ts";
import { add, keysUpTo, SavingNodes } from "./nodes.ts";

const keys = keysUpTo(12);
const countOf = (node: any): number => node.keyed.count("room");

/** Two hosts, and a function that adds 1 to each key every second, and checks the sums. */
async function pair(all: SavingNodes) {
  const [a, b] = [await all.saving(), await all.saving()];
  let sum = 0;
  const edit = async (seconds: number): Promise<number> => {
    for (let left = seconds; left > 0; left--) {
      const asks = keys.map((key) => b.actor("room", key).ask(add));
      assert.deepEqual(
        new Set(await all.settle(Promise.all(asks))),
        new Set([++sum]),
      );
      await all.pass(1_000);
    }
    return sum;
  };
  await edit(2);
  return { a, b, edit };
}

Deno.test("a host whose store fails hands its keys over, also those that work, and takes them back afterwards", async () => {
  await using all = new SavingNodes();
  const { a, b, edit } = await pair(all), share = countOf(b);
  await all.ask(b, await all.keyOn(b), { type: "work" });
  all.cut.add(b);
  await edit(4);
  assert.equal(countOf(b), 1);
  const sum = await edit(4);
  assert.equal(countOf(b), 0);
  await all.pass(100);
  for (const key of keys) assert.equal((await all.storedOf(key)).n, sum);
  for (const key of keys) {
    assert.equal(await all.ask(b, `new ${key}`, add), 1);
    await all.settle(a.actor("room", `new ${key}`).delete());
  }
  all.cut.clear();
  await edit(5);
  assert.deepEqual([countOf(b), all.losses], [share - 1, []]);
});

Deno.test("no key moves if the store fails for all hosts, although they notice at different times", async () => {
  await using all = new SavingNodes();
  const { a, b, edit } = await pair(all);
  all.cut.add(a), await edit(2);
  all.cut.add(b), await edit(6);
  assert.deepEqual(b.health().blockers, ["durable/store"]);
  all.cut.delete(a), await edit(2);
  all.cut.delete(b), await edit(4);
  assert.deepEqual(all.metric(a, "moves"), [0, 0]);
});

Deno.test("a host that stands by can stop, and takes the keys that the last other host can't save when it stops", async () => {
  for (const leaves of ["a", "b"] as const) {
    await using all = new SavingNodes();
    const { edit, ...nodes } = await pair(all),
      rest = nodes[leaves === "a" ? "b" : "a"];
    all.cut.add(nodes.b);
    const sum = await edit(5);
    all.cut.add(nodes.a);
    await all.pass(1_000);
    assert.ok(await all.timeOf(nodes[leaves].stop()) < 2_000);
    for (const key of keys) {
      assert.equal(await all.ask(rest, key, add), sum + 1);
    }
    assert.deepEqual(all.losses, []);
    all.cut.clear();
  }
});

Deno.test("a store that comes and goes begins no standby", () => {
  const standby = new Standby(), takers = [false, true];
  for (let turn = 0; turn < 6; turn++) {
    standby.judge({ hasStore: turn % 3 === 2, takers }, turn * (STEADY_MS - 1));
    assert.equal(standby.isOn, false);
  }
});

Deno.test("a write that keeps failing backs off, also under further events, and a stop retries it at once", async () => {
  await using all = new SavingNodes();
  const node = await all.saving(), times: number[] = [];
  await all.ask(node, "1", add);
  await all.pass(100);
  const mend = intercept(
    all,
    "append",
    () => (times.push(all.sim.clock.nowMs()), failure()),
    Infinity,
  );
  for (let second = 0; second < 50; second++) {
    await all.ask(node, "1", add);
    await all.pass(1_000);
  }
  const pauses = times.slice(1).map((atMs, at) =>
    Math.round(atMs - times[at]!)
  );
  assert.deepEqual(pauses, [
    250,
    500,
    1_000,
    2_000,
    4_000,
    8_000,
    16_000,
    16_000,
  ]);
  all.sim.clock.setTimeout(mend, 500);
  assert.ok(await all.timeOf(node.stop()) < 1_500);
  assert.equal((await all.storedOf("1")).n, 51);
});

Deno.test("after a long outage, changes are saved as soon as the store is back, also by a node that stops", async () => {
  for (const stops of [false, true]) {
    await using all = new SavingNodes();
    const node = await all.saving();
    await all.ask(node, "1", add);
    all.cut.add(node);
    await all.ask(node, "1", add);
    if (stops) void node.stop();
    await all.pass(20_000);
    all.cut.clear();
    await all.pass(1_100);
    assert.deepEqual([(await all.storedOf("1")).n, all.losses], [2, []]);
  }
});

Deno.test("a stop with abandoned durable work keeps its rows until they have all changes", async () => {
  await using all = new SavingNodes();
  const node = await all.saving();
  node.host(
    "job",
    createMachine({
      invoke: { src: fromPromise(() => new Promise(() => {})) },
    }),
  );
  await all.settle(node.actor("job", "1").create());
  await all.ask(node, "1", add);
  await all.pass(100);
  const mend = intercept(all, "append", failure, Infinity), ends = { count: 0 };
  intercept(all, "endLease", (call) => (ends.count++, call()), Infinity);
  await all.ask(node, "1", add);
  const stopped = node.stop();
  await all.pass(8_000);
  assert.equal(ends.count, 0);
  mend();
  await all.settle(stopped);
  assert.equal((await all.storedOf("1")).n, 2);
});

Deno.test("keys run through an outage although hosts that have stopped in order still have leases", async () => {
  await using all = new SavingNodes();
  const { a, b, edit } = await pair(all), c = await all.saving();
  await edit(5);
  for (const node of [a, b, c]) all.cut.add(node);
  for (const node of [a, c]) await all.settle(node.stop());
  // Longer than a lease lasts.
  const sum = await edit(20);
  all.cut.clear();
  await all.pass(20_000);
  for (const key of keys) assert.equal((await all.storedOf(key)).n, sum);
  assert.deepEqual(all.losses, []);
});
