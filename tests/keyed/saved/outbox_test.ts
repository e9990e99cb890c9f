/**
 * The events that saved keys send to other keys.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { refTo } from "rookery/durable";
import { assign, createMachine, enqueueActions } from "xstate";
import { moveOut } from "../../../src/durable/format/receipts.ts";
import {
  newBookkeeping,
  runSender,
} from "../../../src/durable/format/record.ts";
import { Outbox } from "../../../src/keyed/saved/outbox.ts";
import { saved, SavingNodes } from "./nodes.ts";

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

for (const [kind, options] of Object.entries({ durable, saved })) {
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

Deno.test("the events of a deleted key still arrive, or are reported when its node stops", async () => {
  for (const isHosted of [true, false]) {
    await using all = new SavingNodes();
    const node = await all.saving(shop);
    for (const item of "ab") await sell(all, node, item);
    await all.pass(1_100);
    await all.settle(node.actor("room", "1").delete());
    assert.doesNotMatch((await all.store.load("room/1")).state, /note/);
    if (isHosted) {
      node.host("book", book);
      assert.equal(await itemsOf(all, node), "ab");
    }
    await all.settle(node.stop());
    assert.equal(all.seen("message_dropped").length, isHosted ? 0 : 2);
  }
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
  const sender: any = { id: "room/1", clock: { nowMs: () => 0 }, parts };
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
