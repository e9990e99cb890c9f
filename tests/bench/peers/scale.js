// Rookery alone, at ten times the usual size. Takes the name of a scenario, or runs each in a process of its own.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { randomBytes, randomUUID } from "node:crypto";
import process from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import pg from "pg";
import { reply, startNode } from "rookery";
import { PostgresStore } from "rookery/durable";
import {
  assign,
  createMachine,
  enqueueActions,
  fromCallback,
  fromPromise,
} from "xstate";
import { quantile, text, urlOf } from "./shared.js";

const counter = createMachine({
  context: { n: 0, text: "" },
  on: {
    add: {
      actions: [
        assign({ n: ({ context }) => context.n + 1 }),
        reply(({ context }) => context.n),
      ],
    },
    keep: { actions: assign({ text: ({ event }) => event.text }) },
    read: { actions: reply(({ event }) => noise(event.length)) },
    tell: {
      actions: enqueueActions(({ event, enqueue }) => {
        for (const to of event.to) enqueue.sendTo(to, event.event);
      }),
    },
    listen: ".listening",
  },
  initial: "idle",
  states: { idle: {}, listening: { invoke: { src: fromCallback(() => {}) } } },
});

const noise = (length) => randomBytes(length / 2).toString("hex");
const show = (name, value, unit = "") =>
  console.log(`| ${name} | ${text(value)} ${unit} |`);
const add = (node, key) => node.actor("counter", `${key}`).ask({ type: "add" });
const database = `scale${process.pid}`;
let admin, loads = 0, lostLeases = 0;

class Store extends PostgresStore {
  load(id) {
    loads++;
    return super.load(id);
  }
}

async function start() {
  const node = await startNode({
    topologies: {},
    durable: { store: new Store(urlOf(database)) },
  });
  node.events.listen(({ type }) => lostLeases += type === "lease_lost");
  node.host("counter", counter);
  return node;
}

async function timed(work) {
  const startMs = performance.now();
  await work();
  return performance.now() - startMs;
}

/** The times of work that is repeated with pauses. */
async function samples(goesOn, work, pauseMs = 10) {
  const times = [];
  for (; goesOn(times.length); await sleep(pauseMs)) {
    times.push(await timed(work));
  }
  return times;
}

async function each(count, work) {
  let next = 0;
  await Promise.all(Array.from({ length: 256 }, async () => {
    while (next < count) await work(`${next++}`);
  }));
}

const one = async (query, ...values) =>
  Object.values((await admin.query(query, values)).rows[0])[0];

const copies = (type, first, last) =>
  admin.query(
    `INSERT INTO durable_actor (id, seq, status, value, due, writer, changed, steps, stamp, state)
      SELECT type || '/' || n, seq, status, value, due, writer, changed, steps, stamp, state
      FROM durable_actor, generate_series($2::int, $3::int) n WHERE id = $1`,
    [`${type}/first`, first, last],
  );

const scenarios = {
  async timers(node) {
    const other = () => add(node, "other");
    const idle = quantile(
      (await samples((n) => n < 500, other)).slice(100),
      0.99,
    );
    const durations = [];
    for (const count of [10_000, 100_000]) {
      const type = `offer${count}`, delayMs = 2_000 + count / 20;
      let finished = 0;
      node.host(
        type,
        createMachine({
          initial: "new",
          states: {
            new: { on: { open: "open" } },
            open: { after: { [delayMs]: "working" } },
            working: {
              invoke: { src: fromPromise(() => sleep(1_000)), onDone: "over" },
            },
            over: { type: "final", entry: () => finished++ },
          },
        }),
      );
      await node.actor(type, "first").ask({ type: "open" });
      await Promise.all([sleep(delayMs), copies(type, 2, count)]);
      const asks = samples(() => finished < count, other);
      durations.push(await timed(() => asks));
      show(`${count} timers`, durations.at(-1) / 1_000, "s");
      show(
        `p99 of other asks meanwhile, against ${text(idle)} ms`,
        quantile(await asks, 0.99) / idle,
        "times",
      );
    }
    show("100,000 against 10,000", durations[1] / durations[0], "times");
    show("highest memory", process.resourceUsage().maxRSS / 1_000, "MB");
  },

  async subscribers(node) {
    await each(20_000, async (key) => {
      await add(node, key);
      await new Promise((seen) => node.actor("counter", key).subscribe(seen));
    });
    await sleep(40_000); // V8 first compacts the heap
    loads = 0;
    const before = process.cpuUsage();
    await sleep(20_000);
    const { user, system } = process.cpuUsage(before);
    show(
      "20,000 idle subscribers",
      (user + system) / 200_000,
      `% of a core, ${loads} states read`,
    );
  },

  async resting(node) {
    const nodes = [node, await start(), await start()];
    const read = () =>
      one(
        "SELECT sum(seq_tup_read + coalesce(idx_tup_fetch, 0)) FROM pg_stat_user_tables",
      );
    for (const count of [200, 20_000]) {
      await each(
        count,
        (key) => nodes[key % 3].actor("counter", key).ask({ type: "listen" }),
      );
      await sleep(11_000); // until PostgreSQL has counted that
      const before = await read();
      await sleep(5_000);
      show(
        `${count} actors with long work on 3 nodes`,
        (await read() - before) / 5,
        "rows read a second",
      );
    }
  },

  async wal(node) {
    const actor = node.actor("counter", "1");
    const bytes = async (length) => {
      const all = [];
      while (all.length < 21) {
        const at = await one("SELECT pg_current_wal_insert_lsn()");
        await actor.ask({ type: "read", length });
        all.push(
          Number(await one("SELECT pg_current_wal_insert_lsn() - $1", at)),
        );
      }
      return quantile(all, 0.5);
    };
    const before = await bytes(1_000);
    await each(
      256,
      () => actor.ask({ type: "read", length: 1_000 }, { id: randomUUID() }),
    );
    show(
      `WAL after 256 kept replies, against ${before} bytes`,
      await bytes(1_000) / before,
      "times",
    );
    await actor.ask({ type: "keep", text: noise(200_000) });
    show(
      "WAL of an ask that leaves 200 kB as they are",
      await bytes(2),
      "bytes",
    );
  },

  async neighbours(node) {
    const median = async () =>
      quantile(await samples((n) => n < 200, () => add(node, "small")), 0.5);
    const alone = await median();
    await each(
      32,
      (key) =>
        node.actor("counter", key).ask({ type: "keep", text: noise(200_000) }),
    );
    let isBusy = true;
    const busy = each(32, async (key) => {
      while (isBusy) await add(node, key);
    });
    show(
      "a small actor beside 32 busy ones of 200 kB",
      await median() / alone,
      "times slower",
    );
    isBusy = false;
    await busy;
  },

  async fan(node) {
    for (const count of [1_000, 10_000]) {
      const total = node.actor("counter", `total${count}`);
      const to = Array.from(
        { length: count },
        (_, key) => node.actor("counter", `${count}.${key}`).ref,
      );
      const ms = await timed(async () => {
        await total.ask({
          type: "tell",
          to,
          event: { type: "tell", to: [total.ref], event: { type: "add" } },
        });
        await total.waitFor(({ context }) => context.n >= count, {
          timeoutMs: 120_000,
        });
      });
      await sleep(500);
      assert.equal((await total.snapshot()).context.n, count);
      show(`fan-out to ${count} actors, and back`, ms / 1_000, "s");
    }
  },

  async list(node) {
    const store = new PostgresStore(urlOf(database));
    await store.open();
    await add(node, "first");
    const queries = [
      {},
      { status: "active" },
      { value: "idle" },
      { status: "parked" },
    ];
    const medians = [];
    for (const [first, last] of [[1, 100_000], [100_001, 1_000_000]]) {
      await copies("counter", first, last);
      await admin.query("VACUUM ANALYZE durable_actor");
      for (const query of queries) {
        const page = () => store.list({ type: "counter", limit: 50, ...query });
        medians.push(quantile(await samples((n) => n < 51, page), 0.5));
      }
    }
    const ratios = queries.map((_, at) =>
      medians[at + queries.length] / medians[at]
    );
    show(
      "a page at 1 M rows against 100,000, worst filter",
      Math.max(...ratios),
      "times",
    );
    let isCounting = true;
    const counted = timed(() => store.counts("counter")).finally(() =>
      isCounting = false
    );
    const asks = await samples(() => isCounting, () => add(node, "first"));
    show(
      `slowest ask during ${text(await counted)} ms of counts`,
      Math.max(...asks),
      "ms",
    );
  },

  async overload(node) {
    let sent = 0, answered = 0;
    const ask = () => add(node, sent++ % 50_000);
    await each(50_000, ask);
    const rate = 50_000 / await timed(() => each(50_000, ask));
    const failures = {}, startMs = performance.now();
    // Longer than a caller waits.
    for (sent = 0; performance.now() < startMs + 25_000; await sleep(1)) {
      const due = (performance.now() - startMs) * 2 * rate;
      while (sent < due) {
        ask().then(
          () => answered++,
          ({ code }) => failures[code] = (failures[code] ?? 0) + 1,
        );
      }
    }
    const share = answered / (performance.now() - startMs) / rate;
    show(
      `answered at twice ${text(rate * 1_000)} a second`,
      100 * share,
      `% of that rate; ${JSON.stringify(failures)}`,
    );
  },

  async replicas(node) {
    const other = await start();
    await node.actor("counter", "1").ask({ type: "listen" });
    let seen = () => {};
    const change = () =>
      Promise.all([new Promise((resolve) => seen = resolve), add(node, 1)]);
    for (
      const [name, work] of [
        ["ask to another replica", () => add(other, 1)],
        ["change to another replica", change],
      ]
    ) {
      if (work === change) other.actor("counter", "1").subscribe(() => seen());
      show(
        `${name}, median under traffic`,
        quantile(await samples((n) => n < 50, work, 50), 0.5),
        "ms",
      );
      show(
        `${name}, worst when idle`,
        Math.max(...await samples((n) => n < 4, work, 6_100)),
        "ms",
      );
    }
  },
};

const [name] = process.argv.slice(2);
if (name) {
  const server = new pg.Client(urlOf("postgres"));
  await server.connect();
  await server.query(`CREATE DATABASE ${database}`);
  admin = new pg.Client(urlOf(database));
  await admin.connect();
  await scenarios[name](await start());
  assert.equal(lostLeases, 0);
  process.exit();
}
for (const name of Object.keys(scenarios)) {
  if (process.env.ONLY && !process.env.ONLY.split(",").includes(name)) continue;
  execFileSync(process.execPath, [import.meta.filename, name], {
    stdio: "inherit",
    timeout: 300_000,
  });
}
