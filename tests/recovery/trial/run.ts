/**
 * One run of the trial: steady traffic, a trouble that fills the limits, and the checks after its end.
 *
 * @module
 */
import assert from "node:assert/strict";
import { match } from "ts-pattern";
import { range } from "../sites.ts";
import { backoffMsMax, roundMs } from "./application.ts";
import { Cluster } from "./cluster.ts";
import type { RunningNode } from "../../../src/node.ts";
import type { Plan } from "./plan.ts";
import { feedCount, type Sent, Traffic } from "./traffic.ts";

const graceMs = 60_000 + backoffMsMax;

export async function runTrial(
  seed: number,
  plan: Plan,
): Promise<void> {
  const cluster = new Cluster(seed, plan),
    traffic = new Traffic(cluster);
  try {
    await cluster.start();
    await traffic.start();
    const costs = await costsOfMinute(cluster, traffic);
    cluster.trouble = plan.trouble;
    await makeTrouble(cluster, traffic);
    cluster.trouble = undefined;
    if (plan.isDeployed) await deploy(cluster, traffic);
    await checkRecovery(cluster, traffic, costs);
    await checkStores(cluster, traffic);
    await checkProblems(cluster, traffic);
  } finally {
    traffic.stop();
    for (const box of cluster.boxes) cluster.kill(box);
  }
  const lines = [...traffic.broken].map(([rule, text]) => `${rule}: ${text}`);
  assert.ok(lines.length === 0, [...lines, JSON.stringify(plan)].join("\n"));
}

function makeTrouble(cluster: Cluster, traffic: Traffic): Promise<void> {
  const { sim, plan, boxes, victims } = cluster,
    random = sim.random.fork("trouble");
  const waitUpTo = (ms: number): Promise<void> =>
    sim.advanceAsync(Math.floor(random.next() * ms));
  const last = (): Promise<void> => {
    traffic.flood();
    return traffic.pass(150_000, plan.isLong ? 300_000 : 0);
  };
  return match(plan.trouble)
    .with("store", "service", "slow", last)
    .with("link", async () => {
      const sides = Map.groupBy(boxes, ({ site }) => site ?? 1);
      sim.network.partition(
        [...sides.values()].map((side) => side.map(({ ip }) => ip)),
      );
      await last();
      sim.network.heal();
    })
    .with("unhosted", async () => {
      for (const box of victims) {
        await cluster.stop(box);
        await cluster.boot(box);
      }
      await last();
      for (const box of victims) cluster.host(box);
    })
    .with("crashes", async () => {
      traffic.flood();
      for (const life of range(plan.lives)) {
        await (life === 0 ? waitUpTo(100) : traffic.pass(plan.lifeMs));
        for (const box of victims) cluster.kill(box);
        for (const box of victims) await cluster.boot(box);
      }
    })
    .with("scripts", async () => {
      traffic.flood();
      for (const life of range(plan.lives)) {
        await traffic.pass(plan.lifeMs);
        for (const box of victims) {
          // Now and then, a script exits without stopping its node.
          if (life % 4 === 3) cluster.kill(box);
          else await cluster.stop(box);
        }
        await traffic.pass(roundMs, plan.isLong ? 300_000 : 0);
        for (const box of victims) await cluster.boot(box);
      }
    })
    .with("blackout", async () => {
      traffic.flood();
      await waitUpTo(100);
      for (const box of boxes) cluster.kill(box);
      await sim.advanceAsync(plan.isLong ? 36_000_000 : 300_000);
      for (const box of boxes) {
        await cluster.boot(box);
        await waitUpTo(5_000);
      }
      traffic.subscribe();
    })
    .with("burst", async () => {
      traffic.flood();
      await traffic.pass(roundMs);
      traffic.flood();
    })
    .exhaustive();
}

async function deploy(cluster: Cluster, traffic: Traffic): Promise<void> {
  await traffic.pass(30_000);
  for (const [at, box] of cluster.boxes.entries()) {
    if (at % 2 === 0 || box === cluster.front) continue;
    await cluster.stop(box);
    await cluster.boot(box);
  }
}

type Costs = ReadonlyMap<string, number>;

async function costsOfMinute(
  { used }: Cluster,
  traffic: Traffic,
): Promise<Costs> {
  const before: Record<string, number> = { ...used };
  await traffic.pass(60_000);
  return new Map(
    Object.entries(used).map(([name, count]) => [name, count - before[name]!]),
  );
}

async function checkRecovery(
  cluster: Cluster,
  traffic: Traffic,
  costs: Costs,
): Promise<void> {
  const { plan, victims, beatsAtMs } = cluster, endedAtMs = traffic.nowMs;
  // After many late crashes, only a pause of five minutes can tell innocent work from slow poison.
  const mayPause = plan.trouble === "crashes" && plan.lives >= 10 &&
    plan.lifeMs > 20_000;
  traffic.healthyAtMs = endedAtMs + graceMs;
  await traffic.pass(graceMs + (mayPause ? 300_000 : 0));
  const feeds = victims.reduce((sum, { life }) => sum + life!.feeds, 0),
    sinceMs = traffic.nowMs;
  traffic.must(feeds === feedCount, "silent", `${feeds} callbacks run`);

  const backlogs = [await backlog(plan, traffic, endedAtMs)];
  for (const round of range(20)) {
    await traffic.pass(30_000);
    for (const name of plan.extras) {
      traffic.must(
        (beatsAtMs.get(name) ?? -Infinity) >= sinceMs,
        "silent",
        name,
      );
    }
    const left = await backlog(plan, traffic, endedAtMs);
    backlogs.push(left);
    if (left.length === 0 || left.length === backlogs[round]!.length) break;
  }

  for (const [name, cost] of await costsOfMinute(cluster, traffic)) {
    const before = costs.get(name)!;
    traffic.must(
      cost <= 1.5 * before,
      "busy",
      `${cost} ${name}, not ${before}`,
    );
  }
  const missing = await backlog(plan, traffic, traffic.nowMs - 30_000);
  for (const flow of plan.flows) {
    const sizes = backlogs.map((all) =>
      all.filter((sent) => sent.flow === flow && !missing.includes(sent)).length
    );
    traffic.must(
      sizes.every((size, at) => size === 0 || size !== sizes[at + 1]),
      "stalls",
      `${flow}: ${sizes}`,
    );
  }
  traffic.must(
    missing.length === 0,
    "lost",
    `${missing.length} events, such as ${
      missing[0]?.id
    }; ${cluster.dropped} were reported`,
  );
}

/** The acknowledged events up to a time that have yet to take effect. */
async function backlog(
  { trouble }: Plan,
  traffic: Traffic,
  untilMs: number,
): Promise<readonly Sent[]> {
  // Actors that acknowledge before they write may lose or repeat events in a crash.
  const hasKilled = ["crashes", "blackout", "scripts"].includes(trouble);
  const exact = traffic.sent.filter(({ flow, atMs }) =>
    !hasKilled || atMs >= traffic.healthyAtMs ||
    !["saved", "savedCircle", "memory"].includes(flow)
  );
  const effects = await traffic.effects();
  return exact.filter(({ id, copies, atMs, isAcknowledged }) => {
    const count = effects.get(id) ?? 0;
    traffic.must(count <= copies, "twice", id);
    return isAcknowledged && atMs <= untilMs && count < copies;
  });
}

async function checkStores(
  { stores, rows }: Cluster,
  traffic: Traffic,
): Promise<void> {
  for (const store of stores) {
    const [parked] = await store.list({ status: "parked", limit: 1 });
    traffic.must(!parked, "parked", `${parked?.id}`);
  }
  for (const [id, { largest, latest }] of rows) {
    // The ends of a chain keep the limit, and no route has more than five outboxes.
    const limits = /\/(head|device\d|tail|leaf)$/.test(id)
      ? 1
      : id.startsWith("saved")
      ? 16
      : 5;
    traffic.must(
      largest < limits * 1_100_000,
      "grows",
      `${id} had ${largest} characters`,
    );
    traffic.must(latest < 50_000, "grows", `${id} keeps ${latest} characters`);
  }
}

async function checkProblems(
  cluster: Cluster,
  traffic: Traffic,
): Promise<void> {
  let critical = await criticalProblems(cluster);
  // The table keeps a problem for five minutes, of which 90 s have passed.
  for (let round = 0; round < 22 && critical.length > 0; round++) {
    await traffic.pass(roundMs);
    critical = await criticalProblems(cluster);
  }
  traffic.must(critical.length === 0, "critical", critical.join());
}

async function criticalProblems(
  { sim, boxes }: Cluster,
): Promise<readonly string[]> {
  const meters = boxes.map(({ life }) =>
    (life!.node as unknown as RunningNode).meter
  );
  await sim.settle(Promise.all(meters.map((meter) => meter.refresh())));
  return meters.flatMap((meter) =>
    meter.text().match(/^rookery_problems\{.*"critical".*\} [1-9]/gm) ?? []
  );
}
