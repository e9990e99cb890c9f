import assert from "node:assert/strict";
import { createMachine } from "xstate";
import { saved, SavingNodes } from "./nodes.ts";
import { someOf } from "../../support/sim_scenario.ts";

const hourMs = 3_600_000;

const order = createMachine({
  initial: "open",
  states: {
    open: { on: { pay: "paid", wait: "waiting" } },
    paid: { after: { 3_000: "sent" } },
    waiting: { after: { [hourMs]: "sent" } },
    sent: {},
  },
});

const reported = (all: SavingNodes) =>
  all.seen("store_warning").map(({ message }) =>
    /hosts the type "(\w+)"/.exec(message)?.[1]
  );

for (const [kind, options] of someOf(
  "unhosted kinds",
  Object.entries({ durable: {}, saved }),
)) {
  Deno.test(`each ${kind} type without a host is reported once, when it is overdue`, async () => {
    await using all = new SavingNodes();
    all.tellsOfWriters = true;
    const before = await all.withStore({ topologies: {} });
    for (const [name, type] of [["order", "pay"], ["later", "wait"]]) {
      before.host(name, order, options);
      for (const key of "12") {
        await all.settle(before.actor(name, key).ask({ type }));
      }
    }
    await all.settle(before.stop());
    const after = await all.withStore({
      topologies: {},
      distribution: undefined,
    });
    after.host("purchase", order, options);
    await all.pass(10_000);
    assert.deepEqual(reported(all), ["order"]);
    await all.sim.advanceAsync(hourMs + 60_000);
    assert.deepEqual(reported(all), ["order", "later"]);
  });

  Deno.test(`events for a ${kind} type are reported only if its host stays away`, async () => {
    await using all = new SavingNodes();
    const web = await all.withStore();
    for (const key of [0, 1]) {
      const worker = await all.withStore();
      worker.host("order", order, options);
      await all.sim.advanceAsync(60_000);
      await all.settle(worker.stop());
      await all.pass(1_000);
      await all.settle(web.actor("order", `${key}`).enqueue({ type: "pay" }));
      await all.pass(50_000);
      assert.equal(reported(all).length, key);
      await all.sim.advanceAsync(70_000);
      assert.deepEqual(reported(all), Array(key + 1).fill("order"));
    }
  });
}
