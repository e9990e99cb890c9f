/**
 * The events that saved keys send to other keys.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { refTo } from "rookery/durable";
import { simulation } from "rookery/sim";
import { assign, createMachine, enqueueActions, fromPromise } from "xstate";
import { deletionOf } from "../../../src/durable/format/deletion.ts";
import { moveOut } from "../../../src/durable/format/receipts.ts";
import {
  newBookkeeping,
  runSender,
} from "../../../src/durable/format/record.ts";
import { Outbox } from "../../../src/keyed/saved/outbox.ts";
import {
  Senders,
  SENDERS_MIN,
} from "../../../src/protocol/messaging/keyed_senders.ts";
import { failure, lostAnswer } from "../../support/store_link.ts";
import { intercept } from "./faults.ts";
import { saved, SavingNodes } from "./nodes.ts";
import { someOf } from "../../support/sim_scenario.ts";

const shop = createMachine({
  on: {
    sell: {
      actions: enqueueActions(({ event: { item }, enqueue, self }: any) => {
        enqueue.sendTo(refTo("book", "1"), { type: "note", item });
        if (item === "bad") enqueue.sendTo(self, { type: "crash" });
      }),
    },
    crash: { actions: () => assert.fail("as ordered") },
  },
});

const book = createMachine({
  context: { items: "" },
  on: {
    note: {
      actions: assign({
        items: ({ context, event }) => context.items + event.item,
      }),
    },
  },
});

const durable = { store: undefined };

const sell = (all: SavingNodes, node: any, item: string): Promise<unknown> =>
  all.ask(node, "1", { type: "sell", item });

async function itemsOf(all: SavingNodes, node: any): Promise<string> {
  await all.pass(10_000);
  const { context } = await all.settle<any>(node.actor("book", "1").snapshot());
  return context.items;
}

for (
  const [kind, options] of Object.entries({
    durable,
    saved,
    "in memory": { store: false },
  })
) {
  Deno.test(`events for a key that is ${kind} wait through restarts, and arrive in order`, async () => {
    await using all = new SavingNodes();
    for (const item of "ab") {
      const node = await all.saving(shop);
      await sell(all, node, item);
      await assert.rejects(sell(all, node, "bad"), { code: "exit" });
      await all.settle(node.stop());
    }
    const node = await all.saving(shop);
    node.host("book", book, options);
    assert.equal(await itemsOf(all, node), "ab");
    assert.doesNotMatch((await all.store.load("room/1")).state, /unconfirmed/);
    assert.deepEqual(all.seen("message_dropped"), []);
  });
}

for (const [kind, options] of someOf(
  "unsaved confirmations",
  Object.entries({ durable, saved }),
)) {
  Deno.test(`an event whose confirmation wasn't saved counts once when its sender continues as ${kind}`, async () => {
    await using all = new SavingNodes();
    const first = await all.saving(shop, {}, { drain_ms: 0 });
    await sell(all, first, "a");
    await all.pass(1_100);
    all.cut.add(first);
    const keeper = await all.withStore();
    keeper.host("book", book);
    assert.equal(await itemsOf(all, keeper), "a");
    await all.settle(first.stop());
    assert.match((await all.store.load("room/1")).state, /unconfirmed/);
    await sell(all, await all.saving(shop, options), "b");
    assert.equal(await itemsOf(all, keeper), "ab");
  });
}

Deno.test("a type that becomes durable sends its unconfirmed events in order, without a call", async () => {
  await using all = new SavingNodes();
  for (const items of ["ab", "c"]) {
    const node = await all.saving(shop);
    for (const item of items) await sell(all, node, item);
    await all.settle(node.stop());
  }
  const node = await all.saving(shop, durable);
  node.host("book", book);
  assert.equal(await itemsOf(all, node), "abc");
  assert.doesNotMatch((await all.store.load("room/1")).state, /note/);
});

Deno.test("a host with store: false reports the unconfirmed events of a key that it takes", async () => {
  await using all = new SavingNodes();
  const first = await all.saving(shop);
  await sell(all, first, "a");
  await all.host(shop);
  await all.settle(first.stop());
  assert.deepEqual(all.seen("message_dropped").map(({ event }) => event), [
    "note",
  ]);
});

const remove = (all: SavingNodes, node: any): Promise<unknown> =>
  all.settle(node.actor("room", "1").delete());

async function restart(
  all: SavingNodes,
  node: any,
  options = {},
  machine: any = shop,
): Promise<any> {
  await all.settle(node.stop());
  return await all.saving(machine, options);
}

/** Each deletes `room/1`, and resolves to the next node if there is one. */
const deletions: Record<string, (all: SavingNodes, node: any) => Promise<any>> =
  {
    "while it runs": async (all, node) => void await remove(all, node),
    "twice, and before a restart": async (all, node) => {
      for (const _ of "12") await remove(all, node);
      return restart(all, node);
    },
    "before its type becomes durable": async (all, node) => {
      await remove(all, node);
      return restart(all, node, durable);
    },
    "and read after a restart": async (all, node) => {
      await remove(all, node);
      const next = await restart(all, node);
      await all.contextOf(next, "1");
      return next;
    },
    "while its state is incompatible": async (all, node) => {
      const other = createMachine({ initial: "new", states: { new: {} } });
      const next = await restart(all, node, {}, other);
      await remove(all, next);
      return next;
    },
    "by a write whose answer is lost": async (all, node) => {
      intercept(all, "append", lostAnswer);
      await assert.rejects(remove(all, node), /no answer/);
    },
    "before a write fails": async (all, node) => {
      await remove(all, node);
      intercept(all, "append", failure);
    },
    "by the command": async (all, node) => {
      const next = await restart(all, node);
      await all.pass(2_000);
      const row = await all.store.load("room/1");
      assert.deepEqual(
        await all.store.append([deletionOf("room/1", row, "")]),
        [true],
      );
      await all.pass(2_000);
      return next;
    },
  };

for (const [how, erase] of Object.entries(deletions)) {
  Deno.test(`the events of a key that is deleted ${how} arrive once, and leave its row`, async () => {
    await using all = new SavingNodes();
    const first = await all.saving(shop);
    for (const item of "ab") {
      await sell(all, first, item);
      await all.pass(300);
    }
    const node = await erase(all, first) ?? first;
    node.host("book", book);
    assert.equal(await itemsOf(all, node), "ab");
    const { state, dueAtMs } = await all.store.load("room/1");
    assert.doesNotMatch(state, /note|machine/);
    assert.deepEqual([dueAtMs, all.seen("message_dropped")], [null, []]);
  });
}

Deno.test("a key that is created again sends the events of the deleted one first", async () => {
  await using all = new SavingNodes();
  const first = await all.saving(shop);
  for (const item of "abc") {
    await remove(all, first);
    await sell(all, first, item);
  }
  const node = await restart(all, first);
  node.host("book", book);
  assert.equal(await itemsOf(all, node), "abc");
});

for (const [kind, before, after] of someOf(
  "recipients that change",
  [
    ["saved", durable, saved],
    ["durable", saved, durable],
  ] as const,
)) {
  Deno.test(`events follow a recipient whose type becomes ${kind} while they wait`, async () => {
    // Between durable actors, events wait in the inbox.
    for (const sender of before === saved ? [saved, durable] : [saved]) {
      await using all = new SavingNodes();
      const node = await all.saving(shop, sender),
        first = await all.withStore();
      first.host("book", book, before);
      await sell(all, node, "a");
      assert.equal(await itemsOf(all, first), "a");
      await all.settle(first.stop());
      for (const item of "bc") await sell(all, node, item);
      (await all.withStore()).host("book", book, after);
      assert.equal(await itemsOf(all, node), "abc");
    }
  });
}

Deno.test("a sender that ends while its first event is being refused lets no later one overtake that", async () => {
  const items = "abcdefghijklmnopqrst";
  for (const pauseMs of [3_000, 3_300, 3_600]) {
    await using all = new SavingNodes();
    const node = await all.saving(shop), keeper = await all.withStore();
    keeper.host("book", book, { store: false, keysMax: 1 });
    await all.settle(node.actor("book", "other").snapshot());
    all.sim.network.setConditions({ delayMsMin: 400, delayMsMax: 400 });
    for (const item of items) await sell(all, node, item);
    await all.pass(pauseMs);
    keeper.host("book", book, { store: false, replace: true });
    await remove(all, node);
    assert.equal(await itemsOf(all, keeper), items);
  }
});

Deno.test("events that stay unconfirmed for a minute cause one warning", async () => {
  await using all = new SavingNodes();
  const node = await all.saving(shop);
  for (const count of [0, 1, 1]) {
    await sell(all, node, "a");
    await all.pass(50_000);
    assert.equal(all.seen("state_warning").length, count);
  }
  assert.match(all.seen("state_warning")[0].message, /"note" for book.1/);
});

Deno.test("a key deduplicates the events of a crowd of senders, until it has been busy for a minute", () => {
  const crowd = Array.from({ length: 2 * SENDERS_MIN }, (_, at) => `${at}`);
  let receipts = new Senders(), nowMs = 0;
  assert.ok(crowd.every((sender) => receipts.isNew(sender, 1)));
  for (let second = 1; second <= 60; second++) {
    assert.ok(crowd.every((sender) => !receipts.isNew(sender, 1)));
    // Neither a move nor a long pause ends that time.
    if (second % 7 === 0) receipts = new Senders(receipts.packed());
    nowMs += 3_600_000;
    for (const _ of "12") receipts.age({ nowMs: () => nowMs });
  }
  assert.deepEqual(
    receipts.packed().map(([sender]) => sender),
    crowd.slice(-SENDERS_MIN),
  );
});

Deno.test("a save sheds its old senders", async () => {
  await using all = new SavingNodes();
  const first = await all.saving(book), note = { type: "note", item: "a" };
  await all.ask(first, "1", note);
  await all.settle(first.stop());
  const senders = Array.from({ length: 2_000 }, (_, at) => [`${at}`, 1, 59]);
  intercept(all, "load", async (call) => {
    const row: any = await call(), receipts = { requests: [], senders };
    return {
      ...row,
      state: JSON.stringify({ ...JSON.parse(row.state), receipts }),
    };
  });
  await all.ask(await all.saving(book), "1", note);
  await all.pass(1_100);
  const { receipts } = JSON.parse((await all.store.load("room/1")).state);
  assert.equal(receipts.senders.length, SENDERS_MIN);
});

Deno.test("a sendTo throws once the unconfirmed events are too long", async () => {
  await using all = new SavingNodes();
  const node = await all.saving(shop, { store: { everyMs: 60_000 } });
  for (const _ of "12") await sell(all, node, "x".repeat(8e6));
  await assert.rejects(sell(all, node, "a"), /2 events with 16\d+ characters/);
});

Deno.test("the receipt for a run of a saved sender expires, unlike that for a durable one", () => {
  const senders = ["process", runSender("room/1", "p-1"), "room/1#p-1"]
    .map((from) => ({ from, n: 1, first: 1 }));
  const row = { machineLength: 0, seq: 1, wallMs: 0 }, dayMs = 86_400_000;
  const { receipts } = moveOut({ ...newBookkeeping(""), senders }, row)!;
  assert.deepEqual(
    receipts!.map(({ expiresAtMs }) => expiresAtMs),
    [7 * dayMs, 90 * dayMs, Number.MAX_SAFE_INTEGER],
  );
});

/** An outbox with two events of one run, and one of the next. The test plays their recipient. */
function rig(): { outbox: Outbox; sent: any[]; dropped: string[] } {
  const sent: any[] = [], dropped: string[] = [];
  const parts = { dropped: (_: string, type: string) => dropped.push(type) };
  const { clock } = simulation({ seed: 1 });
  const sender: any = { id: "room/1", clock, parts };
  const store: any = {
    send: (it: unknown) => sent.push(it),
    dropped: () => {},
  };
  const outbox = new Outbox(sender, store, 0);
  for (const [n, from] of ["old", "old", "new"].entries()) {
    outbox.add({ from, n, to: "book/1", event: `{"type":"${n}"}` });
  }
  return { outbox, sent, dropped };
}

Deno.test("the events of a later run wait until all earlier ones are confirmed", () => {
  const { sent } = rig();
  for (const at of [0, 1]) {
    assert.equal(sent.length, 2);
    sent[at].done({ type: "done" });
  }
  assert.equal(sent[2].from, "new");
});

Deno.test("a stop reports each unconfirmed event once, and only if its key has no next run", () => {
  const [kept, lost] = [rig(), rig()];
  lost.outbox.orphan();
  for (const { done } of [...kept.sent, ...lost.sent]) done("closed");
  assert.deepEqual([kept.dropped, lost.dropped], [[], ["0", "1", "2"]]);
});

Deno.test("a host that is full of senders takes recipients up to twice keysMax, but no callers", async () => {
  await using all = new SavingNodes();
  const node = await all.withStore();
  let steps = 0;
  const actions = enqueueActions(({ enqueue }: any) => {
    enqueue.sendTo(refTo("absent", "1"), { type: "pass" });
    if (++steps < 20) {
      enqueue.sendTo(refTo("room", `${steps}`), { type: "pass" });
    }
  }) as any;
  node.host("room", createMachine({ on: { pass: { actions } } }), {
    ...saved,
    keysMax: 3,
  });
  await all.ask(node, "0", { type: "pass" });
  await all.pass(10_000);
  assert.equal(steps, 6);
  await assert.rejects(all.ask(node, "other", { type: "pass" }), {
    code: "busy",
  });
});

Deno.test("recipients wait at keysMax while work runs that will make room", async () => {
  await using all = new SavingNodes();
  const node = await all.withStore();
  const work = Promise.withResolvers<void>();
  let started = 0;
  const src = fromPromise(() => {
    started++;
    return work.promise;
  });
  const actions = enqueueActions(({ enqueue }: any) => {
    for (const key of "abcdef") {
      enqueue.sendTo(refTo("room", key), { type: "run" });
    }
  }) as any;
  const machine = createMachine({
    initial: "resting",
    states: {
      resting: { on: { spread: { actions }, run: "working" } },
      working: { invoke: { src, onDone: "resting" } },
    },
  });
  node.host("room", machine, { ...saved, keysMax: 3 });
  await all.ask(node, "hub", { type: "spread" });
  await all.pass(10_000);
  assert.equal(started, 2);
  work.resolve();
  await all.pass(30_000);
  assert.equal(started, 6);
});
