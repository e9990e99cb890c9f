/**
 * The rule: a hosted function that throws, when no rerun could end differently, has failed. Each caller of `result()` gets its
 * error, nothing is reported, and no step runs until `retry()`. Any other function that keeps throwing is parked, and its
 * callers get `parked`. That holds for waiting and late callers on all nodes, whatever happens to hosts and their store.
 *
 * @module
 */
import assert from "node:assert/strict";
import type { Node } from "rookery";
import { fromSteps } from "rookery/durable";
import { SeededRandom } from "rookery/sim";
import { scenario } from "../support/sim_scenario.ts";
import { intercepted } from "../support/store_link.ts";
import { Replicas } from "./replicas.ts";

const patient = { timeoutMs: 600_000 };

/** What `result()` gives for each way in which the function can go, until its cause is fixed. */
const ends = {
  succeeds: "booked",
  rethrows: "declined",
  wraps: "refunded",
  refuses: "sold out",
  refusesAtOnce: "sold out",
  hasBug: "parked",
  refundFails: "parked",
  mailFails: "parked",
  failsOutside: "parked",
};

type Way = keyof typeof ends;

scenario(
  "every caller learns how a hosted function has ended",
  async (seed) => {
    await using shop = new Replicas();
    const { sim, store } = shop, random = new SeededRandom(seed);
    const pick = <Item>(...items: Item[]): Item =>
      items[Math.floor(random.next() * items.length)]!;
    const sleep = (ms: number) =>
      new Promise<void>((done) => sim.clock.setTimeout(done, ms));
    const flaky = intercepted(store, async (call, method) => {
      if (method !== "append") return await call();
      await sleep(pick(0, 5, 300));
      if (random.next() < 0.05) throw new Error("lost request");
      const result = await call();
      if (random.next() < 0.1) throw new Error("lost answer");
      return result;
    });
    let isFixed = false;
    const ran: string[] = [];
    const trip = fromSteps<string, string>(async ({ input: key, step }) => {
      const goes = (...ways: Way[]) => !isFixed && ways.includes(wayOf(key));
      const coded = (code: string, cause?: unknown) =>
        Object.assign(new Error(key, { cause }), { code });
      const perform = (name: string, fails: boolean) =>
        step(name, async () => {
          ran.push(`${key} ${name}`);
          await sleep(pick(1, 400, 3_000));
          if (fails) throw coded("declined");
        }, { attempts: 2, pauseMs: 100 });
      if (goes("refusesAtOnce")) throw coded("sold out");
      await perform("stock", false);
      if (goes("refuses")) throw coded("sold out");
      if (goes("hasBug")) throw new TypeError("no price");
      if (goes("failsOutside")) throw await sleep(5), coded("down");
      try {
        await perform("pay", goes("rethrows", "wraps", "refundFails"));
      } catch (error) {
        await perform("void", goes("refundFails"));
        throw wayOf(key) === "rethrows" ? error : coded("refunded", error);
      }
      await perform("mail", goes("mailFails"));
      return "booked";
    });
    const start = async () => {
      const node = await shop.start(flaky);
      node.host("trip", trip);
      return node;
    };
    const endOf = (node: Node, key: string): Promise<unknown> =>
      node.actor("trip", key).result().catch((error) => {
        if (error.code !== "parked") assert.equal(error.message, key);
        return error.code;
      });

    const steady = await start(), keys: string[] = [], waiting = [];
    let mortal = await start();
    const restart = async () => {
      shop.kill(mortal);
      mortal = await start();
    };
    for (let n = 0; n < 14; n++) {
      const key = `${pick(...Object.keys(ends))} ${n}`;
      keys.push(key);
      const actor = pick(steady, mortal, mortal).actor("trip", key);
      await sim.settle(actor.create(key, patient));
      waiting.push(endOf(steady, key));
      await sim.advanceAsync(pick(0, 300, 2_000));
      if (random.next() < 0.15) await restart();
    }
    await sim.advanceAsync(15 * 60_000);
    const expected = keys.map((key) => ends[wayOf(key)]);
    assert.deepEqual(await sim.settle(Promise.all(waiting)), expected);

    const settled = ran.splice(0);
    await restart();
    const late = () => Promise.all(keys.map((key) => endOf(mortal, key)));
    assert.deepEqual(await sim.settle(late()), expected);
    await sim.advanceAsync(60_000);
    assert.equal(ran.join(), "");
    const rows = await store.list({ type: "trip", limit: 100 });
    // Only the further attempts of steps may be reported.
    const reported = [
      ...shop.reported("actor_crashed"),
      ...shop.reported("actor_suspended").filter((it) => !/The step/.test(it)),
    ].join();
    for (const [at, key] of keys.entries()) {
      const { status, value } = rows.find(({ id }) => id === `trip/${key}`)!;
      if (expected[at] === "parked") assert.equal(status, "parked", key);
      else {
        const state = expected[at] === "booked" ? "done" : "failed";
        assert.deepEqual([status, value], ["done", state], key);
        assert(!reported.includes(`actors/trip/${key}"`), reported);
      }
    }

    // A plain retry never repeats a payment that was voided.
    isFixed = true;
    const retry = (key: string, options = {}) =>
      sim.settle(
        pick(steady, mortal).actor("trip", key).retry({
          ...patient,
          ...options,
        }),
      );
    const isVoided = (key: string) => settled.includes(`${key} void`);
    for (const key of keys) await retry(key);
    assert.deepEqual(
      await sim.settle(late()),
      keys.map((key) =>
        !isVoided(key)
          ? "booked"
          : wayOf(key) === "rethrows"
          ? "declined"
          : "refunded"
      ),
    );
    for (const key of keys.filter(isVoided)) {
      assert(!ran.includes(`${key} pay`), key);
      await retry(key, { step: "pay" });
    }
    assert.deepEqual(await sim.settle(late()), keys.map(() => "booked"));
    const again = ran.filter((it) => /stock/.test(it) && settled.includes(it));
    assert.deepEqual(again, []);
  },
  { count: 12 },
);

function wayOf(key: string): Way {
  return key.split(" ")[0] as Way;
}
