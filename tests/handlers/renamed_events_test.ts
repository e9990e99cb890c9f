/** Events outlast deployments: in timers, behind work, and in open tabs. One that no longer fits must not pass in silence. */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { fromHandlers } from "rookery";
import { assign, createMachine, raise, sendParent, sendTo } from "xstate";
import { Cluster, kinds, testKinds } from "../postpone/cluster.ts";
import { alone, keptIn } from "./cases.ts";

testKinds(
  kinds,
  "a handler that turns a number into NaN fails its event, unless that has brought the NaN",
  async (cluster) => {
    const spend = ({ context }: any, { amount }: any) => {
      context.wallet.cents -= amount;
    };
    const { actor } = await alone(
      cluster,
      fromHandlers({
        context: { wallet: { cents: 100 } },
        handlers: { spend },
        work: { spendLater: spend },
      }),
    );
    const cents = async () => (await cluster.contextOf(actor)).wallet.cents;
    for (const type of ["spend", "spendLater"]) {
      await assert.rejects(cluster.settle(actor.ask({ type, cents: 5 })), {
        name: "TypeError",
        message:
          /would turn context\.wallet\.cents into NaN.*event lacks.*0 \/ 0/,
      });
    }
    assert.equal(await cents(), 100);
    await cluster.settle(actor.ask({ type: "spend", amount: NaN }));
    await cluster.settle(actor.ask({ type: "spend", amount: 1 }));
    assert.equal(await cents(), NaN);
  },
);

for (const isBusy of [false, true]) {
  const timer = isBusy ? "timer that waits behind work" : "timer";
  Deno.test(`a durable actor keeps the event of a ${timer}, if it no longer has that handler`, async () => {
    await using cluster = new Cluster("durable");
    const seat = (expire: string, workMs: number) =>
      fromHandlers({
        context: {},
        handlers: {
          hold({ enqueue }) {
            enqueue.raise({ type: expire }, { delay: isBusy ? 100 : 30_000 });
            enqueue.raise({ type: "remind" }, { delay: isBusy ? 100 : 30_000 });
          },
          remind() {},
          [expire]() {},
        },
        work: { pay: () => cluster.sleep(workMs) },
      });
    const { node, actor } = await alone(cluster, seat("expire", 600_000));
    await cluster.settle(actor.ask({ type: "hold" }));
    if (isBusy) actor.send({ type: "pay" });
    await cluster.advance(500);
    await cluster.stop(node);
    await alone(cluster, seat("lapse", 1));
    await cluster.advance(40_000);
    assert.equal(await keptIn(cluster.store), 1);
  });
}

const later = { delay: 30_000 };

const seatOf = (expire: string, on = {}) =>
  createMachine({
    on,
    initial: "free",
    states: {
      free: { on: { hold: "held" } },
      held: {
        entry: raise({ type: expire }, later),
        on: { [expire]: "free", buy: "sold" },
      },
      sold: {},
    },
  });

const parentOf = (child: object, hold: object) =>
  createMachine(
    { invoke: { id: "child", src: "child" }, on: { hold } },
    { actors: { child: createMachine(child) } },
  );

const timers = {
  "was renamed": [1, seatOf("expire"), seatOf("lapse")],
  "is dropped on purpose": [
    0,
    seatOf("expire"),
    seatOf("lapse", { expire: {} }),
  ],
  "a wildcard covers": [
    0,
    seatOf("seat.expire"),
    seatOf("lapse", { "seat.*": {} }),
  ],
  "only another state handles": [0, seatOf("expire"), undefined, "buy"],
  "a child ignores": [
    1,
    parentOf({}, { actions: sendTo("child", { type: "poke" }, later) }),
  ],
  "a child has sent": [
    1,
    parentOf({ entry: sendParent({ type: "poke" }, later) }, { actions() {} }),
  ],
  "a child has raised": [
    1,
    parentOf({ entry: raise({ type: "poke" }, later) }, { actions() {} }),
  ],
} as const;

for (const [how, [count, before, after, then]] of Object.entries<any>(timers)) {
  Deno.test(`a durable statechart ${count ? "keeps" : "doesn't keep"} a delayed event that ${how}`, async () => {
    await using cluster = new Cluster("durable");
    const { node, actor } = await alone(cluster, before);
    await cluster.settle(actor.ask({ type: "hold" }));
    if (then) await cluster.settle(actor.ask({ type: then }));
    await cluster.stop(node);
    await alone(cluster, after ?? before);
    await cluster.advance(40_000);
    assert.equal(await keptIn(cluster.store), count);
  });
}

Deno.test("a delayed event that another state handles isn't kept behind a refused event", async () => {
  await using cluster = new Cluster("durable");
  const machine = createMachine({
    initial: "new",
    states: {
      new: { on: { begin: "open" } },
      open: {
        entry: raise({ type: "remind" }, later),
        on: { pay: { target: "paid", actions: assign(() => assert.fail()) } },
      },
      paid: { on: { remind: "open" } },
    },
  });
  const { actor } = await alone(cluster, machine);
  await cluster.settle(actor.ask({ type: "begin" }));
  await cluster.settle(Object(actor).enqueue({ type: "pay" }));
  await cluster.advance(40_000);
  assert.equal(await keptIn(cluster.store), 1);
});
