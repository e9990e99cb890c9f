/**
 * The rule: with `requeue`, a function holds no place while all its steps back off, and returns through its queue.
 *
 * @module
 */
import assert from "node:assert/strict";
import type { Node } from "rookery";
import type { WorkPolicy } from "rookery/durable";
import { countFailing } from "../../src/durable/operate/census.ts";
import { intercepted } from "../support/store_link.ts";
import { keysUpTo } from "./fleet.ts";
import { Shop } from "./steps_shop.ts";

const slow = { attempts: 3, retryAfter: () => 60_000 };

/** Its function pays, and refunds that if the mail fails. */
function failingShop(): Shop {
  const shop: Shop = new Shop(async ({ step }) => {
    await step("pay", shop.work("pay"));
    try {
      await step("mail", shop.work("mail"));
    } catch (cause) {
      await step("refund", shop.work("refund")).catch(() =>
        step("note", () => {})
      );
      throw cause;
    }
  });
  shop.failing.add("mail");
  return shop;
}

async function createAll(shop: Shop, node: Node, count: number, ms: number) {
  for (const key of keysUpTo(count)) {
    await shop.sim.settle(node.actor("ship", key).create(key));
  }
  await shop.sim.advanceAsync(ms);
}

for (
  const limit of [
    { concurrency: 2 },
    { perKey: { key: () => "a", concurrency: 2 } },
  ]
) {
  for (
    const [requeue, count, paid, warnings] of [
      [true, 5, 5, 0],
      [undefined, 5, 2, 1],
      [undefined, 2, 2, 0],
      [false, 5, 2, 0],
    ] as const
  ) {
    Deno.test(`with ${Object.keys(limit)} and requeue ${requeue}, ${paid} of ${count} sleeping functions start, with ${warnings} warnings`, async () => {
      await using shop = failingShop();
      const policy = { ...slow, ...limit, requeue } as WorkPolicy;
      await createAll(shop, await shop.open(policy), count, 50_000);
      assert.equal(shop.ran.filter((name) => name === "pay").length, paid);
      const all = shop.reported("store_warning");
      assert.equal(all.length, warnings);
      for (const text of all) {
        assert.match(text, /ship\/ship is held up.*requeue: true/);
      }
    });
  }
}

Deno.test("a queue whose functions work again gets no warning", async () => {
  await using shop: Shop = new Shop(({ step }) =>
    step(
      "mail",
      ({ attempt }) =>
        attempt === 1 ? assert.fail() : shop.work("mail", 90_000)(),
    )
  );
  const node = await shop.open({ attempts: 2, concurrency: 1 });
  await createAll(shop, node, 1, 5_000);
  await createAll(shop, node, 2, 60_000);
  assert.deepEqual([shop.ran, shop.reported("store_warning")], [["mail"], []]);
});

Deno.test("a rate for a function with steps needs a choice of requeue", async () => {
  const rate = { count: 5, perMs: 1_000 };
  for (const limit of [{ rate }, { perKey: { key: () => "a", rate } }]) {
    await using shop = failingShop();
    for (const policy of [slow, {}, { attempts: 1 }]) {
      await assert.rejects(
        shop.open({ ...policy, ...limit }),
        /work\.ship\.requeue: .*retries of steps.*true.*false/,
      );
    }
  }
  await using shop = failingShop();
  const node = await shop.open({ ...slow, rate, requeue: false });
  await createAll(shop, node, 3, 5_000);
  assert.equal(shop.ran.filter((name) => name === "pay").length, 3);
  assert.deepEqual(shop.reported("store_warning"), []);
});

Deno.test("requeued attempts obey the rate, however short their backoff and however long their replay", async () => {
  const times: number[] = [];
  await using shop: Shop = new Shop(({ step }) =>
    step("call", ({ attempt }) => {
      times.push(shop.sim.clock.nowMs());
      assert.equal(attempt, 3);
    })
  );
  let reads = 0;
  const store = intercepted(shop.store, async (call, method) => {
    if (`${String(method)}` === "readLogs") {
      await shop.work("read", reads++ % 3 * 200)();
    }
    return await call();
  });
  const policy = {
    attempts: 3,
    pauseMs: 1,
    rate: { count: 3, perMs: 1_000 },
    requeue: true,
  };
  await createAll(shop, await shop.open(policy, store), 12, 25_000);
  assert.equal(times.length, 36);
  assert.deepEqual(
    times.slice(3).filter((atMs, at) => atMs - times[at]! < 1_000),
    [],
  );
});

Deno.test("a requeued function keeps its steps and attempts across replicas, and its machine gets only the last error", async () => {
  await using shop = failingShop();
  const policy = { ...slow, requeue: true }, first = await shop.open(policy);
  const waiting = await shop.sim.settle(
    (await shop.create(first, "order", 1_000)).waiting(),
  );
  assert.deepEqual(
    [waiting.for, waiting.step?.name, waiting.step?.status],
    ["retry", "mail", "pausing"],
  );
  shop.kill(first);
  const order = await shop.create(await shop.open(policy), "order", 200_000);
  assert.equal(shop.ran.join(), "pay,mail,mail,mail,refund");
  assert.equal(
    (await shop.sim.settle(order.snapshot())).context.error.message,
    "mail failed",
  );
  assert.equal(shop.reported("actor_suspended").length, 2);
  assert.doesNotMatch(shop.reported("store_warning").join(), /cancelled/);
  assert.doesNotMatch(
    JSON.stringify(await shop.store.history("order/1", { limit: 99 })),
    /rookery\./,
  );
});

Deno.test("a function leaves only once all branches back off, and returns for the earliest", async () => {
  const causes: unknown[] = [];
  await using shop: Shop = new Shop(({ step, signal }) => {
    signal.addEventListener("abort", () => causes.push(signal.reason.cause));
    return Promise.all([
      step("late", shop.work("late")),
      step("early", shop.work("early"), { retryAfter: () => 20_000 }),
      step("a", shop.work("a", 500)).then(() => step("b", shop.work("b", 500))),
    ]);
  });
  shop.failing.add("late").add("early");
  await shop.create(
    await shop.open({ ...slow, requeue: true }),
    "ship",
    30_000,
  );
  assert.equal(shop.ran.join(), "late,early,a,b,early");
  assert.deepEqual(causes, ["handover", "handover"]);
});

Deno.test("requeuing uses up no attempts of the code between steps", async () => {
  let throws = 0;
  await using shop = new Shop(async ({ step }) => {
    await step("call", ({ attempt }) => assert.equal(attempt, 3));
    throw new Error(`bug ${++throws}`);
  });
  await shop.create(
    await shop.open({ attempts: 3, requeue: true }),
    "ship",
    60_000,
  );
  assert.equal(throws, 3);
});

Deno.test("retry() ends the backoff of a requeued function", async () => {
  await using shop = failingShop();
  const ship = await shop.create(
    await shop.open({ ...slow, requeue: true }),
    "ship",
    1_000,
  );
  await shop.sim.settle(ship.retry());
  await shop.sim.advanceAsync(5_000);
  assert.equal(shop.ran.join(), "pay,mail,mail");
});

Deno.test("requeue must be a boolean", async () => {
  await using shop = failingShop();
  await assert.rejects(
    shop.open({ requeue: "yes" as never }),
    /requeue: expected true or false/,
  );
});

for (const requeue of [false, true]) {
  for (const how of ["cancel", "delete", "stop"]) {
    Deno.test(`with requeue ${requeue}, a skipped compensation is reported only if it is lost: ${how}`, async () => {
      await using shop = failingShop();
      const node = await shop.open({ ...slow, requeue });
      const order = await shop.create(node, "order", 1_000);
      await shop.sim.settle<unknown>(
        how === "stop"
          ? node.stop()
          : how === "delete"
          ? order.delete()
          : order.ask({ type: how }),
      );
      await shop.sim.advanceAsync(100_000);
      assert.equal(shop.ran.join(), "pay,mail");
      const all = shop.reported("store_warning");
      assert.equal(all.length, how === "stop" ? 0 : 1);
      for (const text of all) {
        assert.match(text, /order\/1.*cancelled.*Finished steps: \\"pay\\"/);
        assert.match(text, requeue ? /no compensation runs/ : /refund/);
      }
    });
  }
}

Deno.test("a requeued function counts as failing until its step succeeds", async () => {
  await using shop: Shop = new Shop(async ({ step }) => {
    await step("mail", shop.work("mail", 10_000));
    await step("wait", shop.work("wait", 90_000));
  });
  shop.failing.add("mail");
  await shop.create(
    await shop.open({ ...slow, requeue: true }),
    "ship",
    15_000,
  );
  shop.failing.clear();
  for (
    const [ms, isFailing] of [
      [0, true],
      [60_000, true],
      [10_000, false],
    ] as const
  ) {
    await shop.sim.advanceAsync(ms);
    const failing = await countFailing(shop.store, "ship");
    assert.equal(
      failing === 1,
      isFailing,
      `after ${ms} ms`,
    );
  }
});

Deno.test("a function that leaves while its cancellation is being stored stays cancelled", async () => {
  await using shop = failingShop();
  const store = intercepted(shop.store, async (call, method) => {
    if (method === "append") await shop.work("append", 100)();
    return await call();
  });
  const order = await shop.create(
    await shop.open({ ...slow, requeue: true }, store),
    "order",
  );
  await shop.sim.settle(order.ask({ type: "cancel" }));
  await shop.sim.advanceAsync(100_000);
  assert.deepEqual(shop.ran.filter((name) => name !== "append"), [
    "pay",
    "mail",
  ]);
  assert.deepEqual(shop.reported("actor_crashed"), []);
});
