/** When a postponed event has its step, and what its caller gets. */
import assert from "node:assert/strict";
import { postpone } from "rookery";
import { raise } from "xstate";
import { kinds, movingKinds, outcomeOf, testKinds, upTo } from "./cluster.ts";
import {
  account,
  change,
  eventsOf,
  lateAnswers,
  log,
  logAndAnswer,
  machineOf,
  patient,
  shop,
  type Step,
  worker,
} from "./machines.ts";

testKinds(
  kinds,
  "20 concurrent sends and asks all count, in order",
  async (cluster) => {
    const { host } = await cluster.run(account(cluster.work(20)));
    const actor = cluster.actorAt(host), asks = [];
    for (const event of eventsOf("deposit", upTo(20))) {
      if (event.n % 2 === 0) actor.send(event);
      else asks.push(actor.ask(event));
    }
    assert.deepEqual(
      await cluster.outcomes(asks),
      upTo(20).filter((n) => n % 2),
    );
    await cluster.advance(100);
    assert.deepEqual((await cluster.contextOf(actor)).log, upTo(20));
    assert.deepEqual(cluster.dropped, []);
  },
);

for (const [form, lateAnswer] of Object.entries(lateAnswers)) {
  testKinds(
    kinds,
    `callers on two nodes each get their own late answer by ${form}`,
    async (cluster) => {
      const other = cluster.actorAt(await cluster.startCaller());
      const { actor } = await cluster.run(worker(cluster.work(50), lateAnswer));
      const asks = eventsOf("job", upTo(20))
        .map((event) => (event.n % 2 ? actor : other).ask(event));
      assert.deepEqual(await cluster.outcomes(asks), upTo(20));
      assert.equal((await cluster.contextOf(actor)).begun, 20);
    },
  );
}

testKinds(
  movingKinds,
  "asks with ids wait, and are answered late",
  async (cluster) => {
    const machine = worker(cluster.work(500), lateAnswers["a custom action"]);
    const actor = cluster.actorAt(await cluster.startHost(machine));
    const asks = eventsOf("job", upTo(3))
      .map((event) => actor.ask(event, { id: `job ${event.n}` }));
    assert.deepEqual(await cluster.outcomes(asks), upTo(3));
    if (cluster.kind === "keyed") return;
    await cluster.advance(1_000);
    assert.match((await cluster.store.load("desk/1"))!.state, /"begun":3/);
  },
);

testKinds(
  kinds,
  "an ask is not answered while its event waits",
  async (cluster) => {
    const { actor } = await cluster.run(shop());
    const answers: unknown[] = [];
    outcomeOf(actor.ask({ type: "buy", n: 1 }, patient))
      .then((outcome) => answers.push(outcome));
    await cluster.advance(30_000);
    assert.deepEqual(answers, []);
    actor.send({ type: "open" });
    await cluster.advance(500);
    assert.deepEqual(answers, [1]);
  },
);

testKinds(
  kinds,
  "each waiting ask gets the snapshot after its own step",
  async (cluster) => {
    const { host, actor } = await cluster.run(shop(log));
    const asks = [];
    for (const event of eventsOf("buy", upTo(4))) {
      asks.push((event.n % 2 ? actor : cluster.actorAt(host)).ask(event));
      await cluster.advance(100);
    }
    actor.send({ type: "open" });
    const snapshots = await cluster.settle(Promise.all(asks));
    assert.deepEqual(
      snapshots.map(({ context }) => context.log),
      upTo(4).map(upTo),
    );
  },
);

testKinds(
  kinds,
  "a released event goes before a newer one",
  async (cluster) => {
    const { actor } = await cluster.run(shop());
    actor.send({ type: "buy", n: 1 });
    actor.send({ type: "buy", n: 2 });
    actor.send({ type: "open" });
    await cluster.settle(actor.ask({ type: "buy", n: 3 }));
    assert.deepEqual((await cluster.contextOf(actor)).log, [1, 2, 3]);
  },
);

testKinds(
  kinds,
  "the oldest event goes first among all types, and others overtake those that wait",
  async (cluster) => {
    const take = { actions: log };
    const { actor } = await cluster.run(machineOf({
      initial: "closed",
      on: { note: take },
      states: {
        closed: { on: { a: postpone, b: postpone, c: postpone, open: "ajar" } },
        ajar: { on: { a: take, b: postpone, c: take, open: "open" } },
        open: { on: { b: take } },
      },
    }));
    ["b", "c", "a", "note", "c", "b", "a", "open", "note", "open"]
      .forEach((type, at) => actor.send({ type, n: at + 1 }));
    await cluster.advance(100);
    assert.deepEqual((await cluster.contextOf(actor)).log, [
      4,
      2,
      3,
      5,
      7,
      9,
      1,
      6,
    ]);
  },
);

testKinds(
  kinds,
  "a released event fares as if it had just arrived",
  async (cluster) => {
    const { actor } = await cluster.run(machineOf({
      initial: "closed",
      states: {
        closed: { on: { open: "open", "*": postpone } },
        open: {
          on: {
            buy: {
              guard: ({ event }: Step) => event.n < 3,
              actions: logAndAnswer,
            },
          },
        },
      },
    }));
    const asks = ["buy", "haggle", "buy"]
      .map((type, at) => actor.ask({ type, n: at + 1 }));
    actor.send({ type: "open" });
    assert.deepEqual(await cluster.outcomes(asks), [
      1,
      "unhandled",
      "unhandled",
    ]);
  },
);

testKinds(
  kinds,
  "a state that the machine only passes through releases nothing",
  async (cluster) => {
    const { actor } = await cluster.run(machineOf({
      initial: "closed",
      states: {
        closed: { on: { buy: postpone, check: "checking", open: "open" } },
        checking: { always: "counting" },
        counting: {
          entry: raise({ type: "counted" }),
          on: { counted: "closed" },
        },
        open: { on: { buy: { actions: logAndAnswer } } },
      },
    }));
    const asked = actor.ask({ type: "buy", n: 1 });
    await cluster.settle(actor.ask({ type: "check" }));
    actor.send({ type: "open" });
    assert.equal(await cluster.settle(asked), 1);
  },
);

testKinds(
  kinds,
  "a change of the context alone ends a wait",
  async (cluster) => {
    const addStock = (count: number) =>
      change(({ context }) => ({ stock: context.stock + count }));
    const { actor } = await cluster.run(machineOf({
      context: { stock: 0, log: [] },
      on: {
        take: [{
          guard: ({ context }: Step) => context.stock > 0,
          actions: [addStock(-1), log],
        }, postpone],
        deliver: { actions: addStock(2) },
      },
    }));
    for (const event of eventsOf("take", upTo(3))) actor.send(event);
    await cluster.settle(actor.ask({ type: "deliver" }));
    assert.deepEqual(await cluster.contextOf(actor), { stock: 0, log: [1, 2] });
    await cluster.settle(actor.ask({ type: "deliver" }));
    assert.deepEqual(await cluster.contextOf(actor), {
      stock: 1,
      log: [1, 2, 3],
    });
  },
);

/** Has a lock for each file. At first, `a` and `b` are taken. */
const locks = machineOf({
  context: { taken: ["a", "b"], log: [] },
  on: {
    take: [{
      guard: ({ context, event }: Step) => !context.taken.includes(event.file),
      actions: [
        change(({ context, event }) => ({
          taken: [...context.taken, event.file],
        })),
        ...logAndAnswer,
      ],
    }, postpone],
    give: {
      actions: change(({ context, event }) => ({
        taken: context.taken.filter((file: string) => file !== event.file),
      })),
    },
  },
});

testKinds(
  kinds,
  "an event passes a waiting one of its type if a guard lets it",
  async (cluster) => {
    const { actor } = await cluster.run(locks);
    const waiting = actor.ask({ type: "take", file: "a", n: 1 });
    assert.equal(
      await cluster.settle(actor.ask({ type: "take", file: "c", n: 2 })),
      2,
    );
    actor.send({ type: "give", file: "a" });
    assert.equal(await cluster.settle(waiting), 1);
  },
);

testKinds(
  kinds,
  "a guard that reads the payload releases an event from the middle of its line",
  async (cluster) => {
    const { actor } = await cluster.run(locks);
    [..."aabab"].forEach((file, at) =>
      actor.send({ type: "take", file, n: at + 1 })
    );
    for (const file of "babaa") actor.send({ type: "give", file });
    await cluster.advance(100);
    assert.deepEqual((await cluster.contextOf(actor)).log, [3, 1, 5, 2, 4]);
  },
);

testKinds(
  kinds,
  "a guard that reads the payload only in some contexts is asked about each event then",
  async (cluster) => {
    const { actor } = await cluster.run(machineOf({
      context: { cents: 0, log: [] },
      on: {
        pay: [{
          guard: ({ context, event }: Step) =>
            context.cents > 0 && event.n <= context.cents,
          actions: log,
        }, postpone],
        fund: { actions: change(({ event }) => ({ cents: event.n })) },
      },
    }));
    for (const event of eventsOf("pay", [50, 5, 70, 7])) actor.send(event);
    for (const event of eventsOf("fund", [10, 0, 60])) actor.send(event);
    await cluster.advance(100);
    assert.deepEqual((await cluster.contextOf(actor)).log, [5, 7, 50]);
  },
);

testKinds(
  kinds,
  "waiting events survive a reset of the machine",
  async (cluster) => {
    const reset = { target: ".closed", actions: change(() => ({ log: [] })) };
    const { actor } = await cluster.run(shop(log, { on: { reset } }));
    for (const type of ["buy", "reset", "open"]) actor.send({ type, n: 1 });
    await cluster.advance(100);
    assert.deepEqual((await cluster.contextOf(actor)).log, [1]);
  },
);

testKinds(
  kinds,
  "one event object that is sent three times waits three times",
  async (cluster) => {
    const actor = cluster.actorAt(await cluster.startHost(shop()));
    const event = { type: "buy", n: 1 };
    actor.send(event);
    const asks = [actor.ask(event), actor.ask(event)];
    actor.send({ type: "open" });
    assert.deepEqual(await cluster.outcomes(asks), [1, 1]);
    assert.deepEqual((await cluster.contextOf(actor)).log, [1, 1, 1]);
  },
);

testKinds(
  kinds,
  "with freeze, each released step finds a frozen context",
  async (cluster) => {
    const note = change(({ context, event }) => ({
      log: [...context.log, {
        n: event.n,
        wasFrozen: Object.isFrozen(context.log),
      }],
    }));
    const { actor } = await cluster.run(shop(note), { freeze: true });
    for (const event of eventsOf("buy", upTo(3))) actor.send(event);
    await cluster.settle(actor.ask({ type: "open" }));
    assert.deepEqual(
      (await cluster.contextOf(actor)).log,
      upTo(3).map((n) => ({ n, wasFrozen: true })),
    );
  },
);

testKinds(
  kinds,
  "a step tests only the first waiting event of a type, unless a guard reads the payload",
  async (cluster) => {
    let tests = 0;
    const isOpen = ({ context }: Step) => (tests++, context.isOpen);
    const actor = cluster.actorAt(
      await cluster.startHost(machineOf({
        context: { isOpen: false, log: [] },
        on: {
          buy: [{ guard: isOpen, actions: log }, postpone],
          note: { actions: log },
        },
      })),
    );
    for (const event of eventsOf("buy", upTo(100))) actor.send(event);
    await cluster.advance(100);
    tests = 0;
    await cluster.settle(actor.ask({ type: "note", n: 0 }));
    assert(tests > 0 && tests < 10, `the guard ran ${tests} times`);
  },
);
