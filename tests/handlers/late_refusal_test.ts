/** A refusal before any step says that nothing has happened. That isn't so if an earlier run has begun a step. */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { fromHandlers } from "rookery";
import { Cluster, name } from "../postpone/cluster.ts";

interface Shop {
  isOpen: boolean;
  charge(): unknown;
}

const machineOf = (shop: Shop) =>
  fromHandlers({
    context: {},
    work: {
      async pay({ refuse, step }) {
        if (!shop.isOpen) return refuse("closed");
        if (!await step("charge", shop.charge)) return refuse("declined");
      },
    },
  });

const pay = { type: "pay" }, once = { id: "1", timeoutMs: 60_000 };

const interruptions = {
  "has failed": () => Promise.reject(new Error("504")),
  "has lost its process": () => new Promise(() => {}),
};

for (const [how, charge] of Object.entries(interruptions)) {
  Deno.test(`work that refuses before a step that ${how} is parked, until retry() accepts the refusal`, async () => {
    await using cluster = new Cluster("durable");
    const shop = { isOpen: true, charge }, machine = machineOf(shop);
    let { host, actor } = await cluster.run(machine);
    const asked = actor.ask(pay, once);
    await cluster.advance(500);
    shop.isOpen = false;
    if (how === "has lost its process") {
      cluster.kill(host);
      host = await cluster.startHost(machine);
    }
    await assert.rejects(cluster.settle(asked), {
      code: "parked",
      message: /an earlier run has begun a step.*pay was refused: closed/,
    });
    await cluster.settle<unknown>((host.actor(name, "1") as any).retry());
    await assert.rejects(cluster.settle(actor.ask(pay, once)), {
      reason: "closed",
    });
  });
}

Deno.test("a later run of work may refuse after its step, or if no run has begun one", async () => {
  await using cluster = new Cluster("durable");
  let runs = 0;
  const machine = fromHandlers({
    context: {},
    work: {
      async pay({ refuse, step }) {
        if (++runs === 1) await new Promise(() => {});
        if (runs === 2) return refuse("closed");
        await step("charge", () => assert.ok(runs > 3));
        return refuse("declined");
      },
    },
  });
  const { host, actor } = await cluster.run(machine);
  const asked = actor.ask(pay, once);
  await cluster.advance(500);
  cluster.kill(host);
  await cluster.startHost(machine);
  await assert.rejects(cluster.settle(asked), { reason: "closed" });
  await assert.rejects(cluster.settle(actor.ask(pay)), { reason: "declined" });
});
