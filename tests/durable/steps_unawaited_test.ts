/**
 * The warning for a function that returns without awaiting its steps.
 *
 * @module
 */
import assert from "node:assert/strict";
import { fromSteps } from "rookery/durable";
import { Shop } from "./steps_shop.ts";

/** Pays, and then starts two branches with `forEach`. */
function carelessShop(): Shop {
  const shop: Shop = new Shop(async ({ step }) => {
    await step("pay", shop.work("pay"));
    if (shop.failing.has("function")) throw new Error("not now");
    [1, 2].forEach(async (n) => {
      await step(`label ${n}`, shop.work(`label ${n}`));
      await step(`mail ${n}`, shop.work(`mail ${n}`));
    });
    return "shipped";
  });
  return shop;
}

Deno.test("a function that starts its steps with forEach finishes without them, and the node warns", async () => {
  await using shop = carelessShop();
  const ship = await shop.create(await shop.open(), "ship", 500);
  assert.equal(await shop.sim.settle(ship.result()), "shipped");
  assert(!shop.ran.includes("mail 1"));
  assert.equal(shop.reported("store_warning").length, 1);
  assert.match(
    shop.reported("store_warning").join(),
    /The step .*label 1.* of .* is cut off.*Await each step/,
  );
});

Deno.test("unawaited steps get one warning for each type, however many actors it has", async () => {
  await using shop = carelessShop();
  const node = await shop.open();
  for (const type of ["ship", "order"]) {
    for (let n = 0; n < 10; n++) {
      await shop.sim.settle(node.actor(type, `${n}`).create());
    }
  }
  await shop.sim.advanceAsync(500);
  assert.equal(shop.ran.filter((name) => name === "pay").length, 20);
  assert.equal(shop.reported("store_warning").length, 2);
});

Deno.test("unawaited steps that follow a replay get the warning, although they never start", async () => {
  await using shop = carelessShop();
  assert.equal(await shop.retried("function"), "");
  assert.match(
    shop.reported("store_warning").join(),
    /label 1.* of .* is cut off/,
  );
});

Deno.test("races of steps, branches and timers get no warning", async () => {
  await using shop = new Shop(() => Promise.resolve());
  const node = await shop.start();
  const wait = (ms: number) => shop.work("wait", ms)();
  const functions = {
    race: fromSteps(({ step }) =>
      Promise.race([step("cache", () => 1), step("server", () => wait(500))])
    ),
    any: fromSteps(({ step }) =>
      Promise.any([
        step("a", () => Promise.reject(new Error("down")), { attempts: 1 }),
        step("b", () => wait(5)),
        step("c", () => wait(500)),
      ])
    ),
    timer: fromSteps(({ step }) =>
      Promise.race([step("server", () => wait(500)), wait(0)])
    ),
    branches: fromSteps(({ step }) =>
      Promise.race([1, 2].map(async (n) => {
        await step(`find ${n}`, () => n);
        await step(`book ${n}`, () => n);
      }))
    ),
    returned: fromSteps(({ step }) => step("only", () => 1)),
    late: fromSteps(async ({ step }) => {
      const slow = step("slow", () => wait(50));
      return [await step("quick", () => 1), await slow];
    }),
  };
  for (const [type, logic] of Object.entries(functions)) {
    node.host(type, logic as typeof shop.logic);
    await shop.sim.settle((await shop.create(node, type)).result());
  }
  await shop.sim.advanceAsync(5_000);
  assert.deepEqual(shop.reported("store_warning"), []);
});

Deno.test("a race that is replayed gets no warning", async () => {
  await using shop: Shop = new Shop(async ({ step }) => {
    await Promise.race([
      step("cache", () => 1),
      step("server", shop.work("server", 60_000)),
    ]);
    if (shop.failing.has("function")) throw new Error("not now");
  });
  shop.failing.add("function");
  const ship = await shop.create(
    await shop.open({ attempts: 1 }),
    "ship",
    40_000,
  );
  shop.failing.clear();
  await shop.sim.settle(ship.retry());
  await shop.sim.settle(ship.result());
  assert.deepEqual(shop.reported("store_warning"), []);
});
