/**
 * Rule 4 of steps: which uses of the copy of an error park a function, and how it gets out of that.
 *
 * @module
 */
import assert from "node:assert/strict";
import { inspect, types } from "node:util";
import type { DurableStore } from "rookery/durable";
import type { PipeBatch } from "../../src/durable/format/logs.ts";
import { gapsOf, GapWatch } from "../../src/durable/steps/gaps.ts";
import { decodeValue } from "../../src/wire/values/decode.ts";
import { encodeValue } from "../../src/wire/values/encode.ts";
import { intercepted } from "../support/store_link.ts";
import { Shop } from "./steps_shop.ts";

const HOUR_MS = 3_600_000;

class Declined extends Error {
  code = "51";
  socket = new WeakMap();
  response = { status: 402, json() {} };
  get isFinal() {
    return true;
  }
}

const declined = () =>
  new Declined("no funds", { cause: new Declined("inner") });

// deno-lint-ignore no-explicit-any -- a catch may read anything
type Look = (error: any) => unknown;

const harmless: Look[] = [
  () => {},
  (error) => [error.name, error.message, error.stack, error.code, `${error}`],
  (error) => error instanceof Error && types.isNativeError(error),
  (error) => [error.neverThere, "neverThere" in error],
  (error) => [error.response.status, error.cause.code],
  (error) => assert.match(inspect(error), /no funds[^]*inner/),
  (error) => assert.match(Deno.inspect(error), /no funds/),
  (error) => Promise.resolve(error),
  (error) => (error.socket = 1, error.socket),
];

const telling: [Look, string][] = [
  [(error) => error instanceof Declined, "the class"],
  [(error) => error.constructor.name, "the class"],
  [(error) => (inspect(error), error instanceof Declined), "the class"],
  [(error) => error.isFinal, '"isFinal"'],
  [(error) => "isFinal" in error, '"isFinal"'],
  [(error) => [error.socket, error.isFinal], '"socket"'],
  [(error) => ({ ...error }), '"socket"'],
  [(error) => error.response.json, '"response.json"'],
  [(error) => error.cause instanceof Declined, '"cause.constructor"'],
];

/** Starts a function, and hands it over to another replica while a step runs. */
async function handedOver(
  shop: Shop,
  deploy = () => {},
  store: DurableStore = shop.store,
  type = "ship",
) {
  const first = await shop.open({ attempts: 1 }, store);
  await shop.create(first, type, 20_000);
  shop.kill(first);
  deploy();
  const actor = (await shop.open({ attempts: 1 })).actor(type, "1");
  const text = async () => {
    await shop.sim.advanceAsync(60_000);
    return (await shop.sim.settle(actor.waiting())).text;
  };
  return { actor, text };
}

/** What an actor waits for after a deployment has removed a step, if its catch has this look at the error. */
async function afterRemoval(look: Look, isOldJournal = false) {
  let isOld = true;
  await using shop: Shop = new Shop(async ({ step }) => {
    await step("pay", () => Promise.reject(declined())).catch((error) =>
      void look(error)
    );
    if (isOld) await step("export", shop.work("export"));
    await step("ship", shop.work("ship", isOld ? HOUR_MS : 1));
  });
  const store = intercepted(shop.store, (call, method, given) => {
    if (isOldJournal && String(method) === "writeLogs") {
      given[0] = (given[0] as PipeBatch[]).map((batch) => ({
        ...batch,
        bodies: batch.bodies.map((body) =>
          JSON.stringify(
            JSON.parse(body),
            (key, value) => key === "gaps" ? undefined : value,
          )
        ),
      }));
    }
    return call();
  });
  return await (await handedOver(shop, () => isOld = false, store)).text();
}

Deno.test("a deployment may remove a step after a catch that reads only what the copy of its error has", async () => {
  for (const look of harmless) {
    assert.match(await afterRemoval(look), /it is done/, `${look}`);
  }
  assert.ok(!Object.hasOwn(Error, Symbol.hasInstance));
});

Deno.test("a function that reads what the copy lacks and omits a step is parked, and learns what it has read", async () => {
  for (const [look, gap] of telling) {
    const text = await afterRemoval(look);
    assert.match(
      text,
      /^Parked.*called "export", and now doesn't/,
      `${look}`,
    );
    assert.ok(text.includes(`lacks ${gap}.`), text);
  }
  assert.ok(!Object.hasOwn(Error, Symbol.hasInstance));
});

Deno.test("if the journal doesn't say what a copy lacks, only its plain fields are safe to read", async () => {
  for (const look of [harmless[0]!, harmless[1]!, harmless[2]!, harmless[7]!]) {
    assert.match(await afterRemoval(look, true), /it is done/, `${look}`);
  }
  for (const [look] of telling) {
    assert.match(await afterRemoval(look, true), /another way/, `${look}`);
  }
});

Deno.test("a branch may pause for long in its catch, and one that tests the class only then is still parked", async () => {
  for (
    const [tests, expected] of [
      [false, /it is done/],
      [true, /another way/],
    ] as const
  ) {
    await using shop: Shop = new Shop(({ step }) =>
      Promise.all([
        step("pay", () => Promise.reject(declined())).catch(async (error) => {
          await shop.work("no step", 15_000)();
          if (tests && !(error instanceof Declined)) {
            return step("ship", shop.work("ship"));
          }
          return await step("refund", shop.work("refund"));
        }),
        step("visa", shop.work("visa", 25_000)),
      ])
    );
    const { text } = await handedOver(shop);
    await text();
    assert.match(await text(), expected);
    assert.ok(!shop.ran.includes("ship"));
  }
});

Deno.test("each way out that the error of a parked function names works, and a plain retry accepts nothing", async () => {
  for (const way of ["test", "accept", "step"]) {
    let isFirst = true, isMended = false;
    await using shop: Shop = new Shop(async ({ step }) => {
      await step("notify", () => Promise.reject(declined())).catch((error) =>
        error.isFinal
      );
      try {
        await step(
          "pay",
          () => (shop.ran.push("pay"), Promise.reject(declined())),
        );
      } catch (error) {
        const refunds = isMended
          ? Object(error).code === "51"
          : error instanceof Declined;
        if (refunds) {
          await step("refund", shop.work("refund", isFirst ? HOUR_MS : 1));
        } else await step("ship", shop.work("ship"));
      }
    });
    const { actor, text } = await handedOver(shop, () => isFirst = false);
    assert.match(
      await text(),
      /such as the message, and call retry\(\)\. Or accept the new way: retry\(\{ accept: "pay" \}\)/,
    );
    await shop.sim.settle(actor.retry());
    assert.match(await text(), /another way/);
    const { step } = await shop.sim.settle(actor.waiting());
    assert.deepEqual([step!.name, step!.canAccept], ["pay", true]);
    for (
      const [accept, why] of [
        ["notify", /isn't parked because of/],
        ["x", /no such step/],
        [1, /must be the name/],
      ] as const
    ) {
      await assert.rejects(
        shop.sim.settle(actor.retry({ accept: accept as string })),
        why,
      );
    }
    assert.deepEqual(shop.ran.splice(0), ["pay", "refund"]);
    isMended = way === "test";
    await shop.sim.settle(actor.retry(isMended ? {} : { [way]: "pay" }));
    assert.match(await text(), /it is done/);
    assert.equal(
      shop.ran.join(),
      { test: "refund", accept: "ship", step: "pay,refund" }[way],
    );
  }
});

Deno.test("an accepted way holds in later runs, and doesn't repeat the payment that was refunded", async () => {
  await using shop: Shop = new Shop(async ({ step }) => {
    try {
      await step(
        "pay",
        () => (shop.ran.push("pay"), Promise.reject(declined())),
      );
    } catch (error) {
      if (!(error instanceof Declined)) throw error;
      await step("refund", shop.work("refund", HOUR_MS));
    }
  });
  const { actor, text } = await handedOver(shop);
  await text();
  await shop.sim.settle(actor.retry({ accept: "pay" }));
  assert.match(
    await text(),
    /failed: no funds: inner\. .* only if the retry names it/,
  );
  await shop.sim.settle(actor.retry());
  assert.match(await text(), /only if the retry names it/);
  assert.deepEqual(shop.ran, ["pay", "refund"]);
});

Deno.test("a copy that was watched is left as it was, apart from what the function has set", () => {
  const original = declined(), text = encodeValue(original);
  const copy = decodeValue(text) as { socket?: number }, watch = new GapWatch();
  for (const gaps of [gapsOf(copy, original), undefined]) {
    watch.add(copy, gaps as undefined, assert.fail);
    watch.close();
    assert.deepEqual(copy, decodeValue(text));
  }
  watch.add(copy, gapsOf(copy, original) as never, assert.fail);
  copy.socket = 1;
  watch.close();
  assert.equal(copy.socket, 1);
});

Deno.test("a copy that can't be watched counts as read", () => {
  const gaps = { fields: ["a"], members: [], within: [] }, read: string[] = [];
  const watch = new GapWatch(), report = (path: string) => void read.push(path);
  watch.add(Object.freeze(new Error()), gaps, report);
  watch.add({ code: 1 }, undefined, report);
  watch.add(Object.defineProperty({}, "a", { value: 1 }), gaps, report);
  assert.deepEqual(read, ["", "", "a"]);
  assert.equal(gapsOf({}, Object.create(null)), "unknown");
});

Deno.test("a step that is omitted between two errors parks a function that reads both only later", async () => {
  let isOld = true;
  await using shop: Shop = new Shop(async ({ step }) => {
    const failure = (name: string) =>
      step(name, () => Promise.reject(declined())).catch((error) => error);
    const first = await failure("pay");
    if (isOld) await step("refund", shop.work("refund"));
    const errors = [first, await failure("notify")];
    await step(
      "ship",
      shop.work(
        "ship",
        isOld && errors.every((error) => error.isFinal) ? HOUR_MS : 1,
      ),
    );
    return errors.map((error) => error.isFinal);
  });
  const { text } = await handedOver(shop, () => isOld = false);
  assert.match(await text(), /^Parked.*step "pay" .* it called "refund"/);
});

Deno.test("Error is left as it was once the last replay has repeated its calls", async () => {
  const isHooked = () => Object.hasOwn(Error, Symbol.hasInstance);
  const hooked: boolean[] = [];
  await using shop: Shop = new Shop(async ({ step }) => {
    await step("pay", () => Promise.reject(declined())).catch(() =>
      hooked.push(isHooked())
    );
    await step(
      "ship",
      () => (hooked.push(isHooked()), shop.work("ship", HOUR_MS)()),
    );
  });
  await (await handedOver(shop)).text();
  assert.deepEqual(hooked, [false, false, true, false]);

  const watches = [new GapWatch(), new GapWatch()];
  for (const watch of watches) watch.add(new Error(), undefined, assert.fail);
  assert.deepEqual(watches.map((watch) => (watch.close(), isHooked())), [
    true,
    false,
  ]);
});
