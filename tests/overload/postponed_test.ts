// Overload of an actor whose work awaits, so that its asks wait as postponed events.
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { fromHandlers, postpone } from "rookery";
import { assign, createMachine, raise } from "xstate";
import { isFullRun, someOf } from "../support/sim_scenario.ts";
import {
  addressOf,
  type Cluster,
  type Kind,
  kinds,
  outcomeOf,
  paced,
  startCluster,
  tally,
} from "./cluster.ts";

/** An ordinary run has one of the kinds. */
function testKinds(
  sentence: string,
  test: (cluster: Cluster, kind: Kind) => Promise<void>,
  among = kinds,
) {
  for (const kind of someOf(sentence, among)) {
    Deno.test(`${sentence} (${kind})`, async () => {
      await test(await startCluster(), kind);
    });
  }
}

const work = (n: number) => ({ type: "work", n });

testKinds(
  "at twice its rate, an actor answers half, and runs no other ask",
  async (cluster, kind) => {
    const [shop] = await cluster.run(kind, cluster.shop(100));
    const outcomes = await paced(
      cluster,
      300,
      50,
      (n) => shop.ask(work(n), { timeoutMs: 2_000 }),
    );
    assert.deepEqual(tally(outcomes.slice(200)), { answered: 50, busy: 50 });
    const answered = [...outcomes.keys()].filter((n) =>
      outcomes[n] === "answered"
    );
    assert.deepEqual(cluster.effects, answered);
  },
);

testKinds(
  "asks with ids don't block an actor after a rush, and a refused id is free",
  async (cluster, kind) => {
    const [shop] = await cluster.run(kind, cluster.shop(500));
    const order = (n: number) =>
      shop.ask(work(n), { id: `order ${n}`, timeoutMs: 10_000 });
    const outcomes = await paced(cluster, 300, 33, order);
    assert.deepEqual(Object.keys(tally(outcomes)), ["answered", "busy"]);
    const look = shop.ask({ type: "look" }, { timeoutMs: 1_200 });
    assert.equal(await cluster.sim.settle(outcomeOf(look)), "answered");
    assert(!cluster.effects.includes(299));
    await cluster.sim.settle(order(299));
    assert.equal(cluster.effects.at(-1), 299);
  },
);

testKinds(
  "an actor forgets a flood, and then serves a burst that needs most of its time",
  async (cluster, kind) => {
    const [shop] = await cluster.run(kind, cluster.shop(100));
    const buy = (n: number) => shop.ask(work(n), { timeoutMs: 3_000 });
    assert((await paced(cluster, 240, 30, buy)).includes("busy"));
    await cluster.sim.advanceAsync(1_000);
    assert.deepEqual(tally(await paced(cluster, 25, 0, buy)), { answered: 25 });
  },
);

testKinds(
  "patient callers are all served in their order, beside impatient ones",
  async (cluster, kind) => {
    const [shop] = await cluster.run(kind, cluster.shop(20));
    const count = isFullRun ? 900 : 300;
    const outcomes = await paced(cluster, count, 2, (n) => {
      if (n % 50 === 0) void outcomeOf(shop.ask(work(-1), { timeoutMs: 400 }));
      return shop.ask(work(n), { timeoutMs: 22 * count });
    });
    assert.deepEqual(tally(outcomes), { answered: count });
    assert.deepEqual(cluster.effects.filter((n) => n >= 0), [
      ...outcomes.keys(),
    ]);
  },
);

testKinds(
  "callers for a free seat are served beside a contested one",
  async (cluster, kind) => {
    const isHeld = ({ context, event }: any) => context[event.seat];
    const [hall] = await cluster.run(
      kind,
      createMachine({
        context: { A: false, B: false },
        on: {
          book: [
            { ...postpone, guard: isHeld },
            {
              actions: [
                assign(({ event }) => ({ [event.seat]: true })),
                raise(
                  ({ event }: any) => ({ type: "free", seat: event.seat }),
                  {
                    delay: 200,
                  },
                ),
              ],
            },
          ],
          free: { actions: assign(({ event }) => ({ [event.seat]: false })) },
        },
      } as any),
    );
    const book = (seat: string) =>
      outcomeOf(hall.ask({ type: "book", seat }, { timeoutMs: 2_000 }));
    const forA: Promise<string>[] = [];
    const outcomes = await paced(cluster, 200, 50, async (n) => {
      forA.push(book("A"));
      if (n % 60 !== 59) return;
      assert.deepEqual(await Promise.all([book("B"), book("B")]), [
        "answered",
        "answered",
      ]);
    });
    assert.deepEqual(tally(outcomes), { answered: 200 });
    assert(!(await cluster.sim.settle(Promise.all(forA))).includes("busy"));
  },
);

testKinds(
  "asks that wait long for an approval aren't refused, also in a second round",
  async (cluster, kind) => {
    const { sim } = cluster, shipped: number[] = [];
    const [desk] = await cluster.run(
      kind,
      createMachine({
        initial: "closed",
        on: { order: postpone, close: ".closed" },
        states: {
          closed: { on: { approve: "open" } },
          open: {
            on: {
              order: {
                target: "shipping",
                actions: ({ event }) => shipped.push(event.n),
              },
            },
          },
          shipping: { after: { 100: "open" } },
        },
      }),
    );
    const order = (n: number, timeoutMs: number) =>
      desk.ask({ type: "order", n }, { timeoutMs, id: `order ${n}` });
    for (const first of [0, 30]) {
      const waitMs = isFullRun && first === 0 ? 3_600_000 : 30_000;
      void cluster.sleep(waitMs).then(() => desk.send({ type: "approve" }));
      const asks = Array.from(
        { length: 30 },
        (_, n) => outcomeOf(order(first + n, n % 2 ? 5_000 : waitMs + 5_000)),
      );
      await sim.advanceAsync(waitMs + 5_000);
      assert.deepEqual(tally(await Promise.all(asks)), {
        answered: 15,
        timeout: 15,
      });
      await sim.settle(order(first + 29, 5_000));
      assert.equal(shipped.length, first + 30);
      await sim.settle(desk.ask({ type: "close" }));
    }
  },
);

testKinds(
  "callers behind a slow start are all served",
  async (cluster, kind) => {
    const [shop] = await cluster.run(
      kind,
      cluster.shop((n) => n < 6 ? 1_000 : 5),
    );
    const outcomes = await paced(
      cluster,
      320,
      25,
      (n) => shop.ask(work(n), { timeoutMs: 10_000 }),
    );
    assert.deepEqual(tally(outcomes), { answered: 320 });
  },
);

testKinds(
  "callers who come back for work that is longer than their timeout are served",
  async (cluster, kind) => {
    const [shop] = await cluster.run(kind, cluster.shop(8_000));
    const buy = async (n: number): Promise<unknown> => {
      const ask = shop.ask(work(n), { timeoutMs: 5_000, id: `order ${n}` });
      return await outcomeOf(ask) === "timeout" ? buy(n) : ask;
    };
    assert.deepEqual(tally(await paced(cluster, 12, 4_000, buy)), {
      answered: 12,
    });
    assert.equal(cluster.effects.length, 12);
  },
);

testKinds(
  "a flood costs no send, no repeat and no order",
  async (cluster, kind) => {
    const { sim, effects } = cluster;
    const [shop] = await cluster.run(kind, cluster.shop(100));
    const first = () => shop.ask(work(-1), { timeoutMs: 2_000, id: "first" });
    await sim.settle(first());
    const repeats: Promise<string>[] = [];
    const outcomes = await paced(cluster, 300, 30, async (n) => {
      if (n % 10 === 5) repeats.push(outcomeOf(first()));
      if (n % 10 === 0) return void shop.send(work(n));
      await shop.ask(work(n), {
        timeoutMs: 2_000,
        ...n % 2 && { id: `order ${n}` },
      });
    });
    await sim.advanceAsync(5_000);
    assert.deepEqual(tally(await Promise.all(repeats)), { answered: 30 });
    assert.deepEqual(Object.keys(tally(outcomes)), ["answered", "busy"]);
    const answered = [...outcomes.keys()].filter((n) =>
      outcomes[n] === "answered"
    );
    assert.deepEqual(effects, [-1, ...answered]);
  },
);

testKinds(
  "an ask that a retry has joined keeps its place",
  async (cluster, kind) => {
    const [shop] = await cluster.run(kind, cluster.shop(100));
    const order = (n: number) =>
      shop.ask(work(n), { timeoutMs: 3_000, id: `order ${n}` });
    // The first event causes a save at once, whose asks would keep their places anyway.
    await cluster.sim.settle(order(-1));
    await cluster.sim.advanceAsync(400);
    const retry = cluster.sleep(1_000).then(() => outcomeOf(order(59)));
    const outcomes = await paced(cluster, 60, 0, order);
    assert.equal(outcomes[58], "busy");
    assert.equal(await cluster.sim.settle(retry), "answered");
    assert.equal(cluster.effects.at(-1), 59);
  },
);

testKinds(
  "a line that reaches postponedMax before any timeout stays short too",
  async (cluster, kind) => {
    const { now } = cluster, waitsMs: number[] = [];
    const [shop] = await cluster.run(kind, cluster.shop(100), ["hot"], {
      postponedMax: 20,
    });
    const outcomes = await paced(cluster, 300, 50, async (n) => {
      const sentMs = now();
      await shop.ask(work(n), { timeoutMs: 60_000 });
      if (n >= 200) waitsMs.push(now() - sentMs);
    });
    assert.deepEqual(tally(outcomes.slice(200)), { answered: 50, busy: 50 });
    assert(Math.max(...waitsMs) <= 650, `${Math.max(...waitsMs)} ms`);
  },
);

testKinds(
  "a burst beyond postponedMax loses only what doesn't fit",
  async (cluster, kind) => {
    const [shop] = await cluster.run(kind, cluster.shop(100), ["hot"], {
      postponedMax: 50,
    });
    const outcomes = await paced(
      cluster,
      100,
      10,
      (n) => shop.ask(work(n), { timeoutMs: 60_000 }),
    );
    assert(tally(outcomes).answered! >= 60, JSON.stringify(tally(outcomes)));
  },
);

testKinds(
  "postponed asks keep their deadlines when their key moves",
  async (cluster, kind) => {
    const { sim } = cluster, logic = cluster.shop(100);
    const [shop] = await cluster.run(kind, logic);
    const next = await cluster.startHost("10.0.0.3");
    const order = (n: number) =>
      shop.ask(work(n), { timeoutMs: 6_000, ...n % 2 && { id: `order ${n}` } });
    // The first event causes a save at once, whose asks would keep their places.
    await sim.settle(shop.ask({ type: "cpu", n: -1 }));
    cluster.effects.length = 0;
    await sim.advanceAsync(3_400);
    const outcomes = Promise.all(
      Array.from({ length: 100 }, (_, n) => outcomeOf(order(n))),
    );
    await sim.advanceAsync(1_000);
    next.host("shop", logic, { store: kind === "saved" && { everyMs: 1_000 } });
    await sim.advanceAsync(500);
    await sim.settle(cluster.host.stop());
    assert(cluster.effects.length < 40, "The key has moved too late");
    const { answered, busy, ...others } = tally(await sim.settle(outcomes));
    await sim.advanceAsync(5_000);
    assert.deepEqual(others, {});
    assert(answered! >= 50 && busy! >= 40, `${answered} and ${busy}`);
    assert.equal(cluster.effects.length, answered);
  },
  ["memory", "saved"],
);

testKinds(
  "an actor with several types of work keeps their lines short together",
  async (cluster, kind) => {
    const { now, sleep } = cluster, waitsMs: number[] = [];
    const each = ({ step }: any) => step("wait", () => sleep(100));
    const [shop] = await cluster.run(
      kind,
      fromHandlers({ context: {}, work: { a: each, b: each, c: each } }),
    );
    await paced(cluster, 450, 40, async (n) => {
      const sentMs = now();
      await shop.ask({ type: "abc"[n % 3] }, { timeoutMs: 3_000 });
      if (n >= 300) waitsMs.push(now() - sentMs);
    });
    assert(waitsMs.length >= 55, `${waitsMs.length} of 60 answers`);
    assert(Math.max(...waitsMs) <= 750, `${Math.max(...waitsMs)} ms`);
  },
);

testKinds(
  "the time in which an ask waits for its actor to start counts",
  async (cluster, kind) => {
    const { front, sim, effects } = cluster;
    await cluster.run("named", createMachine({}), ["other"]);
    const shop = front.actor(...addressOf(kind, "hot"));
    const outcomes = Promise.all(
      Array.from(
        { length: 100 },
        (_, n) => outcomeOf(shop.ask(work(n), { timeoutMs: 8_000 })),
      ),
    );
    await sim.advanceAsync(2_000);
    await cluster.run(kind, cluster.shop(100));
    const { answered, busy: _, ...others } = tally(await sim.settle(outcomes));
    assert.deepEqual(others, {});
    assert.equal(effects.length, answered);
  },
  ["named", "memory"],
);

testKinds(
  "reads are never refused because of a flood of work",
  async (cluster, kind) => {
    const [shop] = await cluster.run(kind, cluster.shop(100));
    const reads: Promise<string>[] = [], within = { timeoutMs: 3_000 };
    const outcomes = await paced(cluster, 250, 40, (n) => {
      reads.push(outcomeOf(shop.ask({ type: "look" }, within)));
      return shop.ask(work(n), within);
    });
    assert(outcomes.includes("busy"));
    assert.deepEqual(
      tally(await cluster.sim.settle(Promise.all(reads.slice(150)))),
      {
        answered: 100,
      },
    );
  },
);

testKinds(
  "a flood in one region doesn't refuse a burst for another",
  async (cluster, kind) => {
    const region = (type: string) => ({
      initial: "idle",
      states: {
        idle: { on: { [type]: "working" } },
        working: { on: { [type]: postpone }, after: { 100: "idle" } },
      },
    });
    const [desk] = await cluster.run(
      kind,
      createMachine({
        type: "parallel",
        states: { a: region("a"), b: region("b") },
      }),
    );
    const ask = (type: string) => desk.ask({ type }, { timeoutMs: 3_000 });
    const burst = cluster.sleep(7_000).then(() =>
      Promise.all(Array.from({ length: 25 }, () => outcomeOf(ask("b"))))
    );
    assert((await paced(cluster, 250, 40, () => ask("a"))).includes("busy"));
    assert.deepEqual(tally(await burst), { answered: 25 });
  },
);

testKinds(
  "a slow moment costs a pool of workers only the items of that moment",
  async (cluster, kind) => {
    const { now, sim } = cluster, outcomes: string[] = [];
    let slowFromMs = Infinity, next = 0;
    const stepMs = () =>
      now() > slowFromMs && now() < slowFromMs + 6_000 ? 400 : 100;
    const [shop] = await cluster.run(kind, cluster.shop(stepMs));
    slowFromMs = now() + 3_000;
    const worker = async () => {
      while (next < 200) {
        outcomes.push(
          await outcomeOf(shop.ask(work(next++), { timeoutMs: 5_000 })),
        );
      }
    };
    await sim.settle(Promise.all(Array.from({ length: 20 }, worker)));
    assert(tally(outcomes).answered! >= 160, JSON.stringify(tally(outcomes)));
  },
);

Deno.test("timers run while a local caller retries at once after busy", async () => {
  const cluster = await startCluster({ isLocal: true });
  const [shop] = await cluster.run("named", cluster.shop(100));
  const ask = () => shop.ask(work(0), { timeoutMs: 1_000 });
  let attempts = 0;
  const insist = async () => {
    while (++attempts < 2_000 && await outcomeOf(ask()) === "busy");
  };
  const outcomes = await paced(
    cluster,
    200,
    20,
    (n) => n === 150 ? Promise.all([insist(), insist(), insist()]) : ask(),
  );
  assert.equal(outcomes[150], "answered");
  assert(attempts > 3 && attempts < 500, `${attempts} attempts`);
});

for (const slowMs of someOf("first turns", [0, 1_500])) {
  Deno.test(`a saved actor never processes a refused ask after a crash, with ${slowMs} ms before its first turn`, async () => {
    const cluster = await startCluster(), { sim, effects } = cluster;
    const logic = cluster.shop((n) => n === 0 ? 100 + slowMs : 100);
    const hostAt = async (address: string) =>
      (await cluster.startHost(address)).host("shop", logic, {
        store: { everyMs: 1_000 },
      });
    await hostAt("10.0.0.3");
    await sim.advanceAsync(3_000);
    const shop = cluster.front.actor("shop", "hot");
    const order = (n: number) =>
      outcomeOf(shop.ask(work(n), { timeoutMs: 3_500, id: `order ${n}` }));
    await sim.settle(order(-1));
    await sim.advanceAsync(400);
    const outcomes = Promise.all(
      Array.from({ length: 60 }, (_, n) => order(n)),
    );
    await sim.advanceAsync(3_480);
    sim.network.host("10.0.0.3").kill();
    await hostAt("10.0.0.4");
    await sim.advanceAsync(30_000);
    await sim.settle(shop.snapshot());
    await sim.advanceAsync(5_000);
    const all = await outcomes;
    assert.deepEqual(effects.filter((n) => all[n] === "busy"), []);
    // A save that was made before the line moved has the asks for good.
    assert.equal(all[59] === "busy", slowMs === 0);
    const { length } = effects;
    assert.equal(await sim.settle(order(59)), "answered");
    assert.deepEqual(effects.slice(length), slowMs === 0 ? [59] : []);
  });
}

for (const end of someOf("ends of a moved line", [
  "an orderly stop",
  "a crash after their timeout",
])) {
  Deno.test(`a saved actor keeps the asks with ids of a line that has moved, through ${end}`, async () => {
    const cluster = await startCluster(), { sim } = cluster;
    const note = assign(({ context, event }: any) => ({
      owners: [...context.owners, event.n],
    }));
    const logic = createMachine({
      context: { owners: [] },
      initial: "free",
      states: {
        free: { on: { take: { target: "held", actions: note } } },
        held: { on: { take: postpone, give: "free" } },
      },
    } as any);
    const hostAt = async (address: string) => {
      const node = await cluster.startHost(address);
      node.host("lock", logic, { store: { everyMs: 1_000 } });
      return node;
    };
    const first = await hostAt("10.0.0.3");
    await sim.advanceAsync(3_000);
    const lock = cluster.front.actor("lock", "door");
    const take = (n: number) =>
      outcomeOf(
        lock.ask({ type: "take", n }, { timeoutMs: 5_000, id: `take ${n}` }),
      );
    const give = () => sim.settle(lock.ask({ type: "give" }));
    await sim.settle(take(0));
    await sim.advanceAsync(300);
    const outcomes = Promise.all([1, 2, 3].map(take));
    await sim.advanceAsync(100);
    await give();
    await sim.advanceAsync(2_000);
    if (end === "an orderly stop") await sim.settle(first.stop());
    // No retry brings the events again.
    await sim.settle(outcomes);
    await sim.advanceAsync(3_000);
    sim.network.host("10.0.0.3").kill();
    await hostAt("10.0.0.4");
    await sim.advanceAsync(30_000);
    await give();
    await give();
    const { context } = await sim.settle<any>(lock.snapshot());
    assert.deepEqual(context.owners, [0, 1, 2, 3]);
  });
}

Deno.test("the busy of a nested ask doesn't reach the outer caller as busy", async () => {
  const cluster = await startCluster(), { front, host, sim } = cluster;
  const [shop] = await cluster.run("memory", cluster.shop(100));
  const actions = ({ event }: any) =>
    event.reply(shop.ask(work(event.n), { timeoutMs: 1_000 }));
  front.spawn("gateway", createMachine({ on: { work: { actions } } }));
  const asks = Array.from(
    { length: 20 },
    (_, n) => host.actor("gateway").ask(work(n)).catch((error: any) => error),
  );
  const error = (await sim.settle(Promise.all(asks))).at(-1);
  assert.match(error.message, /^The reply has failed: shop\/hot is busy/);
  assert.deepEqual([error.code, error.isActorFull], [undefined, undefined]);
});

/** Places durable orders, each of which asks the stock in a step, with the step's id. Resolves to how many have ended. */
async function placeOrders(count: number, gapMs: number, visitors: number) {
  const cluster = await startCluster({ isLocal: true });
  const { host, sim, chance } = cluster;
  const [stock] = await cluster.run(
    "memory",
    cluster.shop(() => 250 + 500 * chance()),
  );
  const failures = new Set<string>();
  let ended = 0;
  host.host(
    "order",
    fromHandlers({
      context: {},
      work: {
        async place({ step }) {
          await step("reserve", ({ id }: any) => {
            const ask = stock.ask(work(0), { id });
            void outcomeOf(ask).then((outcome) => failures.add(outcome));
            return ask;
          });
          ended++;
        },
      },
    }),
  );
  for (let n = 0; n < visitors; n++) {
    sim.clock.setTimeout(() => outcomeOf(stock.ask(work(1))), 100 * n);
  }
  for (let n = 0; n < count; n++) {
    const place = () => host.actor("order", `${n}`).send({ type: "place" });
    sim.clock.setTimeout(place, 20_000 + n * gapMs);
  }
  for (let s = 0; s < 700 && ended < count; s++) await sim.advanceAsync(1_000);
  assert(!failures.has("busy"));
  return ended;
}

Deno.test("a batch of durable orders that ask one actor ends, and none is refused", async () => {
  const count = isFullRun ? 300 : 60;
  assert.equal(await placeOrders(count, 0, 0), count);
});

Deno.test("durable orders wait for an actor that refuses its other callers", async () => {
  assert.equal(await placeOrders(20, 2_000, 700), 20);
});
