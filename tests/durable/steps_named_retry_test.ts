/**
 * A step that `retry({ step })` names runs, even if the replay ends the function first.
 *
 * @module
 */
import assert from "node:assert/strict";
import { Shop } from "./steps_shop.ts";

/** "car" and "bed" fail for good. After the first run, `car` says how that branch behaves. */
async function failedTrip(
  car: { ms?: number; waitMs?: number; isRemoved?: boolean } = {},
) {
  let later: typeof car = {};
  const shop: Shop = new Shop(async ({ step }) => {
    const bookCar = async () => {
      if (later.waitMs) {
        await new Promise<void>((done) =>
          shop.sim.clock.setTimeout(done, later.waitMs!)
        );
      }
      if (later.isRemoved) return;
      const policy = later.ms ? { attempts: 2, retryAfter: () => 600_000 } : {};
      await step("car", shop.work("car", later.ms), policy);
    };
    try {
      await Promise.all([bookCar(), step("bed", shop.work("bed", 20))]);
    } catch (cause) {
      await step("refund", shop.work("refund", 100));
      await step("apologise", () => {});
      throw new Error("Refunded", { cause });
    }
  });
  shop.failing.add("car").add("bed");
  const node = await shop.open({ attempts: 1 });
  const trip = await shop.create(node, "ship", 5_000);
  later = car;
  const retried = async (step?: string, ms = 3_600_000) => {
    shop.ran.length = 0;
    await shop.sim.settle(trip.retry(step ? { step } : {}));
    await shop.sim.advanceAsync(ms);
    return shop.ran.join();
  };
  const carStatus = async () =>
    (await shop.sim.settle(trip.waiting())).steps!.find(({ name }) =>
      name === "car"
    );
  return {
    shop,
    node,
    trip,
    retried,
    carStatus,
    [Symbol.asyncDispose]: () => shop[Symbol.asyncDispose](),
  };
}

Deno.test("a named step runs to its end beside a final failure, however slow it or its branch is", async () => {
  for (const car of [{}, { ms: 90_000 }, { waitMs: 500 }]) {
    await using it = await failedTrip(car);
    it.shop.failing.clear();
    assert.equal(await it.retried("car", 100_000), "car");
    assert.equal((await it.carStatus())!.status, "done");
    assert.equal(await it.retried("bed", 5_000), "bed");
    await it.shop.sim.settle(it.trip.result());
  }
});

Deno.test("a named step gets all its attempts, and is final again if they fail", async () => {
  await using it = await failedTrip({ ms: 10 });
  assert.equal(await it.retried("car", 700_000), "car,car");
  assert.equal((await it.carStatus())!.isFinal, true);
  assert.equal(await it.retried(undefined, 5_000), "");
});

Deno.test("a replica that stops doesn't wait for the pause of a named step, which the next one runs", async () => {
  await using it = await failedTrip({ ms: 10 });
  const { shop } = it;
  await it.retried("car", 5_000);
  const startMs = shop.sim.clock.nowMs();
  await shop.sim.settle(it.node.stop());
  assert.ok(shop.sim.clock.nowMs() - startMs < 100);
  await shop.open({ attempts: 1 });
  await shop.sim.advanceAsync(700_000);
  assert.deepEqual(shop.ran, ["car", "car"]);
});

Deno.test("a named step that the function doesn't call is reported, stays listed, and runs once it is called", async () => {
  const car = { isRemoved: true };
  await using it = await failedTrip(car);
  assert.equal(await it.retried("car", 5_000), "");
  assert.match(
    it.shop.reported("store_warning").join(),
    /A retry has named \\"car\\", but .* has not run/,
  );
  const { status, error, canRetry, isFinal } = (await it.carStatus())!;
  assert.deepEqual(
    [status, error, canRetry, isFinal],
    ["failed", "car failed", true, undefined],
  );
  car.isRemoved = false;
  assert.equal(await it.retried("car", 5_000), "car");
});

Deno.test("a function that returns waits for the named step too", async () => {
  let isMended = false;
  await using shop: Shop = new Shop(async ({ step }) => {
    const audit = async () =>
      shop.ran.push(await shop.work("audit", isMended ? 5_000 : 1)() + " done");
    await Promise.any([
      step("audit", audit, { optional: true }),
      step("pay", shop.work("pay")),
    ]);
    await step("mail", shop.work("mail"));
    assert.ok(isMended);
  });
  shop.failing.add("audit");
  const ship = await shop.create(
    await shop.open({ attempts: 1 }),
    "ship",
    1_000,
  );
  shop.failing.clear();
  isMended = true;
  await shop.sim.settle(ship.retry({ step: "audit" }));
  await shop.sim.settle(ship.result());
  assert.deepEqual(shop.ran.slice(3), ["audit", "audit done"]);
});

Deno.test("a step that paused when the function failed stays listed after a retry, and runs if it is named", async () => {
  await using shop: Shop = new Shop(async ({ step }) => {
    try {
      await Promise.all([
        step("mail", shop.work("mail"), { attempts: 2, pauseMs: 60_000 }),
        step("pay", shop.work("pay", 20)),
      ]);
    } catch (cause) {
      await step("refund", shop.work("refund"));
      throw new Error("Refunded", { cause });
    }
  });
  assert.equal(await shop.retried("mail", "pay"), "");
  const ship = (await shop.open({ attempts: 1 })).actor("ship", "1");
  await shop.sim.settle(ship.retry({ step: "mail" }));
  await shop.sim.advanceAsync(10_000);
  assert.deepEqual(shop.ran, ["mail"]);
});
