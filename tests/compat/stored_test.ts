import assert from "node:assert/strict";
import { eventually } from "../support/eventually.ts";
import { storeAt, testDatabases } from "./databases.ts";
import {
  type Bank,
  crashedAtMs,
  dayMs,
  minuteMs,
  startBank,
  unusual,
} from "./stored/bank.ts";

const children = [
  "first in context",
  "invoked with id",
  "invoked without id",
  "second in context",
  "spawned with id",
  "spawned without id",
];

testDatabases("stored", continueActors);

async function continueActors(
  t: Deno.TestContext,
  source: string,
  before: Readonly<Record<string, string>>,
  hasDigests: boolean,
): Promise<void> {
  const ran: Runs = {};
  function work(label: string, effectId: string): Promise<string> {
    (ran[label] ??= []).push(effectId);
    return Promise.resolve(`receipt for ${label}`);
  }

  // The release that added digests also stopped keeping payloads in histories.
  await t.step(
    "lists and histories are complete",
    () => checkLists(source, !hasDigests),
  );
  {
    const dateMs = crashedAtMs + 60 * minuteMs;
    await using node = await startBank(source, dateMs, work);
    await checkWork(t, node, before, ran);
    await checkMessages(t, node);
  }
  await using node = await startBank(source, crashedAtMs + 4 * dayMs, work);
  await checkDaysLater(t, node);
  await t.step("no finished work ran twice, and no two share an id", () => {
    const { tracker: _, ...finished } = ran;
    const ids = Object.values(finished).flat();
    assert.equal(ids.length, Object.keys(finished).length);
    assert.equal(new Set(ids).size, ids.length);
  });
}

/** The effect id of each run of some work, by its label. */
type Runs = Record<string, string[]>;

async function checkLists(source: string, hasPayloads: boolean): Promise<void> {
  await using store = storeAt(source);
  await store.open();
  const orders = await store.list({ type: "order", limit: 100 });
  assert.deepEqual(orders.map((o) => `${o.id} ${o.status} ${o.value}`), [
    "order/cooling active cooling",
    "order/done done shipped",
    "order/failing active paying",
    "order/forgotten active open",
    "order/overdue active reserved",
    "order/paid active paid",
    "order/parked parked paying",
    "order/reminded active open",
    "order/running active paying",
  ]);
  const counts = await store.counts("account");
  assert.deepEqual(counts.map((c) => `${c.value} ${c.count}`).sort(), [
    "frozen 1",
    "usable.basic 9",
  ]);
  const done = await store.done("order", crashedAtMs + dayMs, 100);
  assert.deepEqual(done.map(({ id }) => id), ["order/done"]);
  const steps = await store.history("account/saver", { limit: 3 });
  const events = [
    { type: "credit", cents: 1 },
    { type: "deposit", cents: 7 },
    { type: "deposit", cents: 5 },
  ];
  assert.deepEqual(
    steps.map(({ event }) => JSON.parse(event)),
    hasPayloads ? events : events.map(({ type }) => ({ type })),
  );
}

async function checkWork(
  t: Deno.TestContext,
  node: Bank,
  before: Readonly<Record<string, string>>,
  ran: Runs,
): Promise<void> {
  const interrupted = ["running", "failing", "tracker", ...children];
  const shipment = node.actor("shipment", "1");

  await t.step(
    "work and overdue timers continue without a caller",
    () =>
      eventually(() => {
        const expected = [...interrupted, "overdue"].sort();
        assert.deepEqual(Object.keys(ran).sort(), expected);
        return Promise.resolve();
      }),
  );

  await t.step("work keeps its effect id, and its result arrives", async () => {
    for (const label of interrupted) {
      assert.deepEqual(ran[label], [before[label]]);
    }
    for (const key of ["running", "failing", "overdue"]) {
      await expectOrder(node, key, "paid", `receipt for ${key}`);
    }
    await expectNotes(node, "packed", children);
  });

  await t.step(
    "timers that aren't due wait, and can be cancelled",
    async () => {
      await expectOrder(node, "cooling", "cooling");
      await expectOrder(node, "reminded", "open");
      await expectNotes(node, "late", []);
      await expectCredits(node, "to scheduled", [1]);
      await node.actor("order", "forgotten").ask({ type: "forget" });
    },
  );

  await t.step("children get events, and a new one replaces none", async () => {
    await shipment.ask({ type: "add", label: "new" });
    await shipment.ask({ type: "ping" });
    const addressed = children.filter((label) => !label.includes("without"));
    await expectNotes(node, "pong", [...addressed, "new"]);
    await expectNotes(node, "packed", [...children, "new"]);
  });

  await t.step("a parked actor waits for a retry", async () => {
    const parked = node.actor("order", "parked");
    await assert.rejects(parked.ask({ type: "pay" }), {
      code: "parked",
      message: /The bank is closed/,
    });
    assert.equal(ran.parked, undefined);
    await parked.retry();
    await expectOrder(node, "parked", "paid", "receipt for parked");
    assert.deepEqual(ran.parked, [before.parked]);
  });

  await t.step(
    "a deleted actor refuses a request that it has had",
    async () => {
      await assert.rejects(
        node.actor("order", "deleted").ask({ type: "pay" }, { id: "first" }),
        /deleted/,
      );
      await expectOrder(node, "deleted", "open");
    },
  );

  await t.step("new work gets an effect id that no old work had", async () => {
    await expectOrder(node, "paid", "paid", "first receipt");
    for (const key of ["paid", "deleted"]) {
      await node.actor("order", key).ask({ type: "pay" });
      await expectOrder(node, key, "paid", `receipt for ${key}`);
      assert.notEqual(ran[key]![0], before[key]);
    }
  });
}

async function checkMessages(t: Deno.TestContext, node: Bank): Promise<void> {
  await t.step("an outbox is delivered, also a deleted actor's", async () => {
    await expectCredits(node, "to waiting", [1, 2, 3]);
    await expectCredits(node, "to closed", [1, 2, 3]);
  });

  // The new event arrives after those in the outbox.
  await t.step("a recipient processes each event once", async () => {
    for (const key of ["waiting", "processed", "erased"]) {
      await node.actor("account", `from ${key}`)
        .ask({ type: "transfer", cents: 9 });
    }
    await expectCredits(node, "to waiting", [1, 2, 3, 9]);
    await expectCredits(node, "to processed", [1, 2, 9]);
    await expectCredits(node, "to erased", [9]);
  });

  await t.step("a repeated request gets its first reply", async () => {
    await repeatRequests(node);
    await node.actor("account", "saver").ask({ type: "credit", cents: 9 });
    await expectCredits(node, "saver", [5, 7, 1, 9]);
  });

  await t.step("values, history states and final states are kept", async () => {
    const thawed = await node.actor("account", "ü/'🐦").ask({ type: "thaw" });
    assert.deepEqual(thawed.value, { usable: "premium" });
    assert.deepEqual(thawed.context.memo, unusual);
    assert.equal((await node.actor("order", "done").snapshot()).status, "done");
  });
}

async function checkDaysLater(t: Deno.TestContext, node: Bank): Promise<void> {
  await t.step("after a second restart, the long timers fire", async () => {
    await expectCredits(node, "to scheduled", [1, 2]);
    await expectOrder(node, "cooling", "shipped");
    await expectOrder(node, "reminded", "shipped");
    await expectOrder(node, "forgotten", "open");
    await expectNotes(node, "late", [...children, "new"]);
  });

  await t.step("replies are still kept, and nothing was repeated", async () => {
    await repeatRequests(node);
    await expectCredits(node, "saver", [5, 7, 1, 9]);
    await expectCredits(node, "to processed", [1, 2, 9]);
    await expectCredits(node, "to closed", [1, 2, 3]);
  });
}

async function repeatRequests(node: Bank): Promise<void> {
  const saver = node.actor("account", "saver");
  const replies = [
    await saver.ask({ type: "deposit", cents: 5 }, { id: "five" }),
    await saver.ask({ type: "deposit", cents: 7 }, { id: "seven" }),
  ];
  assert.deepEqual(replies, [5, 12]);
  await saver.ask({ type: "credit", cents: 1 }, { id: "one" });
}

function expectOrder(
  node: Bank,
  key: string,
  state: string,
  receipt?: string,
): Promise<void> {
  return eventually(async () => {
    const { value, context } = await node.actor("order", key).snapshot();
    assert.deepEqual([key, value, context.receipt], [key, state, receipt]);
  });
}

function expectCredits(
  node: Bank,
  key: string,
  credits: readonly number[],
): Promise<void> {
  return eventually(async () => {
    const { context } = await node.actor("account", key).snapshot();
    assert.deepEqual([key, context.credits], [key, credits]);
  });
}

function expectNotes(
  node: Bank,
  verb: string,
  labels: readonly string[],
): Promise<void> {
  return eventually(async () => {
    const { context } = await node.actor("shipment", "1").snapshot();
    assert.deepEqual(
      context.notes.filter((note) => note.startsWith(verb))
        .sort(),
      labels.map((label) => `${verb} ${label}`).sort(),
    );
  });
}
