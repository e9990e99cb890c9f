// deno-lint-ignore-file no-explicit-any -- TypeScript refuses most of these mistakes
import assert from "node:assert/strict";
import { postpone } from "rookery";
import { simulation } from "rookery/sim";
import {
  and,
  assign,
  createMachine,
  enqueueActions,
  forwardTo,
  raise,
  sendTo,
} from "xstate";
import { kinds, testKinds } from "../postpone/cluster.ts";

const go = { type: "go" };

const later = () => Promise.resolve(false);

const asyncGuards: Record<string, any> = {
  "returns a promise": { guard: later, target: "open" },
  "is part of another": { guard: and(["later"]), target: "open" },
  "returns a query": { guard: () => ({ then() {} }), target: "open" },
  "belongs to postpone": { ...postpone, guard: later },
};

for (const [how, transition] of Object.entries(asyncGuards)) {
  testKinds(kinds, `a guard throws if it ${how}`, async (cluster) => {
    const states = { shut: { on: { go: transition } }, open: {} };
    const { actor } = await cluster.run(
      createMachine({ initial: "shut", states }, { guards: { later } } as any),
    );
    await assert.rejects(cluster.settle(actor.ask(go)), /can't be async/);
  });
}

const tick = { type: "tick" };

/** Each gets its delay from the event. */
const waits: Record<string, any> = {
  after: { after: { given: "late" } },
  raise: { entry: raise(tick, { delay: ({ event }: any) => event.ms }) },
  sendTo: {
    entry: sendTo(({ self }) => self, tick, { delay: "given" as any }),
  },
  enqueueActions: {
    entry: enqueueActions(({ enqueue, event }: any) =>
      enqueue.raise(tick, { delay: event.ms ?? null })
    ),
  },
};

for (const [form, waiting] of Object.entries(waits)) {
  testKinds(kinds, `a delay of ${form} must be a number`, async (cluster) => {
    let ticks = 0;
    const { actor } = await cluster.run(
      createMachine(
        {
          initial: "new",
          on: { tick: ".late" },
          states: {
            new: { on: { go: "waiting" } },
            waiting,
            late: { entry: () => ticks++ },
          },
        },
        { delays: { given: ({ event }) => event.ms } },
      ),
    );
    for (const ms of [undefined, "604800000", NaN]) {
      await assert.rejects(
        cluster.settle(actor.ask({ ...go, ms })),
        /The delay of .* is (undefined|null|NaN|of the type string)/,
      );
      await cluster.advance(20_000);
    }
    assert.equal(ticks, 0);
    await cluster.settle(actor.ask({ ...go, ms: 0 }));
    await cluster.advance(1_000);
    assert.equal(ticks, 1);
  });
}

const sends: Record<string, any> = {
  "an unknown system id": sendTo(({ system }) => system.get("ledger"), tick),
  "null, with a delay": sendTo(() => null as any, tick, { delay: 10 }),
  "a constant": sendTo(undefined as any, tick),
  "enqueueActions": enqueueActions(({ enqueue, context }: any) =>
    enqueue.sendTo(context.subscriber, tick)
  ),
};

const count = (field: string): any =>
  assign(({ context }: any) => ({ [field]: context[field] + 1 }));

for (const [form, send] of Object.entries(sends)) {
  testKinds(
    kinds,
    `an event without a target is reported, and its sender runs on without it: ${form}`,
    async (cluster) => {
      const { actor } = await cluster.run(createMachine({
        context: { steps: 0, ticks: 0 },
        on: {
          go: { actions: [count("steps"), send] },
          tick: { actions: count("ticks") },
        },
      }));
      await cluster.settle(actor.ask(go));
      await cluster.advance(5_000);
      assert.deepEqual(await cluster.contextOf(actor), { steps: 1, ticks: 0 });
      assert.deepEqual(
        cluster.events.filter(({ type }) => type === "message_dropped")
          .map(({ to, event, reason }: any) => [to, event, reason]),
        [["the missing target of desk", "tick", "noproc"]],
      );
    },
  );
}

testKinds(
  kinds,
  "one action drops an event without a target, and delivers the next",
  async (cluster) => {
    const { actor } = await cluster.run(createMachine({
      context: { ticks: 0 },
      invoke: {
        id: "child",
        src: createMachine({
          on: { go: { actions: sendTo(({ self }) => self._parent!, tick) } },
        }),
      },
      on: {
        go: { actions: forwardTo(({ event }: any) => event.to) },
        tick: { actions: count("ticks") },
      },
    }));
    actor.send(go);
    actor.send({ ...go, to: "child" });
    await cluster.advance(5_000);
    assert.deepEqual(await cluster.contextOf(actor), { ticks: 1 });
    assert.deepEqual(cluster.dropped, ["noproc"]);
  },
);

testKinds(kinds, "waitFor refuses an async predicate", async (cluster) => {
  const { caller } = await cluster.run(createMachine({}));
  const handle: any = cluster.kind === "named"
    ? caller.actor("desk")
    : caller.actor("desk", "1");
  for (const predicate of [later, () => Promise.reject(new Error("lost"))]) {
    await assert.rejects(cluster.settle(handle.waitFor(predicate)), {
      name: "TypeError",
      message: /can't be async/,
    });
  }
});

Deno.test("a simulated clock refuses an async condition", async () => {
  const { clock } = simulation({ seed: 1 }), holds: any = later;
  assert.throws(() => clock.runUntil(holds, 10), /can't be async/);
  await assert.rejects(clock.runUntilAsync(holds, 10), /can't be async/);
});
