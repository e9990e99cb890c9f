/**
 * Which steps a later run repeats, after a retry, a crash or a change of the function.
 *
 * @module
 */
import assert from "node:assert/strict";
import type { PipeBatch } from "../../src/durable/format/logs.ts";
import { intercepted } from "../support/store_link.ts";
import { Shop } from "./steps_shop.ts";

Deno.test("a deployment may remove a step that has followed an ordinary error", async () => {
  let hasRefund = true;
  await using shop: Shop = new Shop(async ({ step }) => {
    await step("pay", shop.work("pay")).catch(() =>
      hasRefund ? step("refund", shop.work("refund")) : "no refund"
    );
    await step("mail", shop.work("mail"));
  });
  shop.failing.add("pay").add("mail");
  const node = await shop.open({ attempts: 1 });
  const ship = await shop.create(node, "ship", 500);
  hasRefund = false;
  shop.failing.clear();
  await shop.sim.settle(ship.retry());
  await shop.sim.advanceAsync(2_000);
  assert.equal((await shop.sim.settle(ship.snapshot())).status, "done");
  assert.deepEqual(shop.ran, ["pay", "refund", "mail", "mail"]);
});

Deno.test("a run that throws before it reaches a final failure reports its own error, and the failure stays final", async () => {
  let runs = 0;
  await using shop: Shop = new Shop(async ({ step }) => {
    if (++runs === 2) throw new Error("No settings");
    await step("card", shop.work("card"))
      .catch(() => step("invoice", shop.work("invoice")));
    if (runs === 1) throw new Error("A bug");
  });
  assert.equal(await shop.retried("card"), "");
  const ship = (await shop.open()).actor("ship", "1");
  const { text } = await shop.sim.settle(ship.waiting());
  assert.match(text, /^Parked.*No settings/);
  await shop.sim.settle(ship.retry());
  await shop.sim.settle(ship.result());
  assert.deepEqual(shop.ran, []);
});

Deno.test("a retry repeats a failure whose error was wrapped, if the step after it wasn't awaited", async () => {
  await using shop: Shop = new Shop(async ({ step }) => {
    try {
      await step("pay", shop.work("pay"));
    } catch (cause) {
      void step("alert", shop.work("alert"));
      throw new Error("Not paid", { cause });
    }
  });
  assert.equal(await shop.retried("pay"), "pay");
});

Deno.test("a crash right after a retry has begun loses none of the steps that it repeats", async () => {
  await using shop: Shop = new Shop(({ step }) =>
    Promise.all([..."ab"].map((name) => step(name, shop.work(name))))
  );
  let crash = () => {};
  const store = intercepted(shop.store, async (call, method, [batches]) => {
    const result = await call();
    const hasEntries = String(method) === "writeLogs" &&
      (batches as PipeBatch[]).some(({ bodies }) => bodies.length > 0);
    if (hasEntries) crash();
    return result;
  });
  shop.failing.add("a").add("b");
  const first = await shop.open({ attempts: 1 }, store);
  const ship = await shop.create(first, "ship", 500);
  shop.failing.clear();
  crash = () => shop.kill(first);
  ship.retry().catch(() => {});
  await shop.sim.advanceAsync(500);
  assert.deepEqual(shop.ran.splice(0), ["a", "b"]);
  await shop.open({ attempts: 1 });
  await shop.sim.clock.runUntilAsync(() => shop.ran.length === 2, 60_000);
  assert.deepEqual(shop.ran, ["a", "b"]);
});

Deno.test("a branch does all that follows from its result before the next branch gets one", async () => {
  const order: string[] = [];
  let runs = 0;
  await using shop: Shop = new Shop(async ({ step }) => {
    await Promise.all([..."abc"].map(async (name, at) => {
      await step(name, shop.work(name));
      for (let hops = 0; hops < 40 - 20 * at; hops++) await undefined;
      order.push(name);
    }));
    if (++runs === 1) throw new Error("A bug");
  });
  assert.equal(await shop.retried(), "");
  assert.equal(order.join(""), "abcabc");
});
