/**
 * `postpone` together with work that fails, guards that copy their event, the ends of children, and deletions.
 *
 * @module
 */
import assert from "node:assert/strict";
import { postpone, reply } from "rookery";
import {
  assign,
  createMachine,
  forwardTo,
  fromPromise,
  sendParent,
  setup,
} from "xstate";
import { kinds, storedKinds, testKinds } from "./cluster.ts";
import { change, logAndAnswer, shop } from "./machines.ts";

// These machines have no types, so their shared actions can have none either.
const count = assign(({ context }) => ({ count: context.count + 1 })) as never;
const answer = (value: string) => reply(() => value as never) as never;

testKinds(
  kinds,
  "a target whose work fails at once is tried again after a pause",
  async (cluster) => {
    let attempts = 0, isUp = false;
    const connect = fromPromise(() => {
      // Without a pause, the loop would never let the clock advance.
      if (++attempts > 1_000 || isUp) return Promise.resolve();
      return Promise.reject(new Error("refused"));
    });
    const { actor } = await cluster.run(createMachine({
      initial: "offline",
      states: {
        offline: { on: { query: { ...postpone, target: "connecting" } } },
        connecting: {
          invoke: { src: connect, onDone: "online", onError: "offline" },
          on: { query: postpone },
        },
        online: { on: { query: { actions: answer("rows") } } },
      },
    }));
    const asks = [1, 2, 3].map(() => actor.ask({ type: "query" }));
    await cluster.advance(1_000);
    assert(attempts >= 5 && attempts <= 12, `${attempts} attempts`);
    isUp = true;
    assert.deepEqual(await cluster.outcomes(asks), ["rows", "rows", "rows"]);
  },
);

testKinds(
  kinds,
  "the result of a child waits where a state names it, even at a full actor",
  async (cluster) => {
    const { actor } = await cluster.run(
      setup({ actors: { work: cluster.work(100) } }).createMachine({
        context: { count: 0 },
        invoke: { id: "work", src: "work" },
        initial: "closed",
        states: {
          closed: {
            on: {
              "xstate.done.actor.work": postpone,
              buy: postpone,
              open: "open",
            },
          },
          open: { on: { "xstate.done.actor.work": { actions: count } } },
        },
      }),
      { postponedMax: 1 },
    );
    actor.send({ type: "buy" });
    await cluster.advance(1_000);
    actor.send({ type: "open" });
    assert.deepEqual(await cluster.contextOf(actor), { count: 1 });
  },
);

testKinds(
  kinds,
  "postpone for an event that can never wait is refused",
  async (cluster) => {
    const machine = createMachine({ after: { 100: postpone } });
    const node = await cluster.start();
    assert.throws(() => cluster.host(node, machine), /that event can't wait/);
  },
);

const misuses = {
  "with actions": [{ buy: { ...postpone, actions: () => {} } }, /has actions/],
  'with a guard under "*"': [
    { "*": { ...postpone, guard: () => true } },
    /can't have a guard/,
  ],
} as const;

for (const [how, [on, error]] of Object.entries(misuses)) {
  testKinds(kinds, `postpone ${how} is refused`, async (cluster) => {
    const node = await cluster.start(), machine = createMachine({ on });
    assert.throws(() => cluster.host(node, machine), error);
  });
}

const copies = { spread: (event: object) => ({ ...event }), structuredClone };

for (const [how, copy] of Object.entries(copies)) {
  testKinds(
    kinds,
    `a guard may copy a waiting event with ${how}`,
    async (cluster) => {
      const { actor } = await cluster.run(createMachine({
        context: { count: 0, isOpen: false },
        on: {
          buy: [{
            guard: ({ context, event }) => copy(event) && context.isOpen,
            actions: count,
          }, postpone],
          look: { actions: () => {} },
          open: { actions: assign({ isOpen: true }) },
        },
      }));
      // The event of an ask has a function, which structuredClone refuses with or without a wait.
      const bought = how === "spread"
        ? actor.ask({ type: "buy" })
        : void actor.send({ type: "buy" });
      for (const type of ["look", "open"]) {
        await cluster.advance(100);
        actor.send({ type });
      }
      assert.equal((await cluster.contextOf(actor)).count, 1);
      if (bought) assert.equal((await cluster.settle(bought)).context.count, 1);
    },
  );
}

const worker = createMachine({
  initial: "closed",
  states: {
    closed: { on: { job: postpone, open: "open" } },
    open: { on: { job: { actions: sendParent({ type: "finished" }) } } },
  },
});

const office = setup({ actors: { worker } }).createMachine({
  context: { count: 0 },
  invoke: { id: "worker", src: "worker" },
  on: {
    job: { actions: forwardTo("worker") },
    open: { actions: forwardTo("worker") },
    finished: { actions: count },
  },
});

testKinds(
  kinds,
  "an ask gets the snapshot of the parent's step, while its event waits at a child",
  async (cluster) => {
    const { actor } = await cluster.run(office);
    const { context } = await cluster.settle(actor.ask({ type: "job" }));
    assert.deepEqual(context, { count: 0 });
    actor.send({ type: "open" });
    await cluster.advance(100);
    assert.deepEqual(await cluster.contextOf(actor), { count: 1 });
  },
);

testKinds(
  ["durable"],
  "after a deletion, the retry of a postponed ask is a new request",
  async (cluster) => {
    const { actor, caller } = await cluster.run(createMachine({
      initial: "closed",
      states: {
        closed: { on: { buy: postpone, open: "open" } },
        open: { on: { buy: { actions: answer("sold") } } },
      },
    }));
    const buy = () => actor.ask({ type: "buy" }, { id: "order 1" });
    const first = buy();
    await cluster.advance(100);
    await cluster.settle(caller.actor("desk", "1").delete());
    await assert.rejects(cluster.settle(first), /deleted before its reply/);
    actor.send({ type: "open" });
    assert.equal(await cluster.settle(buy()), "sold");
  },
);

testKinds(
  storedKinds,
  "a released event that throws makes a full actor refuse none of the events behind it",
  async (cluster) => {
    const check = change(({ event }) => {
      if (event.n === 1) throw new Error("broken");
      return {};
    });
    const machine = shop([check, ...logAndAnswer]);
    const host = await cluster.startHost(machine, { postponedMax: 2 });
    const actor = cluster.actorAt(host);
    for (const n of [1, 2]) actor.send({ type: "buy", n });
    await cluster.advance(500);
    actor.send({ type: "open" });
    const asks = [{ type: "buy", n: 3 }, { type: "ping" }]
      .map((event) => actor.ask(event));
    assert.deepEqual(await cluster.outcomes(asks), [3, "pong"]);
  },
);
