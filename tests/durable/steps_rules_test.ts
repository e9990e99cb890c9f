/**
 * Examples for the rules of steps, their own policies, and large values. `steps_model_test.ts` tries random programs.
 *
 * @module
 */
import assert from "node:assert/strict";
import { fromSteps, type StepPolicy } from "rookery/durable";
import { createActor, setup, SimulatedClock, toPromise } from "xstate";
import { DataRefused } from "../../src/durable/store/append_rows.ts";
import { intercepted } from "../support/store_link.ts";
import { Shop } from "./steps_shop.ts";

const HOUR_MS = 3_600_000;

Deno.test("a plain sequence costs no read, one write for each step and one for its beginning, and a slow step one more", async () => {
  for (const [ms, expected] of [[1_900, 6], [60_000, 11]]) {
    await using shop: Shop = new Shop(async ({ step }) => {
      for (const name of "abcde") await step(name, shop.work(name, ms));
    });
    const counts = { readLogs: 0, writeLogs: 0, append: 0 };
    const store = intercepted(shop.store, (call, method) => {
      if (method in counts) counts[method as "append"]++;
      return call();
    });
    await shop.create(await shop.open({}, store), "ship", 6 * ms!);
    assert.deepEqual([counts.readLogs, counts.writeLogs], [0, expected]);
    if (ms! < 2_000) assert.equal(counts.append, 2);
  }
});

Deno.test("fromSteps refuses what is no function", () => {
  assert.throws(() => fromSteps({} as never), /needs an async function/);
});

Deno.test("a replay may wait for long between two steps, without a warning", async () => {
  await using shop: Shop = new Shop(async ({ step }) => {
    await step("a", shop.work("a"));
    await shop.work("no step", 5_000)();
    await step("b", shop.work("b"));
    await step("c", ({ attempt }) => assert.equal(attempt, 2));
  });
  await shop.sim.settle((await shop.create(await shop.open())).result());
  assert.deepEqual(shop.ran, ["a", "no step", "b", "no step"]);
  assert.deepEqual(shop.reported("store_warning"), []);
});

Deno.test("a function never gets an outcome that the database has refused", async () => {
  const seen: string[] = [];
  await using shop: Shop = new Shop(async ({ step }) => {
    seen.push(await step("a", shop.work("a")).catch(({ name }) => name));
  });
  const store = intercepted(
    shop.store,
    (call, method) =>
      String(method) === "writeLogs"
        ? Promise.reject(new DataRefused("too long"))
        : call(),
  );
  const ship = await shop.create(
    await shop.open({ attempts: 1 }, store),
    "ship",
    1_000,
  );
  assert.match(
    (await shop.sim.settle(ship.waiting())).text,
    /^Parked.*too long/,
  );
  assert.deepEqual(seen, ["AbortError"]);
});

Deno.test("a payment is tried once and a mail twelve times in one function, whatever its policy is", async () => {
  for (const policy of [{}, { attempts: 3 }]) {
    const attempts: string[] = [];
    await using shop: Shop = new Shop(async ({ step }) => {
      const work = (name: string) => ({ attempt }: { attempt: number }) => {
        attempts.push(name + attempt);
        return shop.work(name)();
      };
      await step("pay", work("pay"), { attempts: 1 });
      await step("mail", work("mail"), { attempts: 12, pauseMs: 5 });
    });
    shop.failing.add("pay").add("mail");
    const ship = await shop.create(await shop.open(policy), "ship", 60_000);
    assert.deepEqual(attempts.splice(0), ["pay1"]);
    assert.equal((await shop.sim.settle(ship.waiting())).for, "operator");
    shop.failing.delete("pay");
    await shop.sim.settle(ship.retry());
    await shop.sim.advanceAsync(60_000);
    const mails = Array.from({ length: 12 }, (_, n) => `mail${n + 1}`);
    assert.deepEqual(attempts, ["pay1", ...mails]);
  }
});

Deno.test("a step's own options replace only those of the function, and attempt counts through automatic retries", async () => {
  const attempts: number[] = [];
  await using timed: Shop = new Shop(async ({ step }) => {
    await step("long", timed.work("long", 500), { timeoutMs: 600 });
    const unset = { attempts: undefined } as never;
    await step("usual", timed.work("usual", 500), unset);
  });
  await timed.create(
    await timed.open({ attempts: 2, timeoutMs: 100 }),
    "ship",
    9_000,
  );
  assert.deepEqual(timed.ran, ["long", "usual", "usual"]);

  await using plain = new Shop(({ step }) =>
    step("a", ({ attempt }) => assert.equal(attempts.push(attempt), 3))
  );
  await plain.sim.settle((await plain.create(await plain.open())).result());
  assert.deepEqual(attempts, [1, 2, 3]);
});

Deno.test("invalid options of a step park the actor before the step runs", async () => {
  for (
    const [policy, message] of [
      [{ attempts: 0 }, /step "a" .* attempts: expected a whole number/],
      [{ rate: 1 }, /rate: unknown option. Use attempts, timeoutMs/],
      [{ pauseMs: 5 }, /pauseMs: has no effect without attempts/],
      [{ attempts: 2, pauseMs: 5, pauseMsMax: 1 }, /is less than pauseMs/],
      [null, /expected an object/],
    ] as const
  ) {
    await using shop: Shop = new Shop(({ step }) =>
      step("a", shop.work("a"), policy as StepPolicy)
    );
    const ship = await shop.create(await shop.open(), "ship", 100);
    const { text } = await shop.sim.settle(ship.waiting());
    assert.match(text, /^Parked/);
    assert.match(text, message);
    assert.deepEqual(shop.ran, []);
  }
});

Deno.test("the error of retryIf is that of its step", async () => {
  const retryIf = () => assert.fail("unsure");
  await using shop: Shop = new Shop(({ step }) =>
    step("a", shop.work("a"), { attempts: 3, retryIf }).catch(String)
  );
  shop.failing.add("a");
  const ship = await shop.create(await shop.open());
  assert.match(await shop.sim.settle(ship.result()), /unsure/);
});

Deno.test("a step has its own policy under createActor too", async () => {
  const clock = new SimulatedClock(), attempts: number[] = [];
  const flaky = fromSteps(({ step }) =>
    step("a", ({ attempt }) => assert.equal(attempts.push(attempt), 2), {
      attempts: 2,
      pauseMs: 50,
    })
  );
  const done = toPromise(createActor(flaky, { clock }).start());
  await new Promise((resolve) => setTimeout(resolve, 0));
  clock.increment(49);
  assert.deepEqual(attempts, [1]);
  clock.increment(1);
  await done;
  assert.deepEqual(attempts, [1, 2]);
});

Deno.test("running steps get 30 seconds to finish after a failure, and none if the machine takes the error", async () => {
  for (
    const [type, expected] of [
      ["ship", ["endless 30"]],
      ["order", [
        "slow 0",
        "endless 0",
      ]],
    ] as const
  ) {
    const aborted: string[] = [];
    await using shop: Shop = new Shop(({ step }) => {
      const { clock } = shop.sim, sinceMs = clock.nowMs();
      const lasting = (name: string, ms: number) =>
        step(name, ({ signal }) => {
          signal.onabort = () =>
            aborted.push(
              `${name} ${Math.round((clock.nowMs() - sinceMs) / 1_000)}`,
            );
          return shop.work(name, ms)();
        });
      return Promise.all([
        step("bad", shop.work("bad")),
        lasting("slow", 29_000),
        lasting("endless", HOUR_MS),
      ]);
    });
    shop.failing.add("bad");
    await shop.create(await shop.open({ attempts: 1 }), type, 40_000);
    assert.deepEqual(aborted, expected);
  }
});

Deno.test("while running steps finish after a failure, no pause goes on and no step starts", async () => {
  await using shop: Shop = new Shop(({ step }) =>
    Promise.all([
      step("pausing", shop.work("pausing", 1), {
        attempts: 2,
        retryAfter: () => 500,
      }),
      step("bad", shop.work("bad")),
      step("slow", shop.work("slow", 1_500)),
      shop.work("no step", 100)().then(() => step("late", shop.work("late"))),
    ])
  );
  shop.failing.add("pausing").add("bad");
  const ship = await shop.create(
    await shop.open({ attempts: 1 }),
    "ship",
    5_000,
  );
  assert.deepEqual(shop.ran, ["no step", "pausing", "bad", "slow"]);
  const { text, steps } = await shop.sim.settle(ship.waiting());
  assert.match(text, /^Parked.*failed: bad failed/);
  assert.deepEqual(
    steps!.map(({ name, status, isFinal }) => [name, status, isFinal]),
    [
      ["bad", "failed", undefined],
      ["slow", "done", undefined],
      ["pausing", "failed", undefined],
    ],
  );
});

Deno.test("a step that has waited for the lease starts once that is renewed", async () => {
  await using shop: Shop = new Shop(({ step }) =>
    step("a", shop.work("a"), { retryAfter: () => 20_000 })
  );
  let isDown = false;
  const store = intercepted(
    shop.store,
    (call) => isDown ? Promise.reject(new Error("down")) : call(),
  );
  shop.failing.add("a");
  // A replica that is alone is always sure of its lease.
  const other = await shop.start();
  await shop.create(await shop.open({}, store), "ship", 1_000);
  shop.kill(other);
  isDown = true;
  await shop.sim.advanceAsync(30_000);
  assert.deepEqual(shop.ran, ["a"]);
  isDown = false;
  await shop.sim.advanceAsync(6_000);
  assert.deepEqual(shop.ran, ["a", "a"]);
});

Deno.test("a refunded trip is booked again only if a parallel error is thrown before the refund has ended, and after a warning", async () => {
  for (
    const [carMs, end, again, warning] of [
      [1, "rethrows", "", undefined],
      [500, "wraps", "", undefined],
      [500, "rethrows", "", undefined],
      [
        500,
        "hurries",
        "hotel,confirm",
        /repeats \\"hotel\\", although \\"refund\\" followed/,
      ],
    ] as const
  ) {
    await using shop: Shop = new Shop(async ({ step }) => {
      try {
        await Promise.all([
          step("car", shop.work("car", carMs)),
          step("hotel", shop.work("hotel")),
        ]);
      } catch (cause) {
        const refund = step("refund", shop.work("refund"), { optional: true });
        if (end !== "hurries") await refund;
        throw end === "wraps" ? new Error("Refunded", { cause }) : cause;
      }
      await step("confirm", shop.work("confirm"));
    });
    await shop.retried("hotel");
    // The replay has waited for the refund.
    await shop.sim.advanceAsync(2_000);
    assert.equal(shop.ran.join(), again);
    assert.doesNotMatch(shop.reported("store_warning").join(), /doesn't call/);
    assert.match(shop.reported("store_warning")[0] ?? "", warning ?? /^$/);
  }
});

Deno.test("a replay that the copy of an error leads astray parks the actor, even with onError", async () => {
  class Declined extends Error {}
  for (const other of ["throws", "returns", "ships"]) {
    await using shop: Shop = new Shop(async ({ step }) => {
      try {
        await step("pay", () => Promise.reject(new Declined()));
      } catch (error) {
        if (error instanceof Declined) {
          await step("refund", shop.work("refund", HOUR_MS));
        } else if (other === "throws") throw error;
        else if (other === "ships") await step("ship", shop.work("ship"));
      }
    });
    const first = await shop.open();
    await shop.create(first, "order", 100);
    shop.kill(first);
    const order = (await shop.open()).actor("order", "1");
    await shop.sim.advanceAsync(60_000);
    const { text } = await shop.sim.settle(order.waiting());
    const now = other === "ships" ? 'calls "ship"' : "doesn't";
    assert.match(
      text,
      RegExp(`^Parked.*"pay".* called "refund", and now ${now}`),
    );
    assert.deepEqual(shop.ran, ["refund"]);
  }
});

Deno.test("a guarded onError that doesn't take the error leaves the failure to a retry", async () => {
  await using shop: Shop = new Shop(({ step }) => step("a", shop.work("a")));
  const node = await shop.start();
  node.host(
    "picky",
    setup({ actors: { ship: shop.logic } }).createMachine({
      invoke: { src: "ship", input: 1, onError: { guard: () => false } },
    }),
  );
  shop.failing.add("a");
  await shop.create(node, "picky", HOUR_MS);
  assert.equal(shop.ran.length, 10);
});

Deno.test("a hosted function takes and returns 250 kB, and keeps them in its context", async () => {
  const large = "x".repeat(250_000), output = "y".repeat(250_000);
  for (const [input, kept] of [["small", "small"], [large, undefined]]) {
    await using shop: Shop = new Shop(async ({ step, input: given }) => {
      await step("a", shop.work("a", 1_000));
      return given === input && output;
    });
    const first = await shop.open();
    await shop.sim.settle(first.actor("ship", "1").create(input));
    shop.kill(first);
    const second = await shop.open(), ship = second.actor("ship", "1");
    assert.ok((await shop.sim.settle(ship.snapshot())).context.input === input);
    assert.ok(await shop.sim.settle(ship.result()) === output);
    await shop.sim.settle(second.stop());
    const { context } = await shop.sim.settle(
      (await shop.open()).actor("ship", "1").snapshot(),
    );
    assert.ok(context.output === output && context.input === kept);
    await assert.rejects(
      shop.sim.settle(
        (await shop.open()).actor("ship", "2").create(large + large),
      ),
      /The state would take/,
    );
  }
});
