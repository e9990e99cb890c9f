// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { fromHandlers, postpone, reply } from "rookery";
import { effectId, fromSteps } from "rookery/durable";
import { assign, createMachine, emit, fromPromise } from "xstate";
import { Actor } from "../../src/durable/actor/actor.ts";
import { OpenBatch } from "../../src/durable/actor/open_batch.ts";
import {
  rememberInLane,
  repeatedInLane,
} from "../../src/durable/format/lanes.ts";
import { LoadShedder } from "../../src/protocol/general/load_shedder.ts";
import { overloaded } from "../../src/durable/format/message.ts";
import { newBookkeeping } from "../../src/durable/format/record.ts";
import { Rig } from "../durable/activation_rig.ts";
import { someOf } from "../support/sim_scenario.ts";
import { outcomeOf, tally } from "./cluster.ts";
import { type Call, DurableCluster } from "./durable_cluster.ts";

const brief = { timeoutMs: 2_000 };

const answeredFrom = (calls: readonly Call[], fromMs: number) =>
  calls.filter(({ outcome, atMs }) => outcome === "answered" && atMs >= fromMs);

const longestMs = (calls: readonly Call[]) =>
  Math.max(...calls.map(({ tookMs }) => tookMs));

const outcomesFrom = (calls: readonly Call[], fromMs: number) =>
  new Set(calls.filter(({ atMs }) => atMs >= fromMs).map((it) => it.outcome));

Deno.test("the line gets short although 1,024 calls wait before any times out", async () => {
  const cluster = new DurableCluster(), { hot } = await cluster.startShop(2);
  const calls = await cluster.rush(
    1_250,
    9_000,
    (n) => hot.ask({ type: "cpu", n }),
  );
  const answered = answeredFrom(calls, 7_000);
  assert.deepEqual(outcomesFrom(calls, 0), new Set(["answered", "busy"]));
  assert(answered.length >= 900, `${answered.length} answers`);
  assert(longestMs(answered) < 700, `${longestMs(answered)} ms`);
});

Deno.test("one burst beyond 1,024 calls costs no call that was taken", async () => {
  const cluster = new DurableCluster(), { hot } = await cluster.startShop(2);
  const calls = await cluster.rush(
    3_000,
    600,
    (n) => hot.ask({ type: "cpu", n }),
  );
  const refused = calls.filter(({ outcome }) => outcome !== "answered");
  assert(refused.length > 0);
  assert.equal(Math.round(longestMs(refused)), 0);
});

Deno.test("the callers of several nodes share an overloaded actor", async () => {
  const cluster = new DurableCluster({ commitMs: 3 });
  const handles = [(await cluster.startShop(20)).hot];
  for (let n = 1; n < 4; n++) {
    handles.push(await cluster.reach(await cluster.startFront()));
  }
  const calls = await cluster.rush(
    200,
    10_000,
    (n) => handles[n % 4].ask({ type: "cpu", n }, brief),
  );
  const answered = answeredFrom(calls, 5_000);
  assert.deepEqual(outcomesFrom(calls, 5_000), new Set(["answered", "busy"]));
  assert(answered.length >= 220, `${answered.length} answers`);
  assert(longestMs(answered) < 700, `${longestMs(answered)} ms`);
  const shares = Object.values(tally(answered.map(({ n }) => `${n % 4}`)));
  assert(shares.length === 4 && Math.min(...shares) >= 20, `${shares}`);
});

Deno.test("an actor whose store is its bottleneck goes on answering", async () => {
  // It can answer 256 asks with each commit.
  const cluster = new DurableCluster({ commitMs: 500 });
  const { hot } = await cluster.startShop(0);
  const calls = await cluster.rush(
    1_000,
    8_000,
    (n) => hot.ask({ type: "cpu", n }, { timeoutMs: 2_200 }),
  );
  const { length } = answeredFrom(calls, 4_000);
  assert(length >= 0.8 * 8 * 256, `${length} answers`);
});

for (const type of someOf("floods", ["cpu", "work"])) {
  Deno.test(`sends, repeats and patient callers pass a flood of ${type}`, async () => {
    const cluster = new DurableCluster(), { hot } = await cluster.startShop(50);
    const first = () => hot.ask({ type, n: -1 }, { ...brief, id: "first" });
    await cluster.sim.settle(first());
    const calls = await cluster.rush(80, 10_000, async (n) => {
      if (n % 40 === 0) return hot.send({ type, n });
      if (n % 40 === 1) return assert.equal(await first(), 0);
      const timeoutMs = n % 40 === 2 ? 60_000 : n % 40 === 3 ? Infinity : 2_000;
      await hot.ask({ type, n }, { timeoutMs });
    });
    const spared = calls.filter(({ n }) => n % 40 < 4);
    assert.deepEqual(outcomesFrom(spared, 0), new Set(["answered"]));
    assert.deepEqual(outcomesFrom(calls, 6_000), new Set(["answered", "busy"]));
    const sold = await cluster.sim.settle<any>(hot.ask({ type: "look" }));
    const lost = spared.filter(({ n }) => n % 40 !== 1 && !sold.includes(n));
    assert.deepEqual(lost, []);
  });
}

Deno.test("a postponed ask keeps its place once a retry has joined it", async () => {
  const cluster = new DurableCluster(), { hot } = await cluster.startShop(100);
  const ask = (n: number, timeoutMs: number) =>
    outcomeOf(hot.ask({ type: "work", n }, { timeoutMs, id: `${n}` }));
  const firsts = Array.from({ length: 40 }, (_, n) => ask(n, 2_000));
  await cluster.sim.advanceAsync(200);
  assert.equal(await cluster.sim.settle(ask(38, 60_000)), "answered");
  const outcomes = await Promise.all(firsts);
  assert.deepEqual(outcomes.slice(37), ["busy", "timeout", "busy"]);
});

Deno.test("after a move, postponed asks still get busy in time, unless a retry has joined them", async () => {
  const cluster = new DurableCluster();
  const { host, hot } = await cluster.startShop(200);
  const next = await cluster.startHost();
  next.node.host("shop", cluster.shop(next.compute, 200));
  const ask = (n: number, timeoutMs: number) =>
    outcomeOf(hot.ask({ type: "work", n }, { timeoutMs, id: `${n}` }));
  const firsts = Array.from({ length: 22 }, (_, n) => ask(n, 3_000));
  await cluster.sim.advanceAsync(200);
  const retry = ask(20, 60_000);
  await cluster.sim.advanceAsync(200);
  await cluster.sim.settle(host.node.stop());
  assert.equal(await cluster.sim.settle(retry), "answered");
  const outcomes = await cluster.sim.settle(Promise.all(firsts));
  assert.deepEqual(outcomes.slice(19), ["busy", "timeout", "busy"]);
});

Deno.test("a refusal says that the actor is busy, and hasn't processed the ask", async () => {
  const cluster = new DurableCluster(), { hot } = await cluster.startShop(100);
  const asks = Array.from(
    { length: 40 },
    (_, n) => hot.ask({ type: "cpu", n }, brief),
  );
  const { reason } = (await cluster.sim.settle<any>(Promise.allSettled(asks)))
    .at(-1);
  assert.equal(reason.code, "busy");
  assert.match(reason.message, /^shop\/hot is busy.*hasn't processed this one/);
});

Deno.test("the busy of a nested ask doesn't reach the outer caller as busy", async () => {
  const cluster = new DurableCluster();
  const { host: { node }, front } = await cluster.startShop(100);
  const buy = () => node.actor("shop", "hot").ask({ type: "work" }, brief);
  node.host(
    "chart",
    createMachine({ on: { buy: { actions: reply(buy) } } } as any),
  );
  node.host("handlers", fromHandlers({ context: {}, work: { buy } }));
  await cluster.sim.advanceAsync(1_000);
  const asks = Array.from(
    { length: 60 },
    (_, n) =>
      outcomeOf(
        front.actor(n % 2 ? "chart" : "handlers", `${n}`).ask({ type: "buy" }),
      ),
  );
  const outcomes = await cluster.sim.settle(Promise.all(asks));
  assert(!outcomes.includes("busy"), JSON.stringify(tally(outcomes)));
  for (const last of outcomes.slice(-2)) assert.match(last, /is busy/);
});

type Ask = (id?: string) => Promise<unknown>;

/** Logic that asks once, and whether that ask is exempt in a durable actor. */
const callers: Record<string, [(ask: Ask) => any, boolean]> = {
  "its effectId": [
    (ask) => fromPromise(({ self }) => ask(effectId(self))),
    true,
  ],
  "a step's id": [
    (ask) => fromSteps(({ step }) => step("ask", ({ id }) => ask(id))),
    true,
  ],
  "an id of its own, in a later step": [
    (ask) =>
      fromSteps(async ({ step }) => {
        await step("first", () => 1);
        await step("ask", () => ask(crypto.randomUUID()));
      }),
    true,
  ],
  "no id": [(ask) => fromPromise(() => ask()), false],
};

const stores = { durable: {}, saved: { store: { everyMs: 1_000 } } };

for (
  const [type, shopOptions] of someOf(
    "asks of work",
    [["cpu", {}], ["work", {}], ["work", { store: false }]] as const,
  )
) {
  Deno.test(`only durable work with an id is never refused: ${type} ${JSON.stringify(shopOptions)}`, async () => {
    const cluster = new DurableCluster();
    const { hot } = await cluster.startShop(50, shopOptions);
    const { node } = await cluster.startHost();
    const outcomes: Record<string, string[]> = {};
    const expected: Record<string, boolean> = {}, types: string[] = [];
    for (const [kind, options] of Object.entries(stores)) {
      for (const [name, [logicOf, isExempt]] of Object.entries(callers)) {
        const label = `${kind}: ${name}`, own: string[] = outcomes[label] = [];
        const src = logicOf(async (id) => {
          const shop = node.actor("shop", "hot");
          own.push(
            await outcomeOf(shop.ask({ type, n: -1 }, { ...brief, id })),
          );
        });
        const states = {
          idle: { on: { go: "asking" } },
          asking: { invoke: { src } },
        };
        const order = `order${types.length}`;
        node.host(order, createMachine({ initial: "idle", states }), options);
        types.push(order);
        expected[label] = isExempt && kind === "durable";
      }
    }
    await cluster.reach(node);
    for (let n = 0; n < 4 * types.length; n++) {
      void cluster.sleep(5_000 + 150 * (n + cluster.chance())).then(() =>
        node.actor(types[n % types.length], `${n}`).send({ type: "go" })
      );
    }
    await cluster.rush(160, 10_000, (n) => hot.ask({ type, n }, brief));
    await cluster.sim.advanceAsync(3_000);
    const spared = Object.entries(outcomes).map(([label, all]) => {
      assert.equal(all.length, 4);
      return [label, all.every((it) => it === "answered")];
    });
    assert.deepEqual(Object.fromEntries(spared), expected);
  });
}

Deno.test("a page's refusal stays busy however long later replies are, and only its program can try again", () => {
  const bookkeeping = newBookkeeping("1");
  const place = (n: number, first = 1) => ({ from: "~lane.buy", n, first });
  const long = { type: "reply", value: "x".repeat(70_000) } as const;
  const byHand = { ...place(1), isByHand: true } as const;
  rememberInLane(bookkeeping, place(1), overloaded);
  rememberInLane(bookkeeping, place(2), long);
  rememberInLane(bookkeeping, place(3), long);
  assert.equal(repeatedInLane(bookkeeping, place(1)), overloaded);
  assert.equal(repeatedInLane(bookkeeping, byHand), undefined);
  rememberInLane(bookkeeping, place(4, 4), long);
  assert.equal(repeatedInLane(bookkeeping, byHand), undefined);
});

Deno.test("a refusal is stored if its message may arrive again", () => {
  const stored = (isRepeated: boolean, count: number) => {
    const actor = new Actor("m/1", new Rig().host, () => true);
    const turnOf = (ns: number[], more: object) => {
      const messages = ns.map((n) => ({
        n,
        event: { type: "add" },
        isRequest: true,
      }));
      const batch = new OpenBatch({
        to: "m/1",
        from: "caller",
        messages,
        isRepeated,
      }, {} as never);
      const items = messages.map((message, at) => (
        {
          type: "message",
          message,
          batch,
          at,
          atMs: 0,
          ...at === 0 && more,
        } as const
      ));
      const turn = actor.step({ items, isDue: false, unseen: undefined })!;
      if (turn.append) actor.accepted(turn.append, undefined);
      actor.restore();
      return turn.answers[0]!.outcome;
    };
    actor.restore();
    turnOf([1], {});
    assert.deepEqual(
      turnOf([2, 3].slice(0, count), { shedBy: new LoadShedder("shop") }),
      overloaded,
    );
    return turnOf([2], {});
  };
  assert.deepEqual(stored(true, 1), overloaded);
  assert.deepEqual(stored(false, 2), overloaded);
  // The only delivery of a message needs no commit for its refusal.
  assert.deepEqual(stored(false, 1), { type: "reply", value: "2" });
});

Deno.test("steps that are undone don't end the flood of a postponed event", async () => {
  const cluster = new DurableCluster(), { node } = await cluster.startHost();
  const fail = assign(() => assert.fail("refused"));
  node.host(
    "shop",
    createMachine({
      initial: "idle",
      on: {
        order: postpone,
        fail: { actions: fail },
        look: { actions: () => {} },
      },
      states: {
        idle: { on: { order: "busy" } },
        busy: { after: { 100: "idle" } },
      },
    } as any),
  );
  const hot = await cluster.reach(node);
  const calls = await cluster.rush(
    40,
    8_000,
    (n) => hot.ask({ type: n % 4 ? "order" : "fail" }, brief),
  );
  const orders = calls.filter(({ n }) => n % 4);
  assert.deepEqual(outcomesFrom(orders, 5_000), new Set(["answered", "busy"]));
  assert(longestMs(answeredFrom(orders, 5_000)) < 700);
});

const obstacles = {
  "1,024 calls wait": (_: DurableCluster, lot: any) => {
    for (let n = 0; n < 1_024; n++) void lot.ask({ type: "bid" });
  },
  "earlier events outlast its timeout": (_: DurableCluster, lot: any) => {
    for (let n = 0; n < 600; n++) lot.send({ type: "slow" });
  },
};

for (const [name, obstruct] of someOf("obstacles", Object.entries(obstacles))) {
  Deno.test(`a listener gets onMissed if it registers late, since ${name}`, async () => {
    const cluster = new DurableCluster();
    const { node, compute } = await cluster.startHost();
    const on = {
      bid: { actions: () => {} },
      slow: { actions: reply((_: any): any => compute(50)) },
      close: { actions: emit({ type: "closed" }) },
    };
    node.host("lot", createMachine({ on } as any));
    const lot = node.actor("lot", "1"), heard: string[] = [];
    await cluster.sim.settle(lot.ask({ type: "bid" }));
    obstruct(cluster, lot);
    lot.on("closed", () => heard.push("closed"), {
      onMissed: () => heard.push("missed"),
    });
    lot.send({ type: "close" });
    await cluster.sim.advanceAsync(45_000);
    await cluster.sim.settle(lot.ask({ type: "close" }));
    await cluster.sim.advanceAsync(1_000);
    assert.deepEqual(heard, ["missed", "closed"]);
  });
}

Deno.test("timers run while a caller of a node with too many deliveries retries at once", async () => {
  const cluster = new DurableCluster(), { sim } = cluster;
  const { host: { node } } = await cluster.startShop(0);
  const ask = (key: string, timeoutMs: number) =>
    outcomeOf(node.actor("shop", key).ask({ type: "cpu" }, { timeoutMs }));
  cluster.commitMs = 1_500;
  for (let n = 0; n < 1_600; n++) void ask(`key ${n}`, 60_000);
  await sim.advanceAsync(2_600);
  let refusals = 0;
  const insist = async () => {
    while (refusals < 2_000 && await ask("late", 1_000) === "busy") refusals++;
  };
  void insist();
  await sim.advanceAsync(100);
  assert(refusals > 0 && refusals <= 10, `${refusals} refusals`);
});

Deno.test("a local caller that retries a hot key's busy at once waits for a timer", async () => {
  const cluster = new DurableCluster(), { node } = await cluster.startHost();
  node.host("shop", cluster.shop(() => {}, 100));
  const hot = await cluster.reach(node);
  const ask = (n: number) => hot.ask({ type: "work", n }, { timeoutMs: 1_000 });
  let attempts = 0;
  await cluster.rush(50, 4_000, async (n) => {
    if (n < 140 || n > 142) return await ask(n);
    while (++attempts < 2_000 && await outcomeOf(ask(n)) === "busy");
  });
  assert(attempts > 3 && attempts < 500, `${attempts} attempts`);
});
