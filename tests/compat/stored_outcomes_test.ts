import assert from "node:assert/strict";
import type { NodeEvent } from "rookery";
import { eventually } from "../support/eventually.ts";
import { alarmsIn, testDatabases } from "./databases.ts";
import { crashedAtMs, minuteMs } from "./stored/bank.ts";
import {
  guestOf,
  hostShop,
  hostTrials,
  serveShop,
  type Shop,
  startBare,
} from "./stored/outcomes/shop.ts";

const patient = { timeoutMs: 60_000 };

testDatabases("stored/outcomes", async (t, source, before) => {
  const dateMs = crashedAtMs + 2 * minuteMs;

  await t.step("a host without migrate refuses a migrated state", async () => {
    await using old = await startBare(source, dateMs);
    old.host("guest", guestOf("1"));
    await assert.rejects(old.actor("guest", "1").snapshot(patient), /migrate/);
  });

  const events: NodeEvent[] = [], ran: string[] = [];
  await using node = await startBare(source, dateMs, (e) => events.push(e));
  hostTrials(node);
  hostShop(node, (name, id) => {
    ran.push(`${name} ${id}`);
    return Promise.resolve(`later ${name}`);
  });

  for (const type of ["wallet", "savedWallet"] as const) {
    await t.step(
      `${type}: ids keep their outcomes`,
      () => checkIds(node, type),
    );
    await t.step(`${type}: the context is whole`, async () => {
      const { context } = await node.actor(type, "1").snapshot(patient);
      const [url, snapshot] = context.notes as [
        URL,
        { matches(state: string): boolean },
      ];
      assert.deepEqual(Object.keys(context), ["cents", "notes"]);
      assert.deepEqual(url, new URL("https://shop.example/a?b"));
      assert(snapshot.matches("closed"));
    });
  }

  await t.step("a saved actor knows the ids before its latest", async () => {
    const busy = node.actor("savedWallet", "busy");
    const again = busy.ask({ type: "add", cents: 1 }, { id: "0", ...patient });
    await assert.rejects(again, { code: "processed" });
    assert.equal((await busy.snapshot(patient)).context.cents, 1_030);
  });

  // These requests aren't stored data, so adapt them if the protocol of pages changes.
  await t.step("a page's repeated events have their outcomes", async () => {
    const api = serveShop(node);
    const repeat = async (type: string) => {
      const [url, init] = JSON.parse(before[type]!);
      return (await api(new Request(url, init))).text();
    };
    assert.match(await repeat("take"), /"lacks":2/);
    assert.match(await repeat("add"), /\b3\b/);
    api.close();
    const { context } = await node.actor("wallet", "page").snapshot(patient);
    assert.equal(context.cents, 3);
  });

  await t.step("work continues, and its backlog is answered", async () => {
    const paying = node.actor("wallet", "paying");
    assert.deepEqual(
      await paying.ask({ type: "pay" }, { id: "pay", ...patient }),
      ["first hold", "later charge"],
    );
    assert.deepEqual(ran, [`charge ${before.charge}`]);
    const notes = Array.from({ length: 50 }, (_, n) => n);
    const last = { type: "note", note: 49 } as const;
    assert.equal(await paying.ask(last, { id: "49", ...patient }), 50);
    assert.deepEqual((await paying.snapshot(patient)).context.notes, notes);
  });

  await t.step("a failed workflow keeps its error until a retry", async () => {
    const report = node.actor("report", "1");
    await assert.rejects(report.result(patient), /too wide/);
    await report.retry(patient);
    assert.equal(await report.result(patient), "first count later format");
  });

  await t.step("timers and events keep the order of their times", async () => {
    for (const [key, end] of [["early", "cancelled"], ["late", "charged"]]) {
      const trial = node.actor("trial", key!);
      const { value } = await trial.waitFor((s) => !s.matches("free"), patient);
      assert.equal(value, end);
    }
  });

  await t.step("a child's timely result beats a missed deadline", async () => {
    const inquiry = node.actor("inquiry", "1");
    const { value } = await inquiry.waitFor((s) => !s.matches("open"), patient);
    assert.equal(value, "answered");
  });

  await t.step("a full actor takes its sender's events in order", async () => {
    await node.actor("buyer", "1").ask({ type: "order", n: 5 }, patient);
    const counter = node.actor("counter", "1");
    await counter.enqueue({ type: "open" });
    await eventually(async () => {
      const { context } = await counter.snapshot(patient);
      assert.deepEqual(context.orders, [0, 1, 2, 3, 4, 5]);
    });
  });

  await t.step("the node reports no failure", () => {
    const alarms = /^(store_(rewound|failed)|actor_crashed)/;
    assert.deepEqual(alarmsIn(events, alarms), []);
  });
});

async function checkIds(node: Shop, type: "wallet" | "savedWallet") {
  const wallet = node.actor(type, "1"), gift = { id: "gift", ...patient };
  assert.equal(await wallet.ask({ type: "add", cents: 5 }, gift), 5);
  await assert.rejects(wallet.ask({ type: "add", cents: 6 }, gift), {
    code: "reused",
  });
  await assert.rejects(
    wallet.ask({ type: "take", cents: 7 }, { id: "tea", ...patient }),
    { code: "refused", reason: { lacks: 2 } },
  );
  assert.equal((await wallet.snapshot(patient)).context.cents, 105);
}
