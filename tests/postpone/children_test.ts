/** Child machines may postpone too. */
import assert from "node:assert/strict";
import { postpone } from "rookery";
import {
  type AnyStateMachine,
  forwardTo,
  sendParent,
  spawnChild,
  stopChild,
} from "xstate";
import { kinds, movingKinds, storedKinds, testKinds, upTo } from "./cluster.ts";
import {
  answer,
  change,
  eventsOf,
  log,
  machineOf,
  patient,
  shop,
  type Step,
  twoShops,
} from "./machines.ts";

function tellsParent(type: string): unknown {
  return sendParent((({ event }: Step) => ({ type, n: event.n })) as never);
}

/** Forwards `buy` and `open` to a shop, and logs what the shop has sold. */
function mall(
  start: object = { invoke: { id: "shop", src: "shop" } },
): AnyStateMachine {
  const forward = { actions: forwardTo("shop") };
  const on = {
    buy: forward,
    open: forward,
    sold: { actions: log },
    evict: { actions: stopChild("shop") },
  };
  return machineOf(
    { ...start, on },
    { shop: shop([tellsParent("sold"), answer(({ event }) => event.n)]) },
  );
}

const spawned = { entry: spawnChild("shop", { id: "shop" }) };

for (
  const [how, start] of [
    ["an invoked", undefined],
    ["a spawned", spawned],
  ] as const
) {
  testKinds(
    kinds,
    `${how} child lets events wait, although its parent has no postpone`,
    async (cluster) => {
      const { actor } = await cluster.run(mall(start));
      for (const event of eventsOf("buy", upTo(3))) actor.send(event);
      await cluster.advance(100);
      assert.deepEqual((await cluster.contextOf(actor)).log, []);
      actor.send({ type: "open" });
      await cluster.advance(100);
      assert.deepEqual((await cluster.contextOf(actor)).log, upTo(3));
    },
  );
}

testKinds(kinds, "a parent lets its child's events wait", async (cluster) => {
  const child = machineOf({ on: { buy: { actions: tellsParent("sold") } } });
  const { actor } = await cluster.run(
    machineOf(
      {
        invoke: { id: "child", src: "child" },
        initial: "closed",
        on: { buy: { actions: forwardTo("child") } },
        states: {
          closed: { on: { sold: postpone, open: "open" } },
          open: { on: { sold: { actions: log } } },
        },
      },
      { child },
    ),
  );
  for (const event of eventsOf("buy", upTo(3))) actor.send(event);
  await cluster.advance(100);
  await cluster.settle(actor.ask({ type: "open" }));
  assert.deepEqual((await cluster.contextOf(actor)).log, upTo(3));
});

testKinds(
  movingKinds,
  "each region of a busy child gets each event once, also through a move",
  async (cluster) => {
    const writer = machineOf({
      type: "parallel",
      states: {
        audit: { on: { row: { actions: tellsParent("seen") } } },
        disk: {
          initial: "idle",
          states: {
            idle: {
              on: {
                row: { target: "writing", actions: tellsParent("written") },
              },
            },
            writing: {
              invoke: { src: cluster.work(3_000), onDone: "idle" },
              on: { row: postpone },
            },
          },
        },
      },
    });
    const note = {
      actions: change(({ context, event }) => ({
        [event.type]: [...context[event.type], event.n],
      })),
    };
    const table = machineOf(
      {
        context: { seen: [], written: [] },
        invoke: { id: "writer", src: "writer" },
        on: {
          row: { actions: forwardTo("writer") },
          seen: note,
          written: note,
        },
      },
      { writer },
    );
    const { host, actor } = await cluster.run(table);
    for (const event of eventsOf("row", upTo(5))) actor.send(event);
    await cluster.startHost(table);
    await cluster.stop(host);
    await cluster.advance(30_000);
    assert.deepEqual(await cluster.contextOf(actor), {
      seen: upTo(5),
      written: upTo(5),
    });
  },
  { settings: { drain_ms: 200 } },
);

testKinds(
  storedKinds,
  "a child's waiting events outlast a kill",
  async (cluster) => {
    const { host, actor } = await cluster.run(mall());
    for (const event of eventsOf("buy", upTo(3))) actor.send(event);
    await cluster.advance(500);
    cluster.kill(host);
    await cluster.startHost(mall());
    await cluster.advance(30_000);
    actor.send({ type: "open" });
    await cluster.advance(500);
    assert.deepEqual((await cluster.contextOf(actor)).log, upTo(3));
  },
);

testKinds(
  kinds,
  "the waiting events of a child that is stopped are reported",
  async (cluster) => {
    const { actor } = await cluster.run(mall(spawned));
    for (const event of eventsOf("buy", upTo(3))) actor.send(event);
    actor.send({ type: "evict" });
    await cluster.advance(3_000);
    assert.equal(cluster.dropped.length, 3);
  },
);

testKinds(
  kinds,
  "an ask that waits at a child fails at once if that child is stopped, and names this cause",
  async (cluster) => {
    const { actor } = await cluster.run(mall(spawned));
    const asked = actor.ask({ type: "buy", n: 1 }, patient);
    await cluster.advance(1_000);
    const stoppedAtMs = cluster.sim.clock.nowMs();
    actor.send({ type: "evict" });
    await assert.rejects(cluster.settle(asked), {
      code: "unanswered",
      message: /child (that )?had the request/,
    });
    assert(cluster.sim.clock.nowMs() - stoppedAtMs < 1_000);
  },
);

testKinds(
  kinds,
  "an ask that is forwarded waits for the child's reply, or is refused if the child is full",
  async (cluster) => {
    const { actor } = await cluster.run(mall(), { postponedMax: 3 });
    const asks = eventsOf("buy", upTo(5)).map((event) => actor.ask(event));
    actor.send({ type: "buy", n: 6 });
    cluster.sleep(500).then(() => actor.send({ type: "open" }));
    assert.deepEqual(await cluster.outcomes(asks), [1, 2, 3, "busy", "busy"]);
    await cluster.advance(3_000);
    assert.deepEqual((await cluster.contextOf(actor)).log, upTo(3));
    assert.equal(cluster.dropped.length, 1);
  },
);

testKinds(
  kinds,
  "an event that waits at a child stays when its ask times out",
  async (cluster) => {
    const { actor } = await cluster.run(mall());
    const asked = actor.ask({ type: "buy", n: 1 }, { timeoutMs: 500 });
    actor.send({ type: "buy", n: 2 });
    assert.deepEqual(await cluster.outcomes([asked]), ["timeout"]);
    await cluster.advance(200);
    actor.send({ type: "open" });
    await cluster.advance(500);
    assert.deepEqual((await cluster.contextOf(actor)).log, [1, 2]);
  },
);

testKinds(
  movingKinds,
  "an ask that waits at a child gets its reply after a move",
  async (cluster) => {
    const { host, actor } = await cluster.run(mall());
    const asks = eventsOf("buy", upTo(2)).map((event) =>
      actor.ask(event, patient)
    );
    await cluster.startHost(mall());
    await cluster.stop(host);
    actor.send({ type: "open" });
    assert.deepEqual(await cluster.outcomes(asks), upTo(2));
  },
);

testKinds(
  ["durable"],
  "enqueued events stay in the inbox while the child that they go to is full",
  async (cluster) => {
    const actor = cluster.actorAt(
      await cluster.startHost(mall(), { postponedMax: 3 }),
    );
    for (const event of eventsOf("buy", upTo(10))) {
      await cluster.settle(actor.enqueue(event));
    }
    await cluster.advance(5_000);
    assert.equal((await cluster.settle(actor.waiting())).postponed, 3);
    actor.send({ type: "open" });
    await cluster.advance(30_000);
    assert.deepEqual((await cluster.contextOf(actor)).log, upTo(10));
    assert.deepEqual(cluster.dropped, []);
  },
);

/** Counts each `buy` in its own log, and forwards it to a child that postpones both `buy` and `look`. */
function countingMall(buy: unknown): AnyStateMachine {
  const forward = forwardTo("shop");
  const child = machineOf({
    initial: "closed",
    states: {
      closed: { on: { buy: postpone, look: postpone, open: "open" } },
      open: { on: buy ? { buy: { actions: buy } } : {} },
    },
  });
  return machineOf(
    {
      invoke: { id: "shop", src: "child" },
      on: {
        buy: { actions: [log, forward] },
        look: { actions: forward },
        open: { actions: forward },
      },
    },
    { child },
  );
}

function failsIf(isBroken: (step: Step) => boolean): unknown {
  return change((step) => {
    if (isBroken(step)) throw new Error("broken");
    return {};
  });
}

for (const moves of [false, true]) {
  testKinds(
    storedKinds,
    `a request with an id counts once in the parent, although it fails later in a child${
      moves ? ", after a move" : ""
    }`,
    async (cluster) => {
      let isBroken = true;
      const machine = countingMall(failsIf(() => isBroken));
      const { host, actor } = await cluster.run(machine);
      const buy = () =>
        actor.ask({ type: "buy", n: 1 }, { ...patient, id: "a" });
      const first = buy();
      await cluster.advance(100);
      if (moves) {
        await cluster.startHost(machine);
        await cluster.stop(host);
      }
      actor.send({ type: "open" });
      await cluster.settle(first);
      await cluster.advance(1_000);
      isBroken = false;
      await cluster.settle(buy());
      assert.deepEqual((await cluster.contextOf(actor)).log, [1]);
    },
  );
}

for (const type of ["buy", "look"]) {
  testKinds(
    movingKinds,
    `a request with an id counts once in the parent, although the child is full of "${type}"`,
    async (cluster) => {
      const machine = countingMall(answer(() => "sold"));
      const { actor } = await cluster.run(machine, { postponedMax: 1 });
      const buy = () => actor.ask({ type: "buy", n: 1 }, { id: "a" });
      actor.send({ type, n: 0 });
      // The first event of another type has its step, since nobody can tell that it will wait.
      if (type === "look") actor.send({ type: "buy", n: 0 });
      const [first] = await cluster.outcomes([buy()]);
      await cluster.settle(actor.ask({ type: "open" }));
      const [second] = await cluster.outcomes([buy()]);
      // Only `busy` invites a retry, so it must mean that the parent has taken no step.
      assert.deepEqual([first, second], ["busy", "sold"]);
      const { log } = await cluster.contextOf(actor);
      assert.deepEqual(
        log,
        type === "look" && cluster.kind === "durable" ? [1] : [0, 1],
      );
    },
  );
}

testKinds(
  ["durable"],
  "an event that throws at one child fails alone, although the other child's events are stored first",
  async (cluster) => {
    const sell = [failsIf(({ event }) => event.n === 7), answer(() => "sold")];
    const machine = twoShops(sell);
    const { actor } = await cluster.run(machine);
    actor.send({ type: "stay" });
    const asks = eventsOf("buy", upTo(10))
      .map((event) => actor.ask({ ...event, at: event.n % 2 ? "b" : "1" }));
    actor.send({ type: "open" });
    const results = await cluster.settle(Promise.allSettled(asks));
    assert.deepEqual(
      upTo(10).filter((n) => results[n - 1]!.status === "rejected"),
      [7],
    );
  },
);

testKinds(
  movingKinds,
  "a request with an id counts once in the parent, although a child ignores it later",
  async (cluster) => {
    const { actor } = await cluster.run(countingMall(undefined));
    const buy = () => actor.ask({ type: "buy", n: 1 }, { id: "a" });
    const first = buy();
    await cluster.advance(100);
    actor.send({ type: "open" });
    await cluster.settle(first);
    await cluster.settle(buy());
    assert.deepEqual((await cluster.contextOf(actor)).log, [1]);
  },
);

/** Logs each `buy`, and forwards everything to a child that postpones all but `open`. */
function wildcardMall(): AnyStateMachine {
  const child = machineOf({
    initial: "closed",
    states: {
      closed: { on: { "*": postpone, open: "open" } },
      open: { on: { buy: { actions: answer(() => "sold") } } },
    },
  });
  const forward = forwardTo("shop");
  return machineOf(
    {
      invoke: { id: "shop", src: "child" },
      on: {
        buy: { actions: [log, forward] },
        look: { actions: forward },
        browse: { actions: forward },
        open: { actions: forward },
      },
    },
    { child },
  );
}

testKinds(kinds, 'a child postpones with "*"', async (cluster) => {
  const { actor } = await cluster.run(wildcardMall());
  const asked = actor.ask({ type: "buy", n: 1 });
  actor.send({ type: "open" });
  assert.deepEqual(await cluster.outcomes([asked]), ["sold"]);
});

testKinds(
  ["named", "keyed", "saved"],
  'a child that is full under "*" takes one event of a further type, and its parent refuses the next before its step',
  async (cluster) => {
    const { actor } = await cluster.run(wildcardMall(), { postponedMax: 3 });
    for (const event of eventsOf("look", upTo(3))) actor.send(event);
    const [first, second] = eventsOf("buy", upTo(2))
      .map((event) => actor.ask(event, patient));
    assert.deepEqual(await cluster.outcomes([second!]), ["busy"]);
    actor.send({ type: "open" });
    assert.deepEqual(await cluster.outcomes([first!]), ["sold"]);
    assert.deepEqual((await cluster.contextOf(actor)).log, [1]);
  },
);

testKinds(kinds, "a child's postpone can't have actions", async (cluster) => {
  const child = machineOf({ on: { buy: { ...postpone, actions: log } } });
  const machine = machineOf(
    { on: { start: { actions: spawnChild("child") } } },
    { child },
  );
  const { actor } = await cluster.run(machine);
  await assert.rejects(
    cluster.settle(actor.ask({ type: "start" })),
    /postpone for "buy" .* has actions/,
  );
});
