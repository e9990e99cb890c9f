/**
 * The rule: each acknowledged event either takes effect once or is kept once, in its sender's order, whatever happens to
 * hosts and their store.
 *
 * @module
 */
import assert from "node:assert/strict";
import { SeededRandom } from "rookery/sim";
import { findRefused, readRefused } from "../../src/durable/operate/refused.ts";
import { isFullRun, scenario } from "../support/sim_scenario.ts";
import { intercepted } from "../support/store_link.ts";
import { hostInvoices } from "./refused_shop.ts";
import { Replicas } from "./replicas.ts";

const patient = { timeoutMs: 600_000 };

scenario("each stored event takes effect or is kept", async (seed) => {
  await using shop = new Replicas();
  const { sim, store } = shop, random = new SeededRandom(seed);
  const pick = <Item>(...items: Item[]) =>
    items[Math.floor(random.next() * items.length)]!;
  const flaky = intercepted(store, async (call, method) => {
    if (method !== "append") return await call();
    await new Promise<void>((done) =>
      sim.clock.setTimeout(done, pick(0, 5, 300))
    );
    if (random.next() < 0.03) throw new Error("lost request");
    const result = await call();
    if (random.next() < 0.03) throw new Error("lost answer");
    return result;
  });
  const start = async () => {
    const node = await shop.start(flaky), hasBug = pick(true, true, false);
    hostInvoices(node, () => hasBug);
    return node;
  };
  const isSaved = async (n: number) =>
    (await store.load("board/1"))?.state.includes(`"passed":${n}}`);
  let node = await start();
  const sent: { key: string; via: string; n: number }[] = [];
  for (let n = 0; n < 120; n++) {
    const key = pick("a", "b", `new ${n >> 3}`),
      via = pick("enqueue", "enqueue", "order", "board");
    // `enqueue` checks `accepts` itself.
    const type = pick(
      "book",
      via === "enqueue" ? "book" : "renamed",
      "note",
      "withdraw",
    );
    const event = { type, n, text: "x".repeat(pick(1, 1, 20_000)) };
    await sim.settle<unknown>(
      via === "enqueue"
        ? node.actor("invoice", key).enqueue(event)
        : node.actor(via, "1").ask({ type: "pass", key, event }, patient),
    );
    // A kill loses what a saved actor hasn't saved yet.
    for (let ms = 0; via === "board" && !await isSaved(n); ms += 50) {
      assert(ms < patient.timeoutMs, "the board isn't saved");
      await sim.advanceAsync(50);
    }
    sent.push({ key, via, n });
    if (random.next() > 0.04) continue;
    shop.kill(node);
    node = await start();
  }
  await sim.advanceAsync(300_000);
  const kept = await readRefused(store, await findRefused(store, "invoice"));
  for (const [key, all] of Map.groupBy(sent, ({ key }) => key)) {
    const { context } = await sim.settle(
      node.actor("invoice", key).snapshot(patient),
    );
    const lists: number[][] = [
      Object(context).seen,
      kept.filter(({ id }) => id === `invoice/${key}`).map(({ event }) =>
        Object(event).n
      ),
    ];
    assert.deepEqual(sorted(lists.flat()), all.map(({ n }) => n), key);
    for (const list of lists) {
      for (const own of Map.groupBy(list, (n) => sent[n]!.via).values()) {
        assert.deepEqual(own, sorted(own));
      }
    }
  }
}, { count: isFullRun ? 40 : 32 });

function sorted(numbers: number[]) {
  return numbers.toSorted((a, b) => a - b);
}
