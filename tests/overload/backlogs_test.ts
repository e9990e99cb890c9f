// Overload of actors that compute, so that their asks wait in a connection, or in the queue between the actors of a node.
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { fromHandlers, postpone } from "rookery";
import { assign, createMachine, fromPromise } from "xstate";
import { someOf } from "../support/sim_scenario.ts";
import {
  type Cluster,
  outcomeOf,
  paced,
  startCluster,
  tally,
} from "./cluster.ts";

const cpu = (n: number) => ({ type: "cpu", n }), within = { timeoutMs: 2_000 };
const upTo = (length: number) => Array.from({ length }, (_, n) => n);
const on = (type: string, actions: any) => ({ [type]: { actions } });

function testKinds(
  sentence: string,
  test: (cluster: Cluster, kind: any) => Promise<void>,
) {
  for (const kind of someOf(sentence, ["named", "memory", "saved"])) {
    Deno.test(`${sentence} (${kind})`, async () => {
      await test(await startCluster(), kind);
    });
  }
}

testKinds(
  "a hot actor runs only the asks that it answers, and its repeats get their answer",
  async (cluster, kind) => {
    const [shop] = await cluster.run(kind, cluster.shop(20));
    const first = () => shop.ask(cpu(-1), { ...within, id: "first" });
    await cluster.sim.settle(first());
    const outcomes = await paced(cluster, 800, 7, async (n) => {
      if (n % 20 === 0) shop.send(cpu(n));
      else if (n % 20 === 10 && n > 500) assert.equal(await first(), 1);
      else await shop.ask(cpu(n), within);
    });
    assert.deepEqual(Object.keys(tally(outcomes)), ["answered", "busy"]);
    const isRepeat = (n: number) => n % 20 === 10 && n > 500;
    assert(upTo(800).filter(isRepeat).every((n) => outcomes[n] === "answered"));
    const run = upTo(800).filter((n) =>
      outcomes[n] === "answered" && !isRepeat(n)
    );
    assert.deepEqual(cluster.effects, [-1, ...run]);
    assert(run.length >= 280, `${run.length} answers`);
  },
);

testKinds(
  "asks to a cold and to a warm actor aren't refused because of a hot one",
  async (cluster, kind) => {
    const [hot, warm, cold] = await cluster.run(kind, cluster.shop(20), [
      "hot",
      "warm",
      "cold",
    ]);
    const warmAsks: Promise<string>[] = [], coldAsks: Promise<string>[] = [];
    const outcomes = await paced(cluster, 1_000, 8, (n) => {
      if (n % 6 === 0) warmAsks.push(outcomeOf(warm.ask(cpu(n), within)));
      coldAsks.push(
        outcomeOf(
          cold.ask({ type: "look" }, { timeoutMs: n % 2 ? 2_000 : 1_000 }),
        ),
      );
      return hot.ask(cpu(n), within);
    });
    assert(tally(outcomes).busy! > 500);
    for (const asks of [warmAsks, coldAsks]) {
      const all = await cluster.sim.settle(Promise.all(asks));
      assert.equal(tally(all).busy, undefined);
      assert.deepEqual(
        new Set(all.slice(all.length / 2)),
        new Set(["answered"]),
      );
    }
  },
);

for (const keys of someOf("equal keys", [3, 12, 300])) {
  Deno.test(`a node that ${keys} equal keys overload together goes on answering`, async () => {
    const cluster = await startCluster(), { chance, shop } = cluster;
    const shops = await cluster.run("memory", shop(20), upTo(keys).map(String));
    const ask = () => shops[Math.floor(chance() * keys)].ask(cpu(0), within);
    const outcomes = await paced(cluster, 1_500, 8, ask);
    const { answered, busy: _, ...others } = tally(outcomes.slice(1_000));
    assert.deepEqual(others, {});
    assert(answered! >= 180, `${answered} of 200 answers`);
  });
}

Deno.test("a key whose caller reaches its limit of calls before any timeout gets a short line too", async () => {
  const cluster = await startCluster(), { sim, now } = cluster;
  const [shop] = await cluster.run("memory", cluster.shop(0.25));
  let waitMs = 0;
  const ask = async (sentMs: number) => {
    if (await outcomeOf(shop.ask(cpu(0))) === "answered") {
      waitMs = now() - sentMs;
    }
  };
  for (const _ of upTo(55)) {
    for (const _ of upTo(1_000)) void ask(now());
    await sim.advanceAsync(100);
  }
  assert(waitMs < 750, `The latest answer took ${waitMs} ms`);
});

Deno.test("an actor that two nodes overload answers both", async () => {
  const cluster = await startCluster();
  const other = await cluster.startHost("10.0.0.3");
  const [shop] = await cluster.run("named", cluster.shop(20));
  const shops = [shop, other.actor("hot")];
  const outcomes = await paced(
    cluster,
    1_000,
    8,
    (n) => shops[n % 2].ask(cpu(n), within),
  );
  for (const side of [0, 1]) {
    const { answered, busy: _, ...others } = tally(
      outcomes.slice(500).filter((_, n) => n % 2 === side),
    );
    assert.deepEqual(others, {});
    assert(answered! >= 80, `${answered} of 100 answers`);
  }
});

testKinds(
  "a burst of patient callers is served whole from a connection's backlog",
  async (cluster, kind) => {
    const [shop] = await cluster.run(kind, cluster.shop(20));
    const outcomes = await paced(
      cluster,
      400,
      1,
      (n) => shop.ask(cpu(n), { timeoutMs: n % 50 ? 9_000 : 500 }),
    );
    assert.deepEqual(tally(outcomes.filter((_, n) => n % 50)), {
      answered: 392,
    });
  },
);

Deno.test("a connection that reads ahead keeps the order of all its messages, and confirms them", async () => {
  const cluster = await startCluster(), { host, front, sim, compute } = cluster;
  const seen: string[] = [], sent: string[] = [];
  const noting = (name: string, ms: number) =>
    createMachine({
      on: on(
        "row",
        ({ event }: any) => (compute(ms), seen.push(`${name} ${event.n}`)),
      ),
    });
  host.spawn("slow", noting("slow", 5), { groups: ["slow ones", "all"] });
  host.spawn("quick", noting("quick", 0), { groups: ["all"] });
  host.host("key", noting("key", 0), { store: false });
  await sim.advanceAsync(3_000);
  await sim.settle(front.actor("key", "1").snapshot());
  const asks = upTo(120).map((n) => {
    const event = { type: "row", n };
    sent.push(`slow ${n}`, `quick ${n}`, `key ${n}`);
    if (n % 40 === 30) front.group("all").broadcast(event);
    else {
      (n % 3 ? front.actor("slow") : front.group("slow ones")).send(event);
      front.actor("quick").send(event);
    }
    return front.actor("key", "1").ask(event);
  });
  await sim.settle(Promise.all([...asks, front.stop()]));
  assert.deepEqual(seen, sent);
  assert(!cluster.events.some(({ type }) => type === "message_dropped"));
});

Deno.test("broadcasts and asks for a missing actor don't keep a hot actor from refusing", async () => {
  const cluster = await startCluster(), { host, front } = cluster;
  let news = 0;
  const reader = createMachine({ on: on("news", () => news++) });
  for (const name of ["a", "b"]) {
    host.spawn(name, reader, { groups: ["readers"] });
  }
  const gone = host.spawn("gone", reader, { groups: ["leavers"] });
  const [shop] = await cluster.run("named", cluster.shop(20));
  const [missing] = front.group("leavers").members;
  gone.stop();
  const outcomes = await paced(cluster, 800, 8, (n) => {
    if (n % 10 === 0) front.group("readers").broadcast({ type: "news" });
    if (n % 10 === 5) void outcomeOf(missing.ask({ type: "news" }));
    return shop.ask(cpu(n), within);
  });
  assert.deepEqual(Object.keys(tally(outcomes)), ["answered", "busy"]);
  assert.equal(news, 160);
});

Deno.test("a reply stays behind the events that its sender has sent before it", async () => {
  const { host, front, sim, compute } = await startCluster();
  const run = () => {
    for (const n of upTo(100)) {
      if (n === 60) void front.actor("importer").ask({ type: "row" });
      else front.actor("importer").send({ type: "row" });
    }
  };
  front.spawn(
    "exporter",
    fromHandlers({
      context: {},
      work: { run: ({ step }) => step("rows", run) },
    }),
  );
  const row = assign({
    rows: ({ context }: any) => (compute(1), context.rows + 1),
  });
  const importer = host.spawn(
    "importer",
    createMachine({
      context: { rows: 0 },
      initial: "idle",
      states: {
        idle: { on: { start: "importing" } },
        importing: {
          invoke: {
            src: fromPromise(() => host.actor("exporter").ask({ type: "run" })),
            onDone: "imported",
          },
          on: on("row", row),
        },
        imported: {},
      },
    } as any),
  );
  await sim.advanceAsync(3_000);
  importer.send({ type: "start" });
  await sim.advanceAsync(3_000);
  const { value, context } = await sim.settle<any>(importer.snapshot());
  assert.deepEqual([value, context], ["imported", { rows: 100 }]);
});

Deno.test("an ask to one actor stays behind earlier sends to another", async () => {
  const { host, front, sim, compute } = await startCluster();
  host.spawn(
    "ledger",
    fromHandlers({
      context: { rows: 0 },
      handlers: {
        row: ({ context }) => (compute(1), ++context.rows),
        total: ({ context }) => context.rows,
      },
    }),
  );
  const total = () => host.actor("ledger").ask({ type: "total" });
  host.spawn(
    "report",
    fromHandlers({
      context: {},
      work: { close: ({ step }) => step("read", total) },
    }),
  );
  await sim.advanceAsync(3_000);
  const totals = upTo(2).map(() => {
    for (const _ of upTo(100)) front.actor("ledger").send({ type: "row" });
    return front.actor("report").ask({ type: "close" });
  });
  const [first, second] = await sim.settle(Promise.all(totals));
  assert(first >= 100);
  assert.equal(second, 200);
});

Deno.test("the end of an actor doesn't overtake the messages that a connection has read ahead", async () => {
  const cluster = await startCluster(), { host, front, sim } = cluster;
  const leaver = front.spawn("leaver", createMachine({}), {
    groups: ["leavers"],
  });
  const [shop] = await cluster.run("named", cluster.shop(20));
  let servedAtExit;
  const watching = (async () => {
    for await (const members of host.group("leavers").changes()) {
      if (members.length === 0) return servedAtExit = cluster.effects.length;
    }
  })();
  const asks = upTo(50).map((n) => shop.ask(cpu(n)));
  await sim.advanceAsync(200);
  leaver.stop();
  await sim.settle(Promise.all([...asks, watching]));
  assert.equal(servedAtExit, 50);
});

Deno.test("send returns false from 8,000 unconfirmed events on, and true again after one round trip", async () => {
  const cluster = await startCluster();
  const [indexer] = await cluster.run("named", createMachine({}));
  for (const _ of upTo(2)) {
    let sent = 1;
    while (sent < 9_000 && indexer.send({ type: `row ${sent >> 10}` })) sent++;
    assert.equal(sent, 8_000);
    await cluster.sim.advanceAsync(20);
  }
});

Deno.test("a group's retries go to another member after busy, but not to the same", async () => {
  const cluster = await startCluster(), { host, front, sim } = cluster;
  const options = { groups: ["shops"], postponedMax: 1 };
  const [full] = await cluster.run(
    "named",
    cluster.shop(10_000),
    ["full"],
    options,
  );
  for (const n of [1, 2]) full.send({ type: "work", n });
  const ask = (retries: number) =>
    outcomeOf(front.group("shops").ask({ type: "work", n: 3 }, { retries }));
  assert.equal(await sim.settle(ask(3)), "busy");
  host.spawn("free", cluster.shop(1), options);
  await sim.advanceAsync(100);
  const inTurn = async (retries: number) => {
    const outcomes = [];
    for (const _ of upTo(40)) outcomes.push(await sim.settle(ask(retries)));
    return new Set(outcomes);
  };
  assert.deepEqual(await inTurn(0), new Set(["answered", "busy"]));
  assert.deepEqual(await inTurn(1), new Set(["answered"]));
});

Deno.test("a group's ask doesn't end with busy once a lost member may have processed it", async () => {
  const cluster = await startCluster(), { host, front, sim } = cluster;
  const options = { groups: ["shops"], postponedMax: 1 };
  const [full] = await cluster.run(
    "named",
    cluster.shop(10_000),
    ["full"],
    options,
  );
  for (const n of [1, 2]) full.send({ type: "work", n });
  const leaver = host.spawn("leaver", cluster.shop(10_000), options);
  await sim.advanceAsync(100);
  // The full member rests after this refusal, so it gets the second attempt.
  void outcomeOf(front.group("shops").ask({ type: "look" }));
  await sim.advanceAsync(100);
  const ask = front.group("shops").ask({ type: "work", n: 3 }, { retries: 1 });
  void cluster.sleep(100).then(() => leaver.stop());
  assert.equal(await sim.settle(outcomeOf(ask)), "exit");
});

/** Leaves 5,000 events for the actor `import` in the node's queue. Each reaches `checker` first. */
async function withLocalBacklog() {
  const cluster = await startCluster({ isLocal: true }), { host } = cluster;
  const counts = { booked: 0 };
  const report = () => host.actor("import").send({ type: "checked" });
  const start = () =>
    upTo(5_000).map(() => host.actor("checker").send({ type: "row" }));
  host.spawn("checker", createMachine({ on: on("row", report) }));
  host.spawn(
    "import",
    createMachine({
      on: { ...on("start", start), ...on("checked", () => counts.booked++) },
    }),
  );
  host.spawn("prices", cluster.shop(0));
  await cluster.run("memory", cluster.shop(0));
  host.actor("import").send({ type: "start" });
  assert.equal(counts.booked, 1_000);
  return { ...cluster, counts };
}

Deno.test("calls to an idle actor or key wait behind a local backlog, and don't work it off", async () => {
  const { host, sim, counts } = await withLocalBacklog();
  const calls = [host.actor("prices"), host.actor("shop", "hot")].flatMap((
    actor,
  ) =>
    upTo(30).map(() => actor.ask({ type: "look" }).then(() => counts.booked))
  );
  assert.equal(counts.booked, 1_000);
  assert.deepEqual(
    new Set(await sim.settle(Promise.all(calls))),
    new Set([5_000]),
  );
});

Deno.test("beside an endless exchange, a call is answered at once, and pays for few of its events", async () => {
  const cluster = await startCluster({ isLocal: true }), { host } = cluster;
  let pings = 0;
  const ping = () =>
    ++pings < 5_000 && host.actor("echo").send({ type: "ping" });
  const [prices] = await cluster.run("named", cluster.shop(0));
  host.spawn("echo", createMachine({ on: on("ping", ping) })).send({
    type: "ping",
  });
  const before = pings;
  for (const _ of upTo(30)) await prices.ask({ type: "look" });
  assert.equal(pings - before, 30);
});

Deno.test("no event passes the cancellation of an ask in a local backlog", async () => {
  const { host, sim } = await startCluster({ isLocal: true });
  let paid = 0;
  const till = host.spawn(
    "till",
    createMachine({
      initial: "closed",
      states: {
        closed: { on: { pay: postpone, open: "open" } },
        open: { on: on("pay", () => paid++) },
      },
    }),
  );
  const abort = new AbortController(), { signal } = abort;
  void outcomeOf(till.ask({ type: "pay" }, { signal }));
  const noise = () =>
    upTo(2_500).forEach(() => host.actor("busy").send({ type: "noise" }));
  host.spawn("busy", createMachine({ on: on("start", noise) })).send({
    type: "start",
  });
  abort.abort();
  till.send({ type: "open" });
  await sim.advanceAsync(100);
  assert.equal(paid, 0);
  assert.equal((await sim.settle<any>(till.snapshot())).value, "open");
});

Deno.test("senders work off a local backlog only once they have added 1,000 events to it", async () => {
  const { host, counts } = await withLocalBacklog();
  const send = () => host.actor("import").send({ type: "checked" });
  upTo(1_000).forEach(send);
  assert.equal(counts.booked, 1_000);
  send();
  assert.equal(counts.booked, 2_000);
});

Deno.test("local asks that can't finish in time get busy, and don't run", async () => {
  const cluster = await startCluster({ isLocal: true }),
    { host, sim } = cluster;
  const [shop] = await cluster.run("memory", cluster.shop(20));
  let asks: Promise<string>[] = [];
  const start = () =>
    asks = upTo(300).map((n) => outcomeOf(shop.ask(cpu(n), within)));
  host.spawn("import", createMachine({ on: on("start", start) })).send({
    type: "start",
  });
  const outcomes = await sim.settle(Promise.all(asks));
  await sim.advanceAsync(5_000);
  const { answered, busy: _, ...others } = tally(outcomes);
  assert.deepEqual(others, {});
  assert(answered! >= 90, `${answered} answers`);
  assert.deepEqual(cluster.effects, upTo(answered!));
});
