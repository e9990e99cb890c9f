/** A machine that doesn't use `postpone` works as it did before there was one. */
import assert from "node:assert/strict";
import { fromPromise } from "xstate";
import { kinds, movingKinds, name, testKinds } from "./cluster.ts";
import { change, machineOf } from "./machines.ts";

testKinds(
  kinds,
  "a busy machine ignores a double click, and nothing is published",
  async (cluster) => {
    let payments = 0;
    const pay = fromPromise(() => cluster.sleep(500).then(() => payments++));
    const { actor } = await cluster.run(machineOf({
      initial: "idle",
      states: {
        idle: { on: { pay: "paying", tip: "paying" } },
        paying: { invoke: { src: pay, onDone: "idle" }, on: { tip: {} } },
      },
    }));
    cluster.events.length = 0;
    for (let left = 50; left > 0; left--) actor.send({ type: "pay" });
    for (const type of ["pay", "tip", "dance"]) {
      await assert.rejects(cluster.settle(actor.ask({ type })), {
        code: "unhandled",
        message: new RegExp(`ignores "${type}" in its current state$`),
      });
    }
    await cluster.advance(120_000);
    assert.equal(payments, 1);
    assert.deepEqual(cluster.events, []);
  },
);

testKinds(
  movingKinds,
  "the message of unhandled has no advice, although the next state would take the event",
  async (cluster) => {
    const actor = cluster.actorAt(
      await cluster.startHost(machineOf({
        initial: "open",
        states: {
          open: { on: { pay: "paying" } },
          paying: { invoke: { src: cluster.work(500), onDone: "open" } },
        },
      })),
    );
    await cluster.settle(actor.ask({ type: "pay" }));
    await assert.rejects(cluster.settle(actor.ask({ type: "pay" })), {
      code: "unhandled",
      message: /^desk\/1( on \S+)? ignores "pay" in its current state$/,
    });
  },
);

testKinds(
  kinds,
  "an event, a tag and an action that are called postpone make nothing wait",
  async (cluster) => {
    let reminders = 0;
    const addDay = change(({ context }) => ({ days: context.days + 1 }));
    const meeting = machineOf({
      context: { days: 0 },
      initial: "idle",
      states: {
        idle: { on: { book: "booking" } },
        booking: {
          tags: "postpone",
          invoke: { src: cluster.work(500), onDone: "booked" },
          on: {
            postpone: { actions: "postpone" },
            "*": {
              actions: function postpone() {
                reminders++;
              },
            },
          },
        },
        booked: { on: { postpone: "booking", remind: "booking" } },
      },
    }).provide({ actions: { postpone: addDay as never } });
    const { actor } = await cluster.run(meeting);
    actor.send({ type: "book" });
    assert.equal(
      (await cluster.settle(actor.ask({ type: "postpone" }))).context.days,
      1,
    );
    assert.equal(
      (await cluster.settle(actor.ask({ type: "remind" }))).value,
      "booking",
    );
    await cluster.advance(100);
    const stored = await cluster.store.load(`${name}/1`);
    assert.doesNotMatch(stored?.state ?? "", /"needs"|"postponed"/);
    await cluster.advance(5_000);
    assert.equal((await cluster.settle(actor.snapshot())).value, "booked");
    assert.equal(reminders, 1);
  },
);
