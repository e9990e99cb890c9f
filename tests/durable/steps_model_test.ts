/**
 * The specification of `fromSteps`: random programs on simulated replicas, which are killed, stopped, cut off from their store,
 * retried and deleted at random points. `steps_model/oracle.ts` lists the properties. A rejection that nobody handles fails
 * the test too.
 *
 * @module
 */
import assert from "node:assert/strict";
import { fromSteps } from "rookery/durable";
import { isFullRun, scenario } from "../support/sim_scenario.ts";
import { Cluster } from "./steps_model/cluster.ts";
import { type Plan, planOf } from "./steps_model/programs.ts";
import { Trial } from "./steps_model/trial.ts";

/** Resolves to the number of points at which a fault could have come. */
async function check(seed: number, plan: Plan) {
  const trial = new Trial(seed, plan), violations = await trial.violations();
  if (violations.length === 0) return trial.points;
  assert.fail(
    [...violations, JSON.stringify(plan.main), ...trial.oracle.trace].join(
      "\n",
    ),
  );
}

scenario("random functions keep the rules of steps", async (seed) => {
  await check(seed, planOf(seed));
}, { count: 160, known: [289, 372, 3816, 11610, 8086759, 3280806005] });

scenario("requeued functions keep the rules of steps", async (seed) => {
  const plan = planOf(seed);
  const policy = { attempts: 3, ...plan.policy, concurrency: 1, requeue: true };
  await check(seed, { ...plan, policy });
}, { count: isFullRun ? 80 : 64, known: [2566760509] });

scenario(
  "a later run that returns without any step keeps the rules of steps",
  async (seed) => {
    const plan = planOf(seed), quitsAt = 2 + seed % 3;
    const faults = [
      { after: 1 + seed % 7, how: "kill" as const },
      ...plan.faults,
    ];
    await check(seed, { ...plan, faults, awaitsAll: true, quitsAt });
  },
  { count: isFullRun ? 96 : 64, known: [2360227208] },
);

scenario(
  "a function keeps the rules of steps if it is interrupted at any point",
  async (seed) => {
    const points = await check(seed, { ...planOf(seed), faults: [] });
    // A long program has too many points to try them all.
    const stride = Math.ceil(points / 12);
    for (let after = 1 + seed % stride; after <= points; after += stride) {
      for (const how of ["kill", "stop"] as const) {
        await check(seed, { ...planOf(seed), faults: [{ after, how }] });
      }
    }
  },
  { count: 4, known: [731011929] },
);

for (
  const change of [
    "nothing",
    "the order",
    "a step removed",
    "a step added",
    "steps removed",
    "steps added",
  ]
) {
  Deno.test(`a replay takes a bounded time and few timers after a deployment with ${change}`, async () => {
    const cluster = new Cluster(1, 0), { sim, counts } = cluster;
    const numbers = Array.from({ length: 300 }, (_, n) => n);
    let reached = 0, ran = 0;
    const start = async (isFirst: boolean) => {
      const { node } = await cluster.start(0),
        extra = isFirst ? "removed" : "added";
      node.host(
        "job",
        fromSteps(async ({ step }) => {
          const item = async (n: number) => {
            if (change === `steps ${extra}`) await step(`extra ${n}`, () => {});
            await step(`item ${n}`, () => void ran++);
          };
          if (change === `a step ${extra}`) await step("extra", () => {});
          if (change === "the order") {
            await Promise.all(
              (isFirst ? numbers : numbers.toReversed()).map(item),
            );
          } else for (const n of numbers) await item(n);
          await step("last", () => new Promise(() => reached++));
        }),
      );
      return node;
    };
    const first = await start(true);
    await sim.settle(first.actor("job", "1").create(1));
    await sim.clock.runUntilAsync(() => reached === 1, 60_000);
    await sim.settle(first.stop());
    const second = await start(false);
    counts.timers = counts.reads = 0;
    assert.ok(await sim.clock.runUntilAsync(() => reached === 2, 3_000));
    assert.ok(counts.timers < 100 && counts.reads < 10, JSON.stringify(counts));
    assert.equal(ran, numbers.length);
    assert.equal(cluster.warnings.length, /removed|added/.test(change) ? 1 : 0);
    await sim.settle(second.stop());
  });
}

Deno.test("a loop that catches every error comes to rest after a stop", async () => {
  const cluster = new Cluster(1, 0), { sim } = cluster;
  const { node } = await cluster.start(0);
  let calls = 0;
  node.host(
    "job",
    fromSteps(async ({ step }) => {
      while (calls < 20_000) {
        await step(`poll ${calls++}`, () => new Promise(() => {})).catch(
          () => {},
        );
      }
    }),
  );
  await sim.settle(node.actor("job", "1").create(1));
  await sim.clock.runUntilAsync(() => calls > 0, 60_000);
  await sim.settle(node.actor("job", "1").delete());
  await sim.advanceAsync(60_000);
  await sim.settle(node.stop());
  assert.equal(calls, 1_003);
});
