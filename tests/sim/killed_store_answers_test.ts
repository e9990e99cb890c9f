import assert from "node:assert/strict";
import { createMachine, fromPromise } from "xstate";
import { startNode } from "../../mod.ts";
import { type Append, MemoryStore } from "../../src/durable/mod.ts";
import { simulation } from "../../src/sim/mod.ts";

type Call = "append" | "load" | "failing load";

/** Returns what a node does with an answer that its store gives 100 ms late. */
async function reactionsTo(slow: Call, isKilled: boolean) {
  const sim = simulation({ seed: 1 }), reactions: string[] = [];
  const delay = () =>
    new Promise<void>((resolve) => sim.clock.setTimeout(resolve, 100));
  const store = new class extends MemoryStore {
    override async append(batch: readonly Append[]) {
      const accepted = await super.append(batch);
      await delay();
      return accepted;
    }

    override async load(id: string) {
      if (slow !== "append") await delay();
      if (slow === "failing load") throw new Error("No connection");
      return await super.load(id);
    }
  }();
  const react = (name: string) => () => Promise.resolve(reactions.push(name));
  const node = await sim.settle(startNode(
    { topologies: {}, durable: { store } },
    sim.host("10.0.0.1"),
    ({ type }) => /^store_(warning|failed)/.test(type) && react("warning")(),
  ));
  const invoke = { src: fromPromise(react("work")) };
  const states = {
    open: { on: { pay: "paid" } },
    paid: { entry: react("action"), invoke },
  };
  node.host("order", createMachine({ initial: "open", states }));
  await sim.advanceAsync(1_000);
  const order = node.actor("order", "1");
  const call = slow === "append"
    ? order.ask({ type: "pay" })
    : order.snapshot();
  const ended = Promise.allSettled([call.then(react("reply"))]);
  await sim.advanceAsync(50);
  if (isKilled) sim.network.host("10.0.0.1").kill();
  await sim.settle(ended);
  const result = [...new Set(reactions)].sort();
  await sim.settle(node.stop());
  return result;
}

const usual: [Call, string[]][] = [
  ["append", ["action", "reply", "work"]],
  ["load", ["reply"]],
  ["failing load", ["warning"]],
];

for (const [slow, reactions] of usual) {
  Deno.test(`a killed node ignores the late answer to its ${slow}`, async () => {
    assert.deepEqual(await reactionsTo(slow, false), reactions);
    assert.deepEqual(await reactionsTo(slow, true), []);
  });
}

Deno.test("a list that is under way at a kill still ends", async () => {
  const sim = simulation({ seed: 1 });
  const store = new MemoryStore(), list = store.list.bind(store);
  const settings = { topologies: {}, durable: { store } };
  const node = await sim.settle(startNode(settings, sim.host("10.0.0.1")));
  node.host("order", createMachine({}));
  await sim.settle(node.actor("order", "1").create());
  store.list = (query) =>
    list(query).finally(() => sim.network.host("10.0.0.1").kill());
  assert.match(
    JSON.stringify(await sim.settle(node.list("order"))),
    /"key":"1"/,
  );
  await sim.settle(node.stop());
});

Deno.test("a test can read logs through a node that was killed while it read one", async () => {
  const sim = simulation({ seed: 1 });
  const store = new MemoryStore(), readLogs = store.readLogs.bind(store);
  store.readLogs = (...given) =>
    readLogs(...given).finally(() => sim.network.host("10.0.0.1").kill());
  const settings = { topologies: {}, durable: { store } };
  const node = await sim.settle(startNode(settings, sim.host("10.0.0.1")));
  node.host("order", createMachine({}));
  await sim.settle(node.actor("order", "1").create());
  // deno-lint-ignore no-explicit-any
  const log = (node.actor("order", "1") as any).log("notes");
  const duringKill = await sim.settle(log.read());
  assert.deepEqual(await sim.settle(log.read()), duringKill);
  await sim.settle(node.stop());
});
