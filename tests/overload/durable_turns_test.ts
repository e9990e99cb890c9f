// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { postpone, reply } from "rookery";
import { assign, createMachine, fromCallback } from "xstate";
import { DurableHost } from "../../src/durable/host/host.ts";
import { someOf } from "../support/sim_scenario.ts";
import { outcomeOf, tally } from "./cluster.ts";
import { DurableCluster } from "./durable_cluster.ts";

const patient = { timeoutMs: 120_000 };

/** Returns a function that tells the longest time for which a host has run no timer. */
function watchStalls(clock: any): () => number {
  let longestMs = 0, lastMs = clock.nowMs();
  const tick = () => {
    longestMs = Math.max(longestMs, clock.nowMs() - lastMs);
    lastMs = clock.nowMs();
    clock.setTimeout(tick, 5);
  };
  tick();
  return () => Math.round(longestMs);
}

function burst(handle: any, count: number, type = "cpu"): Promise<unknown[]> {
  return Promise.all(
    Array.from({ length: count }, (_, n) => handle.ask({ type, n }, patient)),
  );
}

const upTo = (count: number) => Array.from({ length: count }, (_, n) => n);

for (const [commitMs, turnMs] of [[0, 40], [20, 160], [500, 1_000]] as const) {
  Deno.test(`with commits of ${commitMs} ms, a hot key holds its node for ${turnMs} ms`, async () => {
    const cluster = new DurableCluster({ commitMs });
    const { host, hot } = await cluster.startShop(10);
    const longestMs = watchStalls(host.clock);
    assert.deepEqual(await cluster.sim.settle(burst(hot, 256)), upTo(256));
    assert(Math.abs(longestMs() - turnMs) <= 20, `${longestMs()} ms`);
  });
}

Deno.test("a commit that stalls doesn't lengthen the next turn", async () => {
  const cluster = new DurableCluster();
  const { host, hot } = await cluster.startShop(10);
  const longestMs = watchStalls(host.clock), stalls = cluster.commits + 3;
  cluster.fault = () => (call) =>
    cluster.commits === stalls ? cluster.sleep(2_000).then(call) : call();
  await cluster.sim.settle(burst(hot, 100));
  assert(longestMs() <= 60, `${longestMs()} ms`);
});

Deno.test("two hot keys don't lengthen each other's turns", async () => {
  const cluster = new DurableCluster({ commitMs: 2 });
  const { host, front, hot } = await cluster.startShop(10);
  const other = await cluster.reach(front, "other");
  const longestMs = watchStalls(host.clock);
  await cluster.sim.settle(Promise.all([burst(hot, 150), burst(other, 150)]));
  assert(longestMs() <= 100, `${longestMs()} ms`);
});

Deno.test("slow custom actions don't hold their node, and run once, in their order", async () => {
  const cluster = new DurableCluster(), host = await cluster.startHost();
  const front = await cluster.startFront(), done: number[] = [];
  const act = ({ event }: any) => void (host.compute(10), done.push(event.n));
  const on = { look: { actions: () => {} }, cpu: { actions: act } };
  host.node.host("shop", createMachine({ on }));
  const hot = await cluster.reach(front), longestMs = watchStalls(host.clock);
  await cluster.sim.settle(burst(hot, 300));
  assert.deepEqual(done, upTo(300));
  assert(longestMs() <= 100, `${longestMs()} ms`);

  const calls = await cluster.rush(
    300,
    6_000,
    (n) => hot.ask({ type: "cpu", n }, { timeoutMs: 1_000 }),
  );
  const late = calls.filter(({ atMs }) => atMs >= 3_000);
  const { answered, timeout } = tally(late.map(({ outcome }) => outcome));
  assert(
    answered! >= 270 && !timeout,
    `${answered} answers, ${timeout} timeouts`,
  );
});

Deno.test("a node that stops while custom actions pause runs the rest", async () => {
  const cluster = new DurableCluster(), host = await cluster.startHost();
  const done: number[] = [];
  const act = ({ event }: any) => void (host.compute(100), done.push(event.n));
  host.node.host("shop", createMachine({ on: { cpu: { actions: act } } }));
  for (const n of upTo(200)) {
    host.node.actor("shop", "1").send({ type: "cpu", n });
  }
  await cluster.sim.advanceAsync(500);
  await cluster.sim.settle(host.node.stop());
  assert.deepEqual(done, upTo(200));
});

Deno.test("postponed events that become ready together don't hold their node", async () => {
  const cluster = new DurableCluster(), host = await cluster.startHost();
  const take = assign(({ context, event }: any) => {
    host.compute(10);
    return { taken: [...context.taken, event.n] };
  });
  host.node.host(
    "desk",
    createMachine({
      context: { taken: [] },
      initial: "closed",
      states: {
        closed: { on: { order: postpone, open: "open" } },
        open: { on: { order: { actions: take } } },
      },
    } as any),
  );
  const desk = host.node.actor("desk", "1");
  for (const n of upTo(100)) desk.send({ type: "order", n });
  await cluster.sim.settle(desk.snapshot());
  const longestMs = watchStalls(host.clock);
  desk.send({ type: "open" });
  const { context } = await cluster.sim.settle<any>(
    desk.ask({ type: "order", n: 100 }),
  );
  assert.deepEqual(context.taken, upTo(101));
  assert(longestMs() <= 60, `${longestMs()} ms`);
});

for (const commitMs of someOf("slow commits", [20, 30, 40])) {
  Deno.test(`a hot actor with commits of ${commitMs} ms answers 700 asks a second`, async () => {
    const cluster = new DurableCluster({ commitMs });
    const { hot } = await cluster.startShop(1);
    const calls = await cluster.rush(
      700,
      5_000,
      (n) => hot.ask({ type: "cpu", n }),
    );
    assert.deepEqual(calls.filter((it) => it.outcome !== "answered"), []);
    const longestMs = Math.max(...calls.map(({ tookMs }) => tookMs));
    assert(longestMs < 600, `${longestMs} ms`);
  });
}

Deno.test("a caller gets the answers of each turn, and its actor is never idle", async () => {
  const cluster = new DurableCluster({ delayMs: 80 });
  const { hot } = await cluster.startShop(20), startMs = cluster.now();
  const asks = upTo(300).map(async (n) => {
    assert.equal(await hot.ask({ type: "cpu", n }, patient), n);
    return cluster.now() - startMs;
  });
  const tookMs = await cluster.sim.settle(Promise.all(asks));
  // An answer waits for its turn, three ways over the network, and the pauses between turns.
  assert.deepEqual(tookMs.filter((ms, n) => ms > 20.5 * n + 400), []);
});

Deno.test("large events don't travel again after each turn", async () => {
  const cluster = new DurableCluster(), { hot } = await cluster.startShop(20);
  const text = "x".repeat(20_000), { accept } = DurableHost.prototype;
  let travelled = 0;
  DurableHost.prototype.accept = function (batch, reply) {
    travelled += batch.messages.length;
    accept.call(this, batch, reply);
  };
  try {
    const asks = upTo(60).map((n) => hot.ask({ type: "cpu", n, text }));
    assert.deepEqual(await cluster.sim.settle(Promise.all(asks)), upTo(60));
  } finally {
    DurableHost.prototype.accept = accept;
  }
  // Without pauses, it would be over 900.
  assert(travelled <= 500, `${travelled} events`);
});

Deno.test("the answers to very large events are hardly later than their turns", async () => {
  const cluster = new DurableCluster(), { host } = await cluster.startShop(20);
  const hot = host.node.actor("shop", "hot"), startMs = cluster.now();
  const text = "x".repeat(500_000);
  const asks = upTo(40).map(async (n) => {
    assert.equal(await hot.ask({ type: "cpu", n, text }), n);
    return cluster.now() - startMs;
  });
  const tookMs = await cluster.sim.settle(Promise.all(asks));
  assert.deepEqual(tookMs.filter((ms, n) => ms > 20.5 * n + 400), []);
});

Deno.test("the answers before a deletion arrive, although their actor has left the memory", async () => {
  const cluster = new DurableCluster({ delayMs: 80 });
  const { hot } = await cluster.startShop(20);
  const all = Promise.all([burst(hot, 6), hot.delete()]);
  assert.deepEqual((await cluster.sim.settle(all))[0], upTo(6));
});

Deno.test("a batch is answered in parts through a node that doesn't hold its actor", async () => {
  const cluster = new DurableCluster(), first = await cluster.startHost();
  const front = await cluster.startFront();
  let steps = 0;
  const busyOn = ({ node, compute }: any) =>
    node.host(
      "shop",
      createMachine({
        // Work keeps the actor with its first host.
        invoke: { src: fromCallback(() => {}) },
        on: {
          look: { actions: () => {} },
          cpu: {
            actions: reply(({ event }: any) => (steps++, compute(20), event.n)),
          },
        },
      } as any),
    );
  busyOn(first);
  const keys = [];
  for (const n of upTo(4)) keys.push(await cluster.reach(front, `${n}`));
  for (const _ of upTo(3)) busyOn(await cluster.startHost());
  await cluster.sim.advanceAsync(3_000);
  for (const key of keys) {
    const startMs = cluster.now(), one = key.ask({ type: "cpu" });
    const all = burst(key, 50);
    await cluster.sim.settle(one);
    assert(cluster.now() - startMs < 150);
    assert.deepEqual(await cluster.sim.settle(all), upTo(50));
  }
  assert.equal(steps, 4 * 51);
});

class Blocked extends Error {}

const shares = [
  ["one ask in 100 is", (n: number) => n % 100 === 50, 14],
  ["one ask in ten is", (n: number) => n % 10 === 5, 105],
  ["all but the first 100 are", (n: number) => n >= 100, 35],
] as const;

for (const [name, isBlocked, commitsMax] of someOf("shared commits", shares)) {
  Deno.test(`asks share commits although ${name} refused`, async () => {
    const cluster = new DurableCluster({ commitMs: 5 });
    const { node } = await cluster.startHost();
    const sell = assign({ sold: ({ context }: any) => context.sold + 1 });
    const answer = reply(({ context, event }: any) => {
      if (event.isBlocked) throw new Blocked(`No. ${event.n} is blocked`);
      return context.sold;
    });
    const on = { buy: { actions: [sell, answer] } };
    node.host("stock", createMachine({ context: { sold: 0 }, on } as any));
    const tea = node.actor("stock", "tea");
    await cluster.sim.settle(tea.snapshot());
    const buy = (n: number, isBlocked: boolean) =>
      tea.ask({ type: "buy", n, isBlocked }, n % 50 ? {} : { id: `${n}` })
        .catch((error: Error) => error.message);
    const buyAll = (ns: number[]) =>
      cluster.sim.settle(Promise.all(ns.map((n) => buy(n, isBlocked(n)))));
    let sold = 0;
    const expected = upTo(1_000)
      .map((n) => isBlocked(n) ? `No. ${n} is blocked` : ++sold);
    assert.deepEqual(await buyAll(upTo(1_000)), expected);
    assert(cluster.commits <= commitsMax, `${cluster.commits} commits`);
    // A refusal is stored under its id, like a reply.
    const withIds = upTo(20).map((n) => 50 * n);
    assert.deepEqual(await buyAll(withIds), withIds.map((n) => expected[n]));
    assert.equal(
      (await cluster.sim.settle<any>(tea.snapshot())).context.sold,
      sold,
    );
  });
}

Deno.test("steps that cost more than a commit hardly run again for a refusal", async () => {
  const cluster = new DurableCluster({ commitMs: 1 });
  const { node, compute } = await cluster.startHost();
  let steps = 0;
  const answer = reply(({ event }: any) => {
    steps++, compute(7);
    if (event.n % 5 === 3) throw new Blocked("no");
    return event.n;
  });
  node.host(
    "stock",
    createMachine({ on: { buy: { actions: answer } } } as any),
  );
  const asks = upTo(200).map((n) =>
    outcomeOf(node.actor("stock", "tea").ask({ type: "buy", n }))
  );
  const outcomes = await cluster.sim.settle(Promise.all(asks));
  assert.equal(tally(outcomes).answered, 160);
  assert(steps <= 205, `${steps} steps`);
});

Deno.test("asks fail together if the first step of their actor refuses", async () => {
  const cluster = new DurableCluster(), { node } = await cluster.startHost();
  let starts = 0;
  const context = () => {
    throw new Blocked(`start ${++starts}`);
  };
  node.host("stock", createMachine({ context, on: { buy: {} } }));
  const asks = upTo(3).map(() =>
    outcomeOf(node.actor("stock", "tea").ask({ type: "buy" }))
  );
  for (const outcome of await cluster.sim.settle(Promise.all(asks))) {
    assert.match(outcome, /start \d$/);
  }
});

Deno.test("a bug among refusals fails alone, and is reported once", async () => {
  const cluster = new DurableCluster(), { node } = await cluster.startHost();
  const answer = reply(({ event }: any) => {
    if (event.does === "refuse") throw new Blocked("no");
    return event.does === "crash" ? event.missing.field : 1;
  });
  node.host(
    "stock",
    createMachine({ on: { buy: { actions: answer } } } as any),
  );
  const all = ["refuse", "crash", "refuse", "refuse", "sell", "crash", "sell"];
  const asks = all.map((does) =>
    outcomeOf(node.actor("stock", "tea").ask({ type: "buy", does }))
  );
  const outcomes = await cluster.sim.settle(Promise.all(asks));
  assert.deepEqual(
    outcomes.map((it) => /answered|no$|field/.exec(it)?.[0]),
    ["no", "field", "no", "no", "answered", "field", "answered"],
  );
  assert.equal(tally(cluster.events.map(({ type }) => type)).actor_crashed, 2);
});
