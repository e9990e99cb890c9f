/**
 * Large states and many callers: what one turn of the event loop does, and what waiting costs.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { registerClass } from "rookery";
import { assign, createMachine } from "xstate";
import {
  ReadWindow,
  ROWS_MAX,
  ROWS_MIN,
  SLOW_MS,
} from "../../../src/keyed/saved/read_window.ts";
import { delayBy, failure } from "../../support/store_link.ts";
import { holdAnswer, holdCall, intercept } from "./faults.ts";
import { add, keysUpTo, room, saved, SavingNodes } from "./nodes.ts";

class Drawing {}
const megabyte = "x".repeat(1_000_000);
let onCoded = (): void => {};
registerClass("sizes_test.Drawing", Drawing, {
  encode: () => (onCoded(), megabyte),
  decode: () => (onCoded(), new Drawing()),
});

const board = createMachine({
  context: { n: 0, drawing: new Drawing() },
  on: {
    add: {
      actions: [
        assign({ n: ({ context }) => context.n + 1 }),
        ({ context, event }) => event.reply(context.n),
      ],
    },
  },
});

/** The budget applies only while the simulated clock advances, so the work lies between two timers. */
const onClock = (all: SavingNodes, work: () => Promise<unknown>) =>
  all.settle(
    delayBy(all.sim.clock, 1)(work).then(() =>
      delayBy(all.sim.clock, 1)(async () => {})
    ),
  );

const addToAll = (all: SavingNodes, node: any, count: number) =>
  onClock(
    all,
    () =>
      Promise.all(
        keysUpTo(count).map((key) => node.actor("room", key).ask(add)),
      ),
  );

function countCalls(all: SavingNodes, method: string): { count: number } {
  const calls = { count: 0 };
  intercept(all, method, (call) => (calls.count++, call()), Infinity);
  return calls;
}

Deno.test("no start, move, replacement, idle stop or last stop handles more than a few large states in one turn", async () => {
  await using all = new SavingNodes();
  let inTurn = 0, most = 0, node = await all.saving(board);
  onCoded = () => {
    if (inTurn === 0) all.sim.clock.setTimeout(() => inTurn = 0, 0);
    most = Math.max(most, ++inTurn);
  };
  const edit = () => addToAll(all, node, 12);
  const phases = {
    "first calls": edit,
    async deployment() {
      const old = node;
      node = await all.saving(board);
      await onClock(all, () => old.stop());
    },
    async "replacement and idle stop"() {
      node.host("room", board, { ...saved, idleMs: 2_000, replace: true });
      await all.until(() => node.keyed.count("room") === 0);
    },
    loads: edit,
    "last stop": () => onClock(all, () => node.stop()),
  };
  for (const [name, run] of Object.entries(phases)) {
    most = 0;
    await run();
    assert.ok(most > 0 && most <= 5, `${name}: ${most} states in one turn`);
  }
  for (const key of keysUpTo(12)) assert.equal((await all.storedOf(key)).n, 2);
});

Deno.test("callers on another node send nothing more while their keys load, and each row is read once", async () => {
  await using all = new SavingNodes();
  const host = await all.saving(), caller = await all.start();
  await all.contextOf(caller, "first");
  const loads = countCalls(all, "load");
  intercept(all, "load", delayBy(all.sim.clock, 900), Infinity);
  const { router } = caller.keyed.handles, { answered } = router;
  let attempts = 0;
  router.answered = (
    ...given: unknown[]
  ) => (attempts++, answered.apply(router, given));
  await addToAll(all, caller, 300);
  assert.deepEqual(
    [attempts, loads.count, host.keyed.count("room")],
    [300, 300, 301],
  );
});

Deno.test("a call that waits for a key across a partition reads no state, and ends its checks with its time limit", async () => {
  await using all = new SavingNodes();
  const [a, b] = [await all.saving(), await all.saving()],
    key = await all.keyOn(a);
  await all.ask(a, key, add);
  all.sim.network.partition([["10.0.0.1"]]);
  await all.until(() => b.nodes().length === 0);
  const loads = countCalls(all, "load"),
    far = b.actor("room", key),
    options = { timeoutMs: 2_000 };
  await assert.rejects(all.settle(far.ask(add, options)), { code: "timeout" });
  await assert.rejects(all.settle(far.delete(options)), { code: "timeout" });
  await all.pass(500);
  const heads = countCalls(all, "readHeads");
  await all.pass(2_000);
  assert.deepEqual([loads.count, heads.count], [0, 0]);
  const asked = far.ask(add);
  await all.settle(a.stop());
  assert.equal(await all.settle(asked), 2);
});

Deno.test("a row that can't be read is retried with backoff", async () => {
  await using all = new SavingNodes();
  const node = await all.saving();
  intercept(all, "load", failure, 4);
  const tookMs = await all.timeOf(node.actor("room", "1").ask(add));
  assert.ok(
    tookMs >= 200 + 400 + 800 + 1_600 && tookMs < 4_000,
    `${tookMs} ms`,
  );
});

Deno.test("callers that wait for a load follow their key to the next host", async () => {
  await using all = new SavingNodes();
  const old = await all.saving(), caller = await all.start();
  holdAnswer(all, "load");
  const asked = [1, 2, 3].map(() => caller.actor("room", "1").ask(add));
  await all.pass(1_000);
  await all.saving();
  await all.settle(old.stop());
  assert.deepEqual(await all.settle(Promise.all(asked)), [1, 2, 3]);
});

Deno.test("a key isn't idle while a caller waits for its claim", async () => {
  await using all = new SavingNodes();
  const node = await all.saving(room, { idleMs: 10 }),
    release = holdCall(all, "append");
  const asked = node.actor("room", "1").ask(add);
  await all.pass(600);
  release();
  assert.equal(await all.timeOf(asked), 0);
});

Deno.test("the number of rows that are read at once follows their size, and reads that hang don't count", () => {
  const window = new ReadWindow();
  let nowMs = 0;
  const roomAfter = (...sizes: number[]): number => {
    for (const chars of sizes) window.noteRow(chars);
    nowMs += SLOW_MS;
    let count = 0;
    for (; count < 1_000 && window.hasRoom(nowMs); count++) window.begin(nowMs);
    return count;
  };
  assert.equal(roomAfter(), 32);
  assert.equal(roomAfter(...Array(50).fill(100)), ROWS_MAX);
  assert.equal(roomAfter(1_000_000, 100), 9);
  assert.equal(roomAfter(30_000_000), ROWS_MIN);
});
