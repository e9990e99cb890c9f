/**
 * The rule: each order deposits exactly once, although kills make its work run again, while its account gets 50 other requests
 * with an id a second. Every run of an order's work gets the same answer.
 *
 * The seed chooses the kills, the size of the account's state, the delays of the store, and whether nodes connect directly.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { SeededRandom } from "../../src/sim/mod.ts";
import { scenario } from "../support/sim_scenario.ts";
import { delayBy, intercepted } from "../support/store_link.ts";
import { accounts, Bank, orders } from "./bank.ts";

const SECONDS = 90, OTHERS_A_SECOND = 50;

/** A node stays down for so long that the account gets far more than 256 other ids, in ms. */
const DOWN_MS = 12_000;

/** The hosts of the account, of the orders, and of the other callers, who are never killed. */
const TELLERS = [1, 2], SHOP = 3, CALLERS = 4;

const patient = { timeoutMs: 300_000 };

function outcomeOf(call: Promise<unknown>): Promise<string> {
  return call.then(() => "ok", String);
}

/** Creates an order and waits for its end. A call gives up once its type has had no host for 10 s, so it is repeated. */
async function finish(order: any, cents: number): Promise<void> {
  for (let left = 50;; left--) {
    try {
      await order.create({ cents }, patient);
      return await order.result(patient);
    } catch (error: any) {
      if (error.code !== "noproc" || left === 0) throw error;
    }
  }
}

async function trial(seed: number, account: any): Promise<void> {
  await using bank = new Bank(seed);
  const { sim } = bank, random = new SeededRandom(seed);
  const below = (limit: number) => Math.floor(random.next() * limit);
  const sleep = (ms: number) =>
    new Promise<void>((wake) => sim.clock.setTimeout(wake, ms));
  const notes = "x".repeat(below(2) * 20_000), storeMs = 1 + below(4);
  const connect = [...TELLERS, SHOP].map((n) => `n@10.0.0.${n}`);
  const distribution = below(2) ? { cookie: "test", connect } : undefined;
  const slow = (store: any) =>
    intercepted(store, (call) => delayBy(sim.clock, below(storeMs + 1))(call));

  /** What each run of an order's work was answered, by the order's cents. */
  const answers = new Map<number, number[]>();
  let unfinished = 0;
  const kinds = Object.values(orders(async ({ cents }, answer) => {
    answers.set(cents, [...answers.get(cents) ?? [], answer]);
    unfinished++;
    // A kill in this time makes the work run again.
    await sleep(1_500);
    unfinished--;
  }));
  async function start(n: number): Promise<any> {
    const settings = distribution && { name: `n@10.0.0.${n}`, distribution };
    const node = await bank.start(n, settings, slow);
    if (TELLERS.includes(n)) {
      node.host("account", account, { input: () => notes });
    }
    if (n === SHOP) {
      kinds.forEach((order, at) => node.host(`order${at}`, order));
    }
    return node;
  }
  for (const n of [...TELLERS, SHOP]) await start(n);
  const callers = await start(CALLERS), shop = callers.actor("account", "shop");
  await sim.advanceAsync(3_000);

  const placed: Promise<any>[] = [], others: Promise<unknown>[] = [];
  const downUntilMs = new Map<number, number>();
  let expected = 0;
  const kill = (n: number) => {
    bank.kill(n);
    downUntilMs.set(n, sim.clock.nowMs() + DOWN_MS + below(5_000));
  };
  for (let tick = 0; tick < 10 * SECONDS || downUntilMs.size > 0; tick++) {
    for (let n = 0; n < OTHERS_A_SECOND / 10; n++) {
      const options = { ...patient, id: `other ${tick} ${n}` };
      others.push(outcomeOf(shop.ask({ type: "deposit", cents: 0 }, options)));
    }
    for (const [n, untilMs] of downUntilMs) {
      if (untilMs <= sim.clock.nowMs() && downUntilMs.delete(n)) await start(n);
    }
    if (tick < 10 * SECONDS) {
      if (below(5) === 0) {
        const cents = 1_000 + tick;
        const order = callers.actor(`order${below(kinds.length)}`, `${cents}`);
        expected += cents;
        placed.push(outcomeOf(finish(order, cents)));
      }
      if (!downUntilMs.has(SHOP) && unfinished > 0 && below(30) === 0) {
        kill(SHOP);
      }
      const areTellersUp = !TELLERS.some((n) => downUntilMs.has(n));
      if (areTellersUp && below(150) === 0) kill(TELLERS[below(2)]!);
    }
    await sim.advanceAsync(100);
  }
  const outcomes = await sim.settle(Promise.all([...placed, ...others]));
  assert.deepEqual(new Set(outcomes), new Set(["ok"]));

  assert.equal(
    (await sim.settle<any>(shop.snapshot())).context.cents,
    expected,
  );
  assert.equal(answers.size, placed.length);
  for (const [cents, all] of answers) {
    assert.equal(
      new Set(all).size,
      1,
      `the order of ${cents} cents got ${all}`,
    );
  }
  const repeats = [...answers.values()].filter(({ length }) => length > 1);
  assert.ok(repeats.length > 0, "no kill has made work run again");
}

// In the gate, kept_ids_test.ts checks this rule with one crash.
for (const [kind, account] of Object.entries(accounts)) {
  scenario(
    `a bank whose account ${kind} keeps its sum`,
    (seed) => trial(seed, account),
    { count: 4, isInSoak: true },
  );
}
