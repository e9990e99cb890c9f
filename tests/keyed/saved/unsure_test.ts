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
  return createMachine({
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
  }, { delays: { deadline: ({ event }) => event.timer - clock.nowMs() } });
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
  const { below, pick } = new Dice(`unsure ${seed}`);
  // Without the store, the other host loads nothing, and the same copies continue.
  for (const isTakenOver of [true, false]) {
    await using all = new SavingNodes(seed);
    all.tellsOfWriters = true;
    const a = await all.saving(race(all)), b = await all.saving(race(all));
    a.host("book", book);
    const keys = keysUpTo(10), expected: string[][] = [];
    for (const key of keys) {
      const cause = pick(["timer", "promise", "callback"]);
      const atMs = all.sim.clock.nowMs() + 30_000 + below(5_000);
      await all.ask(a, key, { ...go, timer: atMs + 2_000, [cause]: atMs });
      expected.push([cause]);
    }
    for (let second = 0; second < 60; second += 2) {
      for (const key of keys) {
        // A report fails while its key is out of reach.
        void Promise.allSettled([a.actor("room", key).reportPresent(["ann"])]);
      }
      await all.pass(2_000);
      if (second === 2) {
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
