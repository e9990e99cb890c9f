import assert from "node:assert/strict";
import { effectId } from "rookery/durable";
import { assign, fromPromise, setup } from "xstate";
import { isFullRun } from "../support/sim_scenario.ts";
import { type View, World } from "./world.ts";

const days = 24 * 3_600_000;

/** Cards that were charged, by the id of the work: the bank ignores a repeated id. */
const charged = new Map<string, number>();

const order = setup({
  types: {
    context: {} as { id: string; cents: number; receipt?: string },
    events: {} as { type: "pay"; cents: number } | { type: "cancel" },
    input: {} as { id: string },
  },
  actors: {
    charge: fromPromise<string, { cents: number }>(({ input, self }) => {
      const id = effectId(self);
      charged.set(id, input.cents);
      return Promise.resolve(`receipt ${charged.size}`);
    }),
  },
  delays: { cooling: 3 * days },
}).createMachine({
  id: "order",
  context: ({ input }) => ({ id: input.id, cents: 0 }),
  initial: "open",
  states: {
    open: {
      on: {
        pay: {
          target: "paying",
          actions: assign({ cents: ({ event }) => event.cents }),
        },
      },
    },
    paying: {
      invoke: {
        src: "charge",
        input: ({ context }) => context,
        onDone: {
          target: "cooling",
          actions: assign({ receipt: ({ event }) => event.output }),
        },
      },
    },
    cooling: { after: { cooling: "shipped" }, on: { cancel: "cancelled" } },
    shipped: { type: "final" },
    cancelled: { type: "final" },
  },
});

Deno.test("an order ships after three days, although its node crashes", async () => {
  const world = new World();
  const input = (id: string) => ({ id });
  const first = world.start("a", [order], { input });
  const paid = first.ask("order/42", { type: "pay", cents: 500 });
  assert.equal((await world.settle(paid) as View).value, "paying");
  await world.pass(1_000);
  world.crash(first);

  // An idle node polls, so its time is what costs.
  const upMs = isFullRun ? 2 * days : 3_600_000;
  await world.clock.advanceAsync(3 * days - upMs);
  const second = world.start("a", [order], { input });
  await world.clock.advanceAsync(upMs - 10_000);
  await world.pass(8_000);
  const early = await world.settle(second.snapshot("order/42"));
  assert.equal(early.value, "cooling");
  await world.pass(2_000);
  const { value, context } = await world.settle(second.snapshot("order/42"));
  assert.equal(value, "shipped");
  assert.deepEqual(context, { id: "42", cents: 500, receipt: "receipt 1" });
  assert.deepEqual([...charged.values()], [500]);
});
