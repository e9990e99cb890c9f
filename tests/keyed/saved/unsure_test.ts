/**
 * What reaches a saved key without a call, while its node isn't sure that it holds the row: timers, work and presence.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { refTo } from "rookery/durable";
import {
  assign,
  createMachine,
  fromCallback,
  fromPromise,
  sendTo,
} from "xstate";
import { scenario } from "../../support/sim_scenario.ts";
import { Dice } from "../moves_trial/dice.ts";
import { holdAnswer } from "./faults.ts";
import { keysUpTo, SavingNodes } from "./nodes.ts";

const go = { type: "go" };

/** More events than may wait for long. */
const FLOOD = 10_010;

const book = createMachine({
  context: { causes: [] as string[] },
  on: {
    note: {
      actions: assign({
        causes: ({ context, event }) => [...context.causes, event.cause],
      }),
    },
  },
});

/** Tells its book which cause has ended it. `go` has the time for each. */
function race({ sim: { clock } }: SavingNodes): any {
  const at = (atMs: number | undefined, task: () => void): () => void => {
    if (atMs === undefined) return () => {};
    const timer = clock.setTimeout(task, Math.max(0, atMs - clock.nowMs()));
    return () => clock.clearTimeout(timer);
  };
  const end = (cause: string): any => ({
    target: "over",
    actions: sendTo(
      ({ self }: any) => refTo("book", self.id.slice("room/".length)),
      { type: "note", cause },
    ),
  });
  return createMachine(
    {
      context: {},
      on: { spoil: { actions: assign({ helper: () => () => {} }) } },
      initial: "new",
      states: {
        new: { on: { go: "open" } },
        open: {
          invoke: [{
            src: fromPromise(({ input }: any) =>
              new Promise<void>((resolve) => at(input, resolve))
            ),
            input: ({ event }: any) => event.promise,
            onDone: end("promise"),
          }, {
            src: fromCallback(({ input, sendBack }: any) =>
              at(input, () => sendBack({ type: "ring" }))
            ),
            input: ({ event }: any) => event.callback,
          }, {
            src: fromCallback(({ input, sendBack }: any) =>
              at(input, () => {
                for (let n = 0; n < FLOOD; n++) sendBack({ type: "noise" });
              })
            ),
            input: ({ event }: any) => event.flood,
          }],
          after: { deadline: end("timer") },
          on: {
            ring: end("callback"),
            "rookery.presence": {
              guard: ({ event }: any) => event.present.length === 0,
              ...end("absence"),
            },
          },
        },
        over: {},
      },
    },
    { delays: { deadline: ({ event }) => event.timer - clock.nowMs() } },
  );
}

async function causesOf(
  all: SavingNodes,
  node: any,
  key: string,
): Promise<string[]> {
  const { context } = await all.settle<any>(node.actor("book", key).snapshot());
  return context.causes;
}

scenario("a copy that is cut off takes no step", async (seed) => {
  const { below, chance, pick } = new Dice(`unsure ${seed}`);
  // Without the store, the other host loads nothing, and the same copies continue.
  for (const isTakenOver of [true, false]) {
    await using all = new SavingNodes(seed);
    const a = await all.saving(race(all)), b = await all.saving(race(all));
    a.host("book", book);
    const keys = keysUpTo(10), expected: string[][] = [];
    const flooded = await all.keyOn(b);
    for (const key of keys) {
      const cause = pick(["timer", "promise", "callback"]);
      const atMs = all.sim.clock.nowMs() + 30_000 + below(5_000);
      const flood = key === flooded && isTakenOver ? atMs + 1 : undefined;
      const times = { timer: atMs + 2_000, flood, [cause]: atMs };
      await all.ask(a, key, { ...go, ...times });
      expected.push([cause]);
    }
    for (let second = 0; second < 60; second += 2) {
      for (const key of keys) {
        // A report fails while its key is unreachable.
        void Promise.allSettled([a.actor("room", key).reportPresent(["ann"])]);
      }
      await all.pass(2_000);
      if (second === 0) {
        for (const key of keys) {
          if (chance(0.3)) await all.ask(a, key, { type: "spoil" });
        }
      } else if (second === 2) {
        all.isolate(b);
        if (!isTakenOver) all.cut.add(a);
      } else if (second === 40) {
        all.sim.network.heal();
        all.cut.clear();
      }
    }
    const causes: string[][] = [];
    for (const key of keys) causes.push(await causesOf(all, a, key));
    assert.equal(causes.join(" "), expected.join(" "));
  }
}, { count: 8 });

Deno.test("a copy that is cut off keeps a burst and a result, and reports the excess", async () => {
  await using all = new SavingNodes();
  const result = Promise.withResolvers<void>(), taken: string[] = [];
  const actions = ({ event }: any): number => taken.push(event.type);
  let send!: (event: any) => void;
  const machine = createMachine({
    invoke: [
      { src: fromCallback(({ sendBack }) => void (send = sendBack)) },
      { src: fromPromise(() => result.promise), id: "job" },
    ],
    on: { go: { actions: () => {} }, "*": { actions } },
  });
  const a = await all.saving(machine), b = await all.saving(machine);
  await all.ask(a, "1", go);
  all.isolate(b);
  all.cut.add(a);
  await all.pass(30_000);
  for (let n = 0; n < FLOOD; n++) send({ type: "burst" });
  await all.pass(6_000);
  send({ type: "excess" });
  result.resolve();
  await all.pass(1_000);
  assert.equal(taken.length, 0);
  all.sim.network.heal();
  all.cut.clear();
  await all.pass(10_000);
  assert.deepEqual(
    [taken.slice(FLOOD - 1), all.seen("message_dropped").map((e) => e.event)],
    [["burst", "xstate.done.actor.job"], ["excess"]],
  );
});

Deno.test("a timer that a jump of the clock has made overdue fires before a user leaves", async () => {
  await using all = new SavingNodes();
  const node = await all.saving(race(all));
  node.host("book", book);
  await all.ask(node, "1", { ...go, timer: all.sim.clock.nowMs() + 30_000 });
  await all.settle(node.actor("room", "1").reportPresent(["ann"]));
  all.sim.host("10.0.0.1").clock.aheadMs = 60_000;
  await all.pass(15_000);
  assert.deepEqual(await causesOf(all, node, "1"), ["timer"]);
});

for (const isClaimed of [true, false]) {
  Deno.test(`the event of a callback that waits for a claim is ${isClaimed ? "taken before a move" : "reported at the end of a drain"}`, async () => {
    await using all = new SavingNodes();
    let send: ((event: any) => void) | undefined;
    const machine = createMachine({
      ...book.config as any,
      invoke: { src: fromCallback(({ sendBack }) => void (send = sendBack)) },
      after: { 20_000: { actions: () => {} } },
    });
    const first = await all.saving(machine);
    await all.ask(first, "1", { type: "note", cause: "call" });
    await all.settle(first.stop());
    await all.pass(20_000);
    send = undefined;
    const answer = holdAnswer(all, "append");
    const second = await all.saving(machine);
    await all.until(() => send !== undefined);
    send!({ type: "note", cause: "callback" });
    const third = await all.saving(machine), stopped = second.stop();
    await all.pass(isClaimed ? 500 : 6_000);
    answer();
    await all.settle(stopped);
    const { causes } = await all.contextOf(third, "1");
    assert.deepEqual(
      [causes, all.seen("message_dropped").map(({ event }) => event)],
      isClaimed ? [["call", "callback"], []] : [["call"], ["note"]],
    );
  });
}

Deno.test("a key that can't be stored continues under a new lease", async () => {
  await using all = new SavingNodes();
  const a = await all.saving(race(all)), b = await all.saving(race(all));
  a.host("book", book);
  const key = await all.keyOn(b), actor = b.actor("room", key);
  // It would reject this event later, but its timers go on.
  actor.send({ ...go, timer: all.sim.clock.nowMs() + 42_100 });
  actor.send({ type: "spoil" });
  await all.pass(2_000);
  all.cut.add(b);
  await all.pass(30_000);
  all.cut.clear();
  await all.pass(10_000);
  await all.pass(1_000);
  assert.deepEqual(
    [await causesOf(all, a, key), all.seen("lease_lost").length, all.losses],
    [["timer"], 1, []],
  );
});
