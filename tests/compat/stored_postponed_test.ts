import assert from "node:assert/strict";
import type { NodeEvent } from "rookery";
import { keptKeyOf } from "../../src/durable/format/receipts.ts";
import { eventually } from "../support/eventually.ts";
import { alarmsIn, storeAt, testDatabases } from "./databases.ts";
import { crashedAtMs, dayMs, minuteMs } from "./stored/bank.ts";
import { type Office, startOffice } from "./stored/postponed/office.ts";

const patient = { timeoutMs: 60_000 };

/**
 * The visitors of each type, in the order in which they came. The deadline of "impatient" has passed. A saved actor also
 * withdraws "patient", since an ask without an id has no caller after a load.
 */
const visitors = {
  desk: ["sent", "with id", "patient", "sent later", "enqueued", "page"],
  savedDesk: ["sent", "with id", "sent later", "page"],
  // What waits in a child stays, although its caller has given up.
  lobby: ["sent", "with id", "patient", "impatient", "sent later", "enqueued"],
} as const;

testDatabases("stored/postponed", async (t, source, _, hasDigests) => {
  const events: NodeEvent[] = [];
  const start = (afterMs: number) =>
    startOffice(
      source,
      crashedAtMs + afterMs,
      () => Promise.resolve(),
      (event) => events.push(event),
    );

  await t.step(
    "the cleaner erases the replies that a deletion has left to it",
    () => checkErasure(source),
  );

  await t.step("the waiting events get rows once they are many", async () => {
    await using node = await start(2 * minuteMs);
    await using store = storeAt(source);
    await store.open();
    for (const type of ["desk", "lobby"] as const) {
      const actor = node.actor(type, "1");
      const visit = {
        type: "visit",
        name: "large",
        bag: "x".repeat(3_000),
      } as const;
      actor.send(visit);
      await actor.snapshot(patient);
      const { state } = (await store.load(`${type}/1`))!;
      assert.doesNotMatch(state, /sent later/);
    }
  });

  {
    await using node = await start(3 * minuteMs);
    await t.step(
      "the timer that ends a pause fires without a call",
      () => checkHotline(node),
    );
    for (const type of ["desk", "savedDesk", "lobby"] as const) {
      await t.step(
        `${type}: waiting events are handled once, in order`,
        () => checkVisitors(node, type, hasDigests),
      );
    }
    await t.step(
      "a parent that has kept the reply answers, and not its child's step",
      () => checkUsher(node, hasDigests),
    );
    await t.step("owed answers reach their retries", () => checkKitchen(node));
  }

  await t.step("kept ids outlast weeks and the latest 256", async () => {
    await using node = await start(20 * dayMs);
    await checkTill(node, hasDigests);
  });

  await t.step("the nodes report no failure", () => {
    const alarms = /^(store_(rewound|failed)|actor_crashed|message_dropped)/;
    assert.deepEqual(alarmsIn(events, alarms), []);
  });
});

async function checkErasure(source: string): Promise<void> {
  await using store = storeAt(source);
  await store.open();
  const key = keptKeyOf({ id: "secret", isKept: true })!;
  const read = async () =>
    (await store.readReceipts([["till/closed", key]]))[0]!.body;
  assert.match(String(await read()), /secret/);
  await store.removeExpired(crashedAtMs);
  assert.equal(await read(), null);
}

async function checkHotline(node: Office): Promise<void> {
  await eventually(async () => {
    const { actors } = await node.list("hotline", { state: "open" });
    assert.equal(actors.length, 1);
  });
  const { context } = await node.actor("hotline", "1").snapshot(patient);
  assert.deepEqual(context.served, ["first", "second"]);
}

async function checkVisitors(
  node: Office,
  type: keyof typeof visitors,
  hasDigests: boolean,
): Promise<void> {
  const actor = node.actor(type, "1");
  const name = hasDigests ? "with id" : "retry";
  const retry = () =>
    actor.ask({ type: "visit", name }, { id: "visit", ...patient });
  const early = retry();
  actor.send({ type: "visit", name: "new" });
  actor.send({ type: "open" });
  assert.equal(await early, "served with id");
  assert.equal(await retry(), "served with id");
  assert.deepEqual(
    await actor.ask({ type: "list" }, patient),
    [...visitors[type], ...type === "savedDesk" ? [] : ["large"], "new"],
  );
}

async function checkUsher(node: Office, hasDigests: boolean): Promise<void> {
  const usher = node.actor("usher", "1");
  await usher.ask({ type: "open" }, patient);
  await eventually(async () =>
    assert.equal((await usher.waiting()).postponed, undefined)
  );
  await usher.ask({ type: "greet" }, patient);
  const retry = {
    type: "visit",
    name: hasDigests ? "guest" : "retry",
  } as const;
  assert.equal(await usher.ask(retry, { id: "visit", ...patient }), "welcome");
}

async function checkKitchen(node: Office): Promise<void> {
  const kitchen = node.actor("kitchen", "1");
  const retry = (dish: string) =>
    kitchen.ask({ type: "order", dish }, { id: dish, ...patient });
  const finish = (dish: string) =>
    kitchen.ask({ type: "finish", dish }, patient);

  // The tea was finished before the crash, and the promise of the cake was lost in it.
  assert.equal(await retry("tea"), "one tea");
  await assert.rejects(retry("cake"), { code: "unanswered" });

  const [soup] = await Promise.all([retry("soup"), finish("soup")]);
  assert.equal(soup, "one soup");
  await finish("salad");
  assert.equal(await retry("salad"), "one salad");

  // The order of the water has no id, so only the count shows that it is answered.
  assert.equal((await kitchen.waiting()).owedReplies, 1);
  const { context } = await finish("water");
  assert.equal((await kitchen.waiting()).owedReplies, undefined);
  assert.deepEqual(
    context.orders.map(({ dish }) => dish),
    ["soup", "salad", "tea", "cake", "water"],
  );
}

async function checkTill(node: Office, hasDigests: boolean): Promise<void> {
  const till = node.actor("till", "1");
  const pay = (id: string) => till.ask({ type: "pay" }, { id, ...patient });
  const buy = (id: string, receipt: string) =>
    till.ask(
      { type: "buy", receipt: hasDigests ? receipt : "again" },
      { id, ...patient },
    );

  // These displace the ordinary receipts, so that only `keepIdsMs` protects the stored ids.
  const roundCount = 8, roundSize = 50;
  for (let round = 0; round < roundCount; round++) {
    await Promise.all(
      Array.from({ length: roundSize }, (_, at) => pay(`${round} ${at}`)),
    );
  }

  assert.equal(await buy("short reply", "thanks"), "thanks");
  await assert.rejects(
    buy("long reply", "x".repeat(1_100)),
    /reply is no longer kept/,
  );
  const { context } = await pay("no reply");
  assert.equal(context.payments, 3 + roundCount * roundSize);
}
