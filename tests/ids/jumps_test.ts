/**
 * Neither a jump of the date nor a change to a host with another date counts as the age of an id. Ids still expire in time, also
 * if their processes live for seconds.
 */
import assert from "node:assert/strict";
import { postpone } from "rookery";
import { SeededRandom } from "rookery/sim";
import { assign, createMachine } from "xstate";
import { findRefused } from "../../src/durable/operate/refused.ts";
import { alone } from "../handlers/cases.ts";
import { Cluster, type Kind } from "../postpone/cluster.ts";
import { isFullRun, someOf } from "../support/sim_scenario.ts";
import { asker, crowd, till } from "./cases.ts";

const DAY_MS = 86_400_000;

/** A cluster whose store may have a clock, as PostgreSQL has. */
function clusterOf(kind: Kind, hasClock = false) {
  const cluster: Cluster = new Cluster(kind, { connectsDirectly: true });
  const readDate = () => Promise.resolve(cluster.sim.clock.wallMs());
  if (hasClock) Object.assign(cluster.store, { readDate });
  return cluster;
}

function setDate(cluster: Cluster, host: number, days: number) {
  cluster.sim.host(`10.0.0.${host}`).clock.aheadMs = days * DAY_MS;
}

for (const kind of ["named", "saved", "durable"] as const) {
  for (const [before, after] of someOf(
    `jumps of a lone ${kind} host`,
    [[0, 30], [-30, 0], [30, 0]] as const,
  )) {
    Deno.test(`a lone host whose date jumps from day ${before} to ${after} keeps ids for their time (${kind})`, async () => {
      await using cluster = clusterOf(kind);
      setDate(cluster, 1, before);
      const { actor } = await alone(cluster, till);
      const ask = asker(cluster, actor), isDurable = kind === "durable";
      await ask("tip", "first");
      if (isDurable) await cluster.settle(actor.enqueue({ type: "refuse" }));
      await crowd(cluster, actor);
      setDate(cluster, 1, after);
      await cluster.advance(
        isDurable && isFullRun ? DAY_MS - 120_000 : 290_000,
      );
      assert.equal((await ask("tip", "first")).context.cents, 5);
      if (isDurable) {
        assert.equal((await findRefused(cluster.store, undefined)).length, 1);
        // A day takes seconds to simulate. An expiry that is too late stays in the store.
        if (!isFullRun || before > after) return;
      }
      await cluster.advance(isDurable ? 300_000 : 45_000);
      assert.equal((await ask("tip", "first")).context.cents, 10);
    });
  }
}

Deno.test("a saved actor that is loaded after a jump of the date has its ids", async () => {
  await using cluster = clusterOf("saved");
  const { actor } = await alone(cluster, till, { idleMs: 1_000 });
  const ask = asker(cluster, actor);
  await ask("tip", "first");
  await crowd(cluster, actor);
  await cluster.advance(20_000);
  setDate(cluster, 1, 30);
  assert.equal((await ask("tip", "first")).context.cents, 5);
});

for (const why of someOf(
  "hosts that load for each call",
  ["ahead", "behind", "often suspended"] as const,
)) {
  Deno.test(`the ids of a saved actor that is loaded for each call expire on a host that is ${why}`, async () => {
    await using cluster = clusterOf("saved", why !== "often suspended");
    setDate(cluster, 1, why === "behind" ? -1 : 1);
    const { actor } = await alone(cluster, till, { idleMs: 1_000 });
    const ask = asker(cluster, actor);
    await ask("tip", "first");
    await crowd(cluster, actor);
    for (let load = 1; load <= 34; load++) {
      await cluster.advance(10_000);
      if (why === "often suspended") setDate(cluster, 1, 1 + load);
      await ask("noise", `load ${load}`);
      if (load !== 28) continue;
      assert.equal((await ask("tip", "first")).context.cents, 5);
    }
    assert.equal((await ask("tip", "first")).context.cents, 10);
  });
}

Deno.test("an actor that moves after a jump of the date has its ids", async () => {
  await using cluster = clusterOf("keyed");
  const { host, actor } = await cluster.run(till), ask = asker(cluster, actor);
  await ask("tip", "first");
  await crowd(cluster, actor);
  setDate(cluster, 2, 30);
  await cluster.startHost(till);
  await cluster.stop(host);
  assert.equal((await ask("tip", "first")).context.cents, 5);
});

Deno.test("a request that ends after a jump of the date has its id for five minutes", async () => {
  await using cluster = clusterOf("keyed");
  const machine = createMachine({
    context: { count: 0 },
    initial: "shut",
    states: {
      shut: { on: { tip: postpone, open: "open" } },
      open: {
        on: {
          tip: {
            actions: assign({ count: ({ context }) => context.count + 1 }),
          },
          noise: { actions: assign({}) },
        },
      },
    },
  });
  const { actor } = await alone(cluster, machine), ask = asker(cluster, actor);
  const first = actor.ask({ type: "tip", cents: 5 }, { id: "first" });
  await cluster.advance(100);
  setDate(cluster, 1, -30);
  await cluster.advance(100);
  actor.send({ type: "open" });
  await cluster.settle(first);
  await crowd(cluster, actor);
  assert.equal((await ask("tip", "first")).context.count, 1);
});

for (const kind of ["saved", "durable"] as const) {
  Deno.test(`ids expire between processes that live for seconds (${kind})`, async () => {
    await using cluster = clusterOf(kind);
    const cents = [];
    for (const pauseMs of [0, 60_000, 3 * DAY_MS]) {
      await cluster.advance(pauseMs);
      const { node, actor } = await alone(cluster, till);
      await cluster.advance(5_000);
      cents.push((await asker(cluster, actor)("tip", "first")).context.cents);
      if (pauseMs === 0) await crowd(cluster, actor);
      await cluster.stop(node);
    }
    assert.deepEqual(cents, [5, 5, 10]);
  });
}

for (const kind of ["keyed", "saved"] as const) {
  for (let seed = 1; seed <= (isFullRun ? 20 : 1); seed++) {
    Deno.test(`ids outlast jumps and hosts with random dates, and then expire (${kind}, seed ${seed})`, async () => {
      await using cluster = clusterOf(kind, true);
      const random = new SeededRandom(seed).fork(kind);
      const below = (count: number) => Math.floor(random.next() * count);
      const actor = cluster.actorAt(await cluster.startCaller());
      const ask = asker(cluster, actor);
      let last = 1;
      const setRandomDate = () =>
        setDate(cluster, last, [0, 30, -30, 0.1, -0.1][below(5)]!);
      const start = () => (last++, setRandomDate(), cluster.startHost(till));
      let host = await start();
      await ask("tip", "first");
      await crowd(cluster, actor);
      for (let round = 0; round < 6; round++) {
        const change = below(kind === "saved" ? 3 : 2), old = host;
        if (change === 0) setRandomDate();
        // The next host loads the save.
        if (change === 2) await cluster.stop(old);
        if (change > 0) host = await start();
        if (change === 1) await cluster.stop(old);
        await cluster.advance(below(20_000));
        if (below(2) === 0) await ask("noise", `round ${round}`);
      }
      assert.equal((await ask("tip", "first")).context.cents, 5);
      await cluster.advance(331_000);
      assert.equal((await ask("tip", "first")).context.cents, 10);
    });
  }
}
