/** A replica with a wrong date deletes nothing early, and is reported. */
import assert from "node:assert/strict";
import { fromHandlers, type NodeEvent, startNode } from "rookery";
import { MemoryStore } from "rookery/durable";
import { simulation } from "rookery/sim";
import { findRefused } from "../../src/durable/operate/refused.ts";
import { Cluster } from "../postpone/cluster.ts";
import { crowd } from "./cases.ts";
import { KnownDates } from "../../src/durable/cluster/dates.ts";

const DAY_MS = 86_400_000;

const account = fromHandlers({
  context: { payments: 0 },
  handlers: {
    pay: ({ context }) => ++context.payments,
    noise: () => {},
    fail: () => {
      throw new Error("refused");
    },
  },
});

for (const hasClock of [false, true]) {
  for (const days of [30, -30, 0]) {
    Deno.test(`a replica that is ${days} days ahead of ${hasClock ? "its database" : "another"} erases no ids and no refused events`, async () => {
      const sim = simulation({ seed: 1 }), warnings: string[] = [];
      const readDate = () => Promise.resolve(sim.clock.wallMs());
      const store = Object.assign(new MemoryStore(), hasClock && { readDate });
      const start = async (address: string, aheadMs: number) => {
        const host = sim.host(address);
        host.clock.aheadMs = aheadMs;
        const node = await sim.settle(
          startNode(
            { topologies: {}, warnings: false, durable: { store } },
            host,
          ),
        );
        node.events.subscribe((event: NodeEvent) =>
          event.type === "store_warning" && warnings.push(event.message)
        );
        return node;
      };
      const right = await start("10.0.0.1", 0),
        wrong = await start("10.0.0.2", days * DAY_MS);
      // A date that is behind does its harm in the writer, and one that is ahead in the cleaner.
      const writer = days < 0 ? wrong : right;
      writer.host("account", account);
      const actor = writer.actor("account", "1");
      const pay = () => sim.settle(actor.ask({ type: "pay" }, { id: "first" }));
      await pay();
      await sim.settle(actor.enqueue({ type: "fail" }));
      const settle = <Value>(promise: Promise<Value>) => sim.settle(promise);
      await crowd({ kind: "durable", settle } as never, actor as never);
      await sim.advanceAsync(70_000);
      assert.equal(await pay(), 1);
      assert.equal((await findRefused(store, undefined)).length, 1);
      const reports = warnings.filter((it) =>
        /^This node's date is .* set its clock$/.test(it)
      );
      assert.equal(reports.length, days === 0 ? 0 : hasClock ? 1 : 2);
      await sim.settle(Promise.all([right.stop(), wrong.stop()]));
    });
  }
}

Deno.test("the lease of a process that was killed an hour ago is no wrong date", async () => {
  await using cluster = new Cluster("durable", { connectsDirectly: true });
  cluster.kill(await cluster.start());
  cluster.sim.clock.advance(3_600_000);
  await cluster.start();
  await cluster.advance(30_000);
  const warnings = cluster.events.filter((it) => it.type === "store_warning");
  assert.deepEqual(warnings, []);
});

Deno.test("a database with a clock is asked for its date once a minute, and its leases carry none", async () => {
  let nowMs = 0, reads = 0;
  const datesOf = (store: object) =>
    new KnownDates({
      clock: { nowMs: () => nowMs, wallMs: () => 600_000 + nowMs } as never,
      store: store as never,
      peers: () => [],
      warn: assert.fail,
    });
  const dates = datesOf({
    readDate: () => (reads++, Promise.resolve(600_000 + nowMs)),
  });
  assert.deepEqual([dates.about, datesOf({}).about], [{}, { dateMs: 600_000 }]);
  for (; nowMs <= 120_000; nowMs += 1_000) {
    await dates.read();
    dates.review();
  }
  assert.equal(reads, 3);
});

Deno.test("the dates before and between jumps run on for as long as they are asked for", () => {
  let nowMs = 0, aheadMs = 10 * DAY_MS;
  const dates = new KnownDates({
    clock: { nowMs: () => nowMs, wallMs: () => aheadMs + nowMs } as never,
    store: undefined,
    peers: () => [],
    warn: assert.fail,
  });
  const daysAhead = (doubtMs: number) =>
    (dates.earliestMs(doubtMs) - nowMs) / DAY_MS;
  // Only a writer sees this date.
  aheadMs = 5 * DAY_MS;
  dates.behindMs();
  aheadMs = 30 * DAY_MS;
  dates.review();
  nowMs = DAY_MS - 1;
  assert.deepEqual([daysAhead(DAY_MS), daysAhead(300_000)], [5, 30]);
  aheadMs = 40 * DAY_MS;
  assert.deepEqual(
    [daysAhead(DAY_MS), daysAhead(300_000), daysAhead(0)],
    [5, 30, 40],
  );
  nowMs++;
  assert.equal(daysAhead(DAY_MS), 30);
});
