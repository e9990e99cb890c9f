/**
 * `delete()` on keys that are busy or move, and the unlisted rows of keys that have never changed.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { refTo } from "rookery/durable";
import { assign, createMachine } from "xstate";
import { deletionOf } from "../../../src/durable/format/deletion.ts";
import { Placement } from "../../../src/protocol/keyed/placement.ts";
import { delayBy, failure } from "../../support/store_link.ts";
import { holdCall, intercept } from "./faults.ts";
import { add, keysUpTo, room, saved, SavingNodes } from "./nodes.ts";

const DAY_MS = 24 * 3_600_000, read = { type: "read" };

/** Each start from the input gets the next number. */
function numbered() {
  let last = 0;
  return createMachine({
    types: { context: {} as { code: number } },
    context: () => ({ code: ++last }),
    on: {
      read: { actions: ({ context, event }) => event.reply(context.code) },
      add: { actions: assign({ code: 0 }) },
    },
  });
}

Deno.test("a key whose saves follow each other without a gap is deleted after the current one", async () => {
  await using all = new SavingNodes();
  const host = await all.saving(room, { store: { everyMs: 100 } }),
    front = await all.start();
  await all.ask(front, "1", add);
  intercept(all, "append", delayBy(all.sim.clock, 157), Infinity);
  for (let ms = 0; ms < 2_000; ms += 20) {
    all.sim.clock.setTimeout(() => front.actor("room", "1").send(add), ms);
  }
  await all.pass(1_010);
  assert.ok(await all.timeOf(host.actor("room", "1").delete()) <= 2 * 157);
  await all.pass(1_500);
  assert.equal((await all.contextOf(host, "1")).n, 49);
});

Deno.test("a key whose last save keeps failing can be deleted", async () => {
  await using all = new SavingNodes();
  const node = await all.saving(room, { idleMs: 500 });
  await all.ask(node, "1", add);
  await all.pass(10);
  const mend = intercept(all, "append", failure, Infinity);
  await all.ask(node, "1", add);
  await all.pass(20_000);
  mend();
  await all.settle(node.actor("room", "1").delete({ timeoutMs: 100 }));
  assert.deepEqual(
    [await all.storedOf("1"), node.keyed.count("room")],
    [undefined, 0],
  );
});

for (const change of ["joins", "stops"]) {
  Deno.test(`a deletion happens once, and before later calls, if a host ${change} meanwhile`, async () => {
    for (
      const [idleMs, slow] of [
        [60_000, "append"],
        [1_000, "append"],
        [1_000, "load"],
      ] as const
    ) {
      await using all = new SavingNodes();
      const stays = await all.saving(room, { idleMs }),
        other = await all.withStore();
      const join = () => other.host("room", room, { ...saved, idleMs });
      if (change === "stops") join();
      const keys = keysUpTo(8);
      for (const key of keys) await all.ask(stays, key, add);
      await all.pass(2_000);
      intercept(all, slow, delayBy(all.sim.clock, 300), keys.length);
      const resets = keys.map((key) => stays.actor("room", key))
        .map((each) => Promise.all([each.delete(), each.ask(add)]));
      await all.pass(20);
      if (change === "stops") void other.stop();
      else join();
      for (const [, n] of await all.settle(Promise.all(resets))) {
        assert.equal(n, 1);
      }
      await all.pass(2_000);
      for (const key of keys) {
        const { bookkeeping } = JSON.parse(
          (await all.store.load(`room/${key}`)).state,
        );
        assert.deepEqual(
          [(await all.storedOf(key)).n, bookkeeping.deletions],
          [1, 1],
        );
      }
      assert.deepEqual(all.losses, []);
    }
  });
}

Deno.test("a running key doesn't move during its deletion, and one that has started elsewhere is deleted there", async () => {
  for (const isRunning of [true, false]) {
    await using all = new SavingNodes();
    const a = await all.saving(room, { idleMs: isRunning ? 60_000 : 500 });
    const b = await all.withStore(),
      placement = new Placement([a.name, b.name]);
    const key = keysUpTo(20).find((key) =>
      placement.ownerOf(`room/${key}`) === b.name
    )!;
    await all.ask(a, key, add);
    await all.pass(2_000);
    const release = holdCall(all, "load"),
      deleted = a.actor("room", key).delete();
    await all.pass(10);
    b.host("room", room, saved);
    const read = b.actor("room", key).snapshot();
    await all.pass(1_000);
    release();
    await all.settle(deleted);
    assert.equal((await all.settle<any>(read)).context.n, isRunning ? 0 : 1);
    assert.equal(await all.ask(b, key, add), 1);
  }
});

Deno.test("a singleton starts again after its deletion", async () => {
  await using all = new SavingNodes();
  const node = await all.saving(room, { singleton: "1" });
  await all.ask(node, "1", add);
  await all.settle(node.actor("room", "1").delete());
  await all.pass(10);
  assert.equal(node.keyed.actor("room", "1").getSnapshot().context.n, 0);
});

Deno.test("an unlisted row keeps the first state until it is deleted, whether its key runs or not", async () => {
  await using all = new SavingNodes();
  const node = await all.saving(numbered(), { idleMs: 500 });
  for (const [code, pauseMs] of [[1, 0], [2, 1_000], [3, 0]] as const) {
    assert.equal(await all.ask(node, "1", read), code);
    await all.until(() => node.keyed.count("room") === 0);
    assert.equal(await all.ask(node, "1", read), code);
    await all.pass(pauseMs);
    assert.equal(await all.settle(node.count("room")), 0);
    await all.settle(node.actor("room", "1").delete());
    assert.equal(await all.storedOf("1"), undefined);
  }
});

Deno.test("forgetDeletedAfterMs removes old deleted and unlisted rows, unless their keys run or have changed", async () => {
  const keys = ["deleted", "unlisted", "running", "changed", "late", "young"];
  for (const forgetDeletedAfterMs of [DAY_MS, undefined]) {
    await using all = new SavingNodes();
    const node = await all.start({ durable: { store: all.store } });
    node.host("room", numbered(), {
      ...saved,
      idleMs: 500,
      forgetDeletedAfterMs,
    });
    for (const key of keys.slice(0, -1)) await all.ask(node, key, read);
    await all.ask(node, "changed", add);
    await all.settle(node.actor("room", "deleted").delete());
    await all.sim.advanceAsync(DAY_MS - 30_000);
    await all.ask(node, "young", read);
    node.actor("room", "running").subscribe({ error() {} });
    // This key changes and stops between the search for old rows and their removal.
    intercept(all, "findDeleted", async (call) => {
      const page: any = await call();
      if (!page.some(({ id }: any) => id === "room/late")) return page;
      await node.actor("room", "late").ask(add);
      return delayBy(all.sim.clock, 2_000)(() => page);
    }, Infinity);
    await all.sim.advanceAsync(180_000);
    const rows = await Promise.all(
      keys.map((key) => all.store.load(`room/${key}`)),
    );
    assert.deepEqual(
      keys.filter((_, at) => rows[at]),
      keys.slice(forgetDeletedAfterMs ? 2 : 0),
    );
    assert.equal(
      await all.ask(node, "unlisted", read),
      forgetDeletedAfterMs ? 7 : 2,
    );
  }
});

for (const how of ["while it runs", "twice", "by the command"]) {
  Deno.test(`a key that is deleted ${how} ignores the retry of an event that it has had`, async () => {
    await using all = new SavingNodes();
    const startSender = async (): Promise<any> => {
      const node = await all.withStore({ drain_ms: 0 });
      node.host("shop", room);
      return node;
    };
    const tell = (node: any): Promise<unknown> =>
      all.settle(
        node.actor("shop", "1").ask({
          type: "tell",
          to: refTo("room", "1"),
          events: [{ type: "add" }],
        }),
      );
    const first = await startSender();
    await tell(first);
    // The sender can't store the confirmation.
    await all.pass(2_000);
    all.cut.add(first);
    const host = await all.saving();
    await all.pass(500);
    assert.equal((await all.contextOf(host, "1")).n, 1);
    const remove = () => all.settle(host.actor("room", "1").delete());
    if (how !== "by the command") await remove();
    if (how === "twice") await remove();
    await all.settle(Promise.all([first.stop(), host.stop()]));
    if (how === "by the command") {
      const row = await all.store.load("room/1");
      await all.store.append([deletionOf("room/1", row, "")]);
    }
    assert.match((await all.store.load("shop/1")).state, /add/);
    const next = await all.saving(), second = await startSender();
    await all.pass(20_000);
    assert.equal((await all.contextOf(next, "1")).n, 0);
    await tell(second);
    await all.pass(2_000);
    assert.equal((await all.storedOf("1")).n, 1);
    assert.doesNotMatch(
      (await all.store.load("room/1")).state,
      /formerSenders/,
    );
  });
}
