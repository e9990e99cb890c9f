/**
 * The rule: with `requeue: true`, each retry of a step counts for the rate, like the start of its function, also beside a
 * parallel step. It needs no further slot, and gets its turn on any replica, without starving new work.
 *
 * @module
 */
import assert from "node:assert/strict";
import type { Node } from "rookery";
import type { WorkPolicy } from "rookery/durable";
import { isFullRun, scenario } from "../support/sim_scenario.ts";
import { intercepted } from "../support/store_link.ts";
import { dice } from "./steps_model/programs.ts";
import { Shop } from "./steps_shop.ts";

function sleep({ sim }: Shop, ms: number): Promise<void> {
  return new Promise((resolve) => sim.clock.setTimeout(resolve, ms));
}

/** A link to the store that takes so long in each direction, as `ms` says at that time. */
function slowStore(shop: Shop, ms: () => number) {
  return intercepted(shop.store, async (call) => {
    if (ms() > 0) await sleep(shop, ms());
    const result = await call();
    if (ms() > 0) await sleep(shop, ms());
    return result;
  });
}

function create(shop: Shop, node: Node, keys: readonly unknown[]) {
  return shop.sim.settle(
    Promise.all(keys.map((key) => node.actor("ship", `${key}`).create(key))),
  );
}

/** The most of these ascending times within one period. */
function mostWithin(times: readonly number[], ms: number): number {
  return Math.max(
    0,
    ...times.map((from) =>
      times.filter((at) => at >= from && at < from + ms).length
    ),
  );
}

scenario(
  "starts and retries of steps obey a rate together, and all finish",
  async (seed) => {
    const { pick, below } = dice(seed);
    const rate = { count: pick(1, 3, 10), perMs: pick(300, 1_000) };
    const isPerKey = pick(false, true), concurrency = pick(undefined, 1, 3);
    const jobs = Array.from({ length: 3 + below(6) }, () => ({
      fails: Array.from({ length: 1 + below(3) }, () => below(3)),
      // A step that awaits the others would wait for ever if their retries waited for it.
      beside: pick<string | number | undefined>(
        undefined,
        "awaits",
        100,
        3_000,
      ),
      pauseMs: pick(1, 200),
    }));
    const times: number[][] = [[], []], running = new Set<unknown>();
    let mostRunning = 0, stopping = false;
    await using shop: Shop = new Shop(async ({ step, input, signal }) => {
      const { fails, beside, pauseMs } = jobs[Number(input)]!;
      let isFirst = true;
      // The first attempt of a run stands for its start.
      const count = (isRetry: boolean) => {
        if (isFirst || isRetry) {
          times[isPerKey ? Number(input) % 2 : 0]!.push(shop.sim.clock.nowMs());
        }
        isFirst = false;
      };
      running.add(signal);
      signal.addEventListener("abort", () => running.delete(signal));
      if (!stopping) mostRunning = Math.max(mostRunning, running.size);
      const calls = Promise.all(
        fails.map((limit, at) =>
          step(`call ${at}`, ({ attempt }) => {
            count(attempt > 1);
            assert(attempt > limit);
          }, { attempts: 3, pauseMs })
        ),
      );
      const other = () => {
        count(false);
        return beside === "awaits" ? calls : sleep(shop, Number(beside));
      };
      await Promise.all([calls, beside && step("other", other)]);
      running.delete(signal);
      return input;
    });
    const key = ({ input }: { input: unknown }) => Number(input) % 2;
    const policy: WorkPolicy = {
      ...isPerKey ? { perKey: { key, rate } } : { rate },
      ...concurrency && { concurrency },
      requeue: true,
    };
    const latencyMs = pick(0, 2, 40);
    const first = await shop.open(policy);
    const second = await shop.open(policy, slowStore(shop, () => latencyMs));
    const keys = [...jobs.keys()];
    await create(shop, second, keys.filter((it) => it % 3 === 0));
    await create(shop, first, keys.filter((it) => it % 3 > 0));
    if (pick(false, true)) {
      await shop.sim.advanceAsync(below(2_000));
      stopping = true;
      await shop.sim.settle(first.stop());
    }
    const results = keys.map((it) =>
      second.actor("ship", `${it}`).result({ timeoutMs: 200_000 })
    );
    let isDone = false;
    const all = Promise.all(results).finally(() => isDone = true);
    await shop.sim.clock.runUntilAsync(() => isDone, 210_000);
    assert.deepEqual(await all, keys);
    for (const own of times) {
      assert(mostWithin(own, rate.perMs) <= rate.count, `${own}`);
    }
    assert(mostRunning <= (concurrency ?? Infinity));
    assert.equal(await shop.store.countWaiting("ship/ship"), 0);
    assert.deepEqual(shop.reported("store_warning"), []);
  },
  { count: isFullRun ? 128 : 32 },
);

const retried = {
  attempts: Infinity,
  pauseMs: 1,
  pauseMsMax: 1,
  optional: true,
};

/** The input `a fails` retries a step for ever, beside one that never ends. Any other input makes one call. */
function endlessShop(): Shop {
  const shop: Shop = new Shop(({ step, input }) =>
    Promise.all([
      step("call", shop.work(String(input).replace(/\d+/, ""), 1), retried),
      input === "a fails" && step("other", () => new Promise(() => {})),
    ])
  );
  shop.failing.add("a fails");
  return shop;
}

const runsOf = ({ ran }: Shop, name: string) =>
  ran.filter((it) => it === name).length;
const numbered = (name: string, length: number) =>
  Array.from({ length }, (_, at) => name + at);

Deno.test("a retry on a replica with a slow link gets its turns behind a backlog", async () => {
  await using shop = endlessShop();
  const policy = { rate: { count: 50, perMs: 1_000 }, requeue: true };
  let latencyMs = 0;
  // At worst, it loses each race for the ledger.
  const link = intercepted(
    slowStore(shop, () => latencyMs),
    (call, method) =>
      latencyMs > 0 && String(method) === "writeLedger"
        ? sleep(shop, latencyMs).then(() => false)
        : call(),
  );
  const slow = await shop.open(policy, link);
  await create(shop, slow, ["a fails"]);
  await shop.sim.advanceAsync(100);
  latencyMs = 60;
  const fast = await shop.open(policy);
  await create(shop, fast, numbered("b", 350));
  shop.ran.length = 0;
  await shop.sim.advanceAsync(4_000);
  assert(await shop.store.countWaiting("ship/ship") > 50);
  assert(runsOf(shop, "a fails") >= 2, `${runsOf(shop, "a fails")} retries`);
  assert(shop.ran.length <= 200 && shop.ran.length > 150, `${shop.ran.length}`);
  shop.kill(slow);
});

for (const isPerKey of [false, true]) {
  Deno.test(`endless retries and new work share the rate of ${isPerKey ? "each key" : "a queue"}`, async () => {
    await using shop = endlessShop();
    const rate = { count: 1, perMs: 200 };
    const key = ({ input }: { input: unknown }) => String(input)[0]!;
    const node = await shop.open({
      ...isPerKey ? { perKey: { key, rate } } : { rate },
      requeue: true,
    });
    await create(shop, node, ["a fails", ...numbered("a", 30)]);
    await shop.sim.advanceAsync(100);
    // The starts of another key fall between those of the first one.
    if (isPerKey) await create(shop, node, numbered("b", 30));
    await shop.sim.advanceAsync(6_000);
    for (const name of ["a", "a fails"]) {
      assert(
        runsOf(shop, name) >= 8,
        `${name} has run ${runsOf(shop, name)} times`,
      );
    }
    shop.kill(node);
  });
}

Deno.test("a retry gets its turns if each call of the store takes 600 ms", async () => {
  await using shop = endlessShop();
  let latencyMs = 0;
  const policy = { rate: { count: 50, perMs: 1_000 }, requeue: true };
  const node = await shop.open(policy, slowStore(shop, () => latencyMs));
  await create(shop, node, ["a fails"]);
  latencyMs = 300;
  await shop.sim.advanceAsync(5_000);
  shop.ran.length = 0;
  await shop.sim.advanceAsync(40_000);
  assert(shop.ran.length >= 2, `${shop.ran.length} retries`);
  shop.kill(node);
});
