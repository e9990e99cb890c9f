/** What `requeue` does to the code between steps, as the reference lists it. */
import assert from "node:assert/strict";
import type { WorkPolicy } from "rookery/durable";
import { Shop } from "./steps_shop.ts";

function sleep({ sim }: Shop, ms: number): Promise<void> {
  return new Promise((resolve) => sim.clock.setTimeout(resolve, ms));
}

/** Runs the function while its step `hook` fails, by default for two backoffs of a minute. */
async function play(
  shop: Shop,
  more: WorkPolicy = {},
  ms = 90_000,
): Promise<void> {
  shop.failing.add("hook");
  const policy = { attempts: 9, retryAfter: () => 60_000, requeue: true };
  await shop.create(await shop.open({ ...policy, ...more }), "ship", ms);
}

const branches: Record<string, [WorkPolicy, sleepMs: number, ran: string]> = {
  "finishes a short wait": [{}, 500, "mail,stop"],
  "gets at most 5 s": [{}, 6_000, "stop"],
  "gets at most half of the backoff": [
    { retryAfter: () => 8_000 },
    4_500,
    "stop",
  ],
  "keeps no slot": [{ concurrency: 2 }, 500, "stop"],
  "keeps no slot of a key": [
    { perKey: { key: () => "a", concurrency: 2 } },
    500,
    "stop",
  ],
};

for (const [what, [policy, sleepMs, ran]] of Object.entries(branches)) {
  Deno.test(`with requeue, a branch beside a failing step ${what}`, async () => {
    await using shop: Shop = new Shop(({ step }) =>
      Promise.all([
        step("hook", shop.work("hook")).catch(() => shop.ran.push("stop")),
        step("upload", shop.work("upload")).then(() => sleep(shop, sleepMs))
          .then(() => step("mail", shop.work("mail"))),
      ])
    );
    await play(shop, policy, 7_000);
    assert.equal(shop.ran.join(), `hook,upload,${ran}`);
  });
}

for (const requeue of [true, false]) {
  Deno.test(`with requeue ${requeue}, a deadline in Promise.race ${requeue ? "starts again" : "fires"}`, async () => {
    await using shop: Shop = new Shop(({ step }) =>
      Promise.race([
        step("hook", shop.work("hook"), { optional: true }),
        sleep(shop, 10_000),
      ])
    );
    await play(shop, { requeue });
    const [counted] = await shop.store.counts("ship");
    assert.equal(counted!.status, requeue ? "active" : "done");
  });
}

Deno.test("with requeue, each backoff runs a catch block, but not its steps", async () => {
  await using shop: Shop = new Shop(({ step }) =>
    step("hook", shop.work("hook")).catch(({ name }) => {
      shop.ran.push(name);
      return step("refund", shop.work("refund"));
    })
  );
  await play(shop);
  assert.equal(shop.ran.join(), "hook,AbortError,hook,AbortError");
});

Deno.test("with requeue, an earlier step's error keeps its name, but not its class", async () => {
  class Declined extends Error {
    override name = "Declined";
  }
  const seen: unknown[] = [];
  await using shop: Shop = new Shop(async ({ step }) => {
    await step("pay", () => Promise.reject(new Declined()), { attempts: 1 })
      .catch((error) => seen.push([error.name, error instanceof Declined]));
    await step("hook", shop.work("hook"));
  });
  await play(shop);
  assert.deepEqual(seen, [["Declined", true], ["Declined", false]]);
});
