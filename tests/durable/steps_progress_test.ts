/**
 * What operators are told about steps in unusual situations.
 *
 * @module
 */
import assert from "node:assert/strict";
import type { Waiting } from "rookery/durable";
import { checkRetry } from "../../src/durable/steps/named_retry.ts";
import { progressOf } from "../../src/durable/steps/statuses.ts";
import { LogAccess } from "../../src/durable/store/log_access.ts";
import { Shop } from "./steps_shop.ts";

Deno.test("an actor that is missing or deleted has no steps, and no error about them", async () => {
  await using shop: Shop = new Shop(({ step }) =>
    step("a", shop.work("a", 1_000))
  );
  const logs = new LogAccess(shop.store);
  const progress = async () =>
    await progressOf("ship/1", await shop.store.load("ship/1"), logs);
  assert.deepEqual(await progress(), {});
  const ship = await shop.create(await shop.open(), "ship", 100);
  assert.deepEqual(await progress(), { steps: [] });
  await shop.sim.settle(ship.delete());
  assert.deepEqual(await progress(), {});
});

Deno.test("waiting() names the step that has failed first, and after a retry the one that has started first", async () => {
  await using shop: Shop = new Shop(({ step }) =>
    Promise.all([
      step("slow", shop.work("slow", 300)),
      step("quick", shop.work("quick", 200)),
    ])
  );
  shop.failing.add("slow").add("quick");
  const node = await shop.open({ attempts: 1 });
  const ship = await shop.create(node, "ship", 500);
  const named = async () => {
    const { step } = await shop.sim.settle(ship.waiting());
    return `${step?.name} ${step?.status}`;
  };
  assert.equal(await named(), "quick failed");
  await shop.sim.settle(ship.retry());
  await shop.sim.advanceAsync(100);
  assert.equal(await named(), "slow running");
});

Deno.test("a retry of a step names the store's error if that is why its steps are unknown", () => {
  const waiting = { for: "store", error: "disk full" } as Waiting;
  assert.throws(
    () => checkRetry("ship/1", ["pay"], waiting),
    /Cannot retry the step "pay" of ship\/1: the store fails: disk full/,
  );
});
