/**
 * The rule: after a retry, callbacks, timers and stored results go first, then one page of the inbox, then promises.
 *
 * @module
 */
import assert from "node:assert/strict";
import { fromSteps } from "rookery/durable";
import {
  type AnyStateMachine,
  assign,
  createMachine,
  forwardTo,
  fromCallback,
  fromPromise,
} from "xstate";
import { retryOf } from "../../src/durable/operate/retry.ts";
import { Replicas } from "./replicas.ts";
import { someOf } from "../support/sim_scenario.ts";

const ways = ["retry()", "the command", "the command during downtime"] as const;

/** Parks an actor by letting `attempt` throw, enqueues events, and retries. Returns what `attempt` gets from then on. */
async function afterRetry(
  way: typeof ways[number],
  types: readonly string[],
  machineOf: (attempt: (name: string) => object) => AnyStateMachine,
): Promise<string> {
  await using all = new Replicas();
  const { sim, store } = all, seen: string[] = [];
  let isDown = true;
  const machine = machineOf((name) => {
    if (isDown) throw new Error("503");
    seen.push(name);
    return {};
  });
  const node = await all.start(), actor = node.actor("job", "1");
  node.host("job", machine);
  await sim.settle(actor.create());
  // An overdue occurrence must not take the turn of what the retry has made due.
  if (machine.events.includes("tick")) {
    await sim.settle(
      actor.schedule("tick", { cron: "*/20 * * * *" }, { type: "tick" }),
    );
  }
  await sim.advanceAsync(1_800_000);
  assert.equal((await store.counts("job"))[0]!.status, "parked");
  for (const type of types) await sim.settle(actor.enqueue({ type }));
  await sim.settle(actor.snapshot());
  await sim.advanceAsync(3_000);
  isDown = false;
  if (way === ways[2]) await sim.settle(node.stop());
  if (way === "retry()") await sim.settle(actor.retry());
  else {
    await store.append([
      retryOf("job/1", (await store.load("job/1"))!, sim.clock.wallMs())!,
    ]);
  }
  if (way === ways[2]) (await all.start()).host("job", machine);
  await sim.advanceAsync(120_000);
  return seen.join();
}

for (const way of someOf("ways to retry", ways)) {
  Deno.test(`after ${way}, promises and steps wait for one page of events`, async () => {
    const notes = (count: number): string[] => Array(count).fill("note");
    for (
      const [hasSteps, types, expected] of [
        [false, ["transferred"], ""],
        [true, ["note", "bad", "transferred"], ""],
        [false, [...notes(255), "transferred"], ""],
        [true, [], "charge"],
        [false, [...notes(600), "transferred"], "charge"],
      ] as const
    ) {
      const seen = await afterRetry(way, types, (attempt) => {
        const charge = () => Promise.resolve().then(() => attempt("charge"));
        const src = hasSteps
          ? fromSteps(({ step }) => step("charge", charge))
          : fromPromise(charge);
        return createMachine({
          on: {
            bad: { actions: assign(() => JSON.parse("bug")) },
            note: { actions: assign({}) },
          },
          initial: "charging",
          states: {
            charging: { invoke: { src }, on: { transferred: "settled" } },
            settled: {},
          },
        });
      });
      assert.equal(seen, expected, `${types.length} events`);
    }
  });

  Deno.test(`after ${way}, a callback gets the events that have waited`, async () => {
    const seen = await afterRetry(way, ["line.a", "line.b"], (attempt) => {
      const src = fromCallback(({ receive }) => {
        attempt("open");
        receive(({ type }) => attempt(type));
      });
      return createMachine({
        invoke: { id: "socket", src },
        on: {
          tick: { actions: () => {} },
          "line.*": { actions: forwardTo("socket") },
        },
      });
    });
    assert.equal(seen, "open,line.a,line.b");
  });

  Deno.test(`after ${way}, a failed timer or result goes before the events that have waited`, async () => {
    for (const isTimer of [true, false]) {
      const seen = await afterRetry(way, ["ship"], (attempt) => {
        const onDone = { target: "paid", actions: "pay" };
        const src = fromPromise(() => Promise.resolve());
        return createMachine(
          {
            initial: "open",
            states: {
              open: isTimer
                ? { after: { 1_000: onDone } }
                : { invoke: { src, onDone } },
              paid: { on: { ship: { actions: () => attempt("ship") } } },
            },
          },
          { actions: { pay: assign(() => attempt("pay")) } },
        );
      });
      assert.equal(seen, "pay,ship");
    }
  });
}
