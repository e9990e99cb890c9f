/**
 * The timers of saved keys that aren't in memory.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { createMachine, fromCallback, fromPromise } from "xstate";
import { SavingNodes } from "./nodes.ts";

const bid = { type: "bid" };

/** Takes bids for 5 s. Calls `note` then, and again 5 s later. */
const auction = (note: () => void): any =>
  createMachine({
    initial: "open",
    states: {
      open: { after: { 5_000: "sold" }, on: { bid: { actions: () => {} } } },
      sold: { entry: note, after: { 5_000: "over" } },
      over: { entry: note },
    },
  });

Deno.test("a chain of timers wakes an idle key on time, without a warning", async () => {
  await using all = new SavingNodes();
  const { clock } = all.sim, times: number[] = [];
  const machine = auction(() => times.push(clock.nowMs()));
  const node = await all.saving(machine, { idleMs: 500 });
  await all.ask(node, "1", bid);
  const beganMs = clock.nowMs();
  await all.pass(4_000);
  assert.equal(node.keyed.count("room"), 0);
  await all.pass(8_000);
  const tenths = times.map((ms) => Math.round((ms - beganMs) / 100));
  assert.deepEqual([tenths, all.seen("state_warning")], [[50, 100], []]);
});

Deno.test("after a restart, an overdue timer fires before the first call, and also without one", async () => {
  await using all = new SavingNodes();
  let sold = 0;
  const machine = auction(() => sold++), first = await all.saving(machine);
  for (const key of "12") await all.ask(first, key, bid);
  await all.settle(first.stop());
  await all.pass(6_000);
  const next = await all.saving(machine);
  await assert.rejects(all.ask(next, "1", bid), { code: "unhandled" });
  await all.pass(1_000);
  assert.equal(sold, 2);
});

for (const [wakesLoops, beats] of [[undefined, 5], [false, 1], [true, 5]]) {
  Deno.test(`with wakesLoops ${wakesLoops}, the loop of an idle key runs ${beats} of 5 times`, async () => {
    await using all = new SavingNodes();
    let count = 0;
    const beat = { target: "on", reenter: true, actions: () => count++ };
    const machine = createMachine({
      initial: "off",
      states: { off: { on: { bid: "on" } }, on: { after: { 3_000: beat } } },
    });
    const store = { everyMs: 1_000, wakesLoops };
    const node = await all.saving(machine, { store, idleMs: 500 });
    await all.ask(node, "1", bid);
    await all.pass(16_500);
    assert.deepEqual([count, all.seen("state_warning")], [beats, []]);
  });
}

Deno.test("a loop through a promise sleeps too", async () => {
  await using all = new SavingNodes();
  let polls = 0;
  const src = fromPromise(() => Promise.resolve(polls++));
  const machine = createMachine({
    initial: "waiting",
    states: {
      waiting: { after: { 3_000: "polling" } },
      polling: { invoke: { src, onDone: "resting" } },
      resting: { after: { 3_000: "waiting" } },
    },
    on: { bid: { actions: () => {} } },
  });
  const store = { everyMs: 1_000, wakesLoops: false };
  await all.ask(await all.saving(machine, { store, idleMs: 500 }), "1", bid);
  await all.pass(30_000);
  assert.equal(polls, 1);
});

/** A race between work and a deadline. */
const race = (src: any): any =>
  createMachine({
    initial: "new",
    states: {
      new: { on: { bid: "open" } },
      open: {
        invoke: { src, onDone: "won" },
        on: { bid: "won" },
        after: { 20_000: "late" },
      },
      won: {},
      late: {},
    },
  });

Deno.test("after a restart, an overdue timer fires before a promise runs again, and before the events of callbacks", async () => {
  let runs = 0;
  const promise = fromPromise(() => Promise.resolve(runs++));
  const callback = fromCallback(({ sendBack }) => sendBack(bid));
  for (
    const [before, after] of [
      [fromPromise(() => new Promise(() => {})), promise],
      [fromCallback(() => {}), callback],
    ]
  ) {
    await using all = new SavingNodes();
    const first = await all.saving(race(before));
    await all.ask(first, "1", bid);
    await all.settle(first.stop());
    await all.pass(20_000);
    const next = await all.saving(race(after));
    const { value } = await all.settle<any>(next.actor("room", "1").snapshot());
    assert.deepEqual([value, runs], ["late", 0]);
  }
});

Deno.test("work that has waited for an overdue timer continues after it", async () => {
  await using all = new SavingNodes();
  const seen: string[] = [];
  const machine = createMachine({
    invoke: [
      { src: fromPromise(() => new Promise(() => seen.push("promise"))) },
      {
        src: fromCallback(({ sendBack }) =>
          [..."ab"].forEach((type) => sendBack({ type }))
        ),
      },
    ],
    after: { 20_000: { actions: () => seen.push("timer") } },
    on: { "*": { actions: ({ event }) => seen.push(event.type) } },
  });
  const first = await all.saving(machine);
  await all.ask(first, "1", bid);
  await all.settle(first.stop());
  await all.pass(20_000);
  seen.length = 0;
  await all.ask(await all.saving(machine), "1", bid);
  assert.deepEqual(seen, ["timer", "promise", "a", "b", "bid"]);
});

Deno.test("keys make room for each other's timers", async () => {
  await using all = new SavingNodes();
  let fired = 0;
  const node = await all.saving(auction(() => fired++), { keysMax: 2 });
  for (let key = 0; key < 20; key++) await all.ask(node, `${key}`, bid);
  await all.pass(15_000);
  assert.equal(fired, 2 * 20);
  assert.deepEqual(all.seen("state_warning"), []);
  assert.equal(node.keyed.count("room"), 2);
});

Deno.test("a timer that keysMax keeps from firing causes a warning", async () => {
  await using all = new SavingNodes();
  const machine = auction(() => {}), first = await all.saving(machine);
  for (const key of "123") await all.ask(first, key, bid);
  await all.settle(first.stop());
  await all.saving(machine, { keysMax: 1, singleton: "main" });
  await all.pass(6_000);
  const [warning, ...more] = all.seen("state_warning");
  assert.match(warning.message, /timers.*keysMax is 1/);
  assert.deepEqual(more, []);
});

Deno.test("a pause of the process doesn't delay a timer that is due after it", async () => {
  await using all = new SavingNodes();
  const node = await all.saving(race(fromCallback(() => {})));
  await all.ask(node, "1", bid);
  const { clock } = all.sim.host("10.0.0.1");
  clock.sleep();
  await all.pass(15_000);
  clock.wake();
  await all.pass(6_100);
  assert.match((await all.store.load("room/1")).state, /"value":"late"/);
});
