/** How many events may wait, and what becomes of further ones. */
import assert from "node:assert/strict";
import { postpone } from "rookery";
import {
  kinds,
  movingKinds,
  name,
  outcomeOf,
  testKinds,
  upTo,
} from "./cluster.ts";
import {
  account,
  answer,
  change,
  eventsOf,
  log,
  logAndAnswer,
  machineOf,
  patient,
  shop,
  tally,
} from "./machines.ts";

const counts = [tally.add, answer(({ event }) => event.n)];

testKinds(kinds, "by default, 1,000 events may wait", async (cluster) => {
  const machine = shop(counts, { context: tally.context });
  const actor = cluster.actorAt(await cluster.startHost(machine));
  for (const event of eventsOf("buy", upTo(999))) actor.send(event);
  await cluster.advance(100);
  const last = actor.ask({ type: "buy", n: 1_000 });
  assert.deepEqual(await cluster.outcomes([actor.ask({ type: "buy", n: 0 })]), [
    "busy",
  ]);
  actor.send({ type: "open" });
  assert.equal(await cluster.settle(last), 1_000);
  assert.deepEqual(await cluster.contextOf(actor), {
    last: 1_000,
    outOfOrder: 0,
  });
});

for (const place of ["caller", "host"] as const) {
  testKinds(
    kinds,
    `beyond postponedMax, an ask from the ${place} is refused at once, and a send is reported`,
    async (cluster) => {
      const nodes = await cluster.run(shop(), { postponedMax: 2 });
      const actor = cluster.actorAt(nodes[place]), refusals: unknown[] = [];
      for (const event of eventsOf("buy", upTo(4))) actor.send(event);
      outcomeOf(actor.ask({ type: "buy", n: 5 })).then((code) =>
        refusals.push(code)
      );
      await cluster.advance(100);
      assert.deepEqual(refusals, ["busy"]);
      assert.equal(await cluster.settle(actor.ask({ type: "ping" })), "pong");
      await cluster.advance(2_000);
      assert.equal(cluster.dropped.length, 2);
      await cluster.settle(actor.ask({ type: "open" }));
      await cluster.advance(20_000);
      assert.deepEqual((await cluster.contextOf(actor)).log, [1, 2]);
    },
  );
}

testKinds(
  kinds,
  "postponedMax counts the events of all types together, and only while they wait",
  async (cluster) => {
    const take = { target: "closed", actions: logAndAnswer };
    const machine = machineOf({
      initial: "closed",
      states: {
        closed: { on: { a: postpone, b: postpone, next: "open" } },
        open: { on: { a: take, b: take } },
      },
    });
    const { actor } = await cluster.run(machine, { postponedMax: 2 });
    const ask = (type: string, n: number) => actor.ask({ type, n });
    const next = () => actor.send({ type: "next" });
    const asks = [ask("a", 1), ask("b", 2), ask("b", 3)];
    next();
    asks.push(ask("a", 4), ask("a", 5));
    next();
    next();
    assert.deepEqual(await cluster.outcomes(asks), [1, 2, "busy", 4, "busy"]);
  },
);

testKinds(
  movingKinds,
  "each key has a postponedMax of its own",
  async (cluster) => {
    const { caller } = await cluster.run(shop(), { postponedMax: 1 });
    const actors = ["1", "2"].map((key) => cluster.actorAt(caller, key));
    const asks = actors.flatMap((actor) =>
      eventsOf("buy", [1, 2]).map((event) => actor.ask(event))
    );
    for (const actor of actors) actor.send({ type: "open" });
    assert.deepEqual(await cluster.outcomes(asks), [1, "busy", 1, "busy"]);
  },
);

testKinds(
  ["named"],
  "postponedMax still applies after a restart",
  async (cluster) => {
    const { host, actor } = await cluster.run(shop(), { postponedMax: 1 });
    await cluster.settle(Promise.resolve(host.restart(`actors/${name}`)));
    await cluster.advance(100);
    const asks = eventsOf("buy", [1, 2]).map((event) => actor.ask(event));
    actor.send({ type: "open" });
    assert.deepEqual(await cluster.outcomes(asks), [1, "busy"]);
  },
);

testKinds(
  movingKinds,
  "a full actor lets the retry of a waiting ask wait, and doesn't remember a refusal",
  async (cluster) => {
    const { actor } = await cluster.run(shop(), { postponedMax: 1 });
    const buy = (n: number) =>
      actor.ask({ type: "buy", n }, { id: `buy ${n}` });
    const waiting = [buy(1), buy(1)];
    assert.deepEqual(await cluster.outcomes([buy(2)]), ["busy"]);
    actor.send({ type: "open" });
    assert.deepEqual(await cluster.outcomes([...waiting, buy(2)]), [1, 1, 2]);
    assert.deepEqual((await cluster.contextOf(actor)).log, [1, 2]);
    assert.deepEqual(cluster.dropped, [], "the caller has seen the refusal");
  },
);

testKinds(
  movingKinds,
  "a host with a lower postponedMax keeps all events that already wait",
  async (cluster) => {
    const { host, actor } = await cluster.run(shop(), { postponedMax: 10 });
    const asks = eventsOf("buy", upTo(5)).map((event) =>
      actor.ask(event, patient)
    );
    await cluster.startHost(shop(), { postponedMax: 2 });
    await cluster.stop(host);
    asks.push(actor.ask({ type: "buy", n: 6 }));
    actor.send({ type: "open" });
    assert.deepEqual(await cluster.outcomes(asks), [...upTo(5), "busy"]);
  },
);

testKinds(
  kinds,
  "a postponedMax that is no positive whole number is refused",
  async (cluster) => {
    const node = await cluster.start();
    for (const postponedMax of [0, -1, 1.5, NaN, "10", null, {}]) {
      assert.throws(
        () => cluster.host(node, shop(), { postponedMax }),
        (error: Error) =>
          /postponedMax/.test(error.message) &&
          !/unknown option/i.test(error.message),
        `postponedMax: ${postponedMax}`,
      );
    }
    cluster.host(node, shop(), { postponedMax: undefined });
    assert.equal(
      await cluster.settle(cluster.actorAt(node).ask({ type: "ping" })),
      "pong",
    );
  },
);

testKinds(
  movingKinds,
  "large events fill an actor long before 1,000 wait, and those with room outlast a move",
  async (cluster) => {
    const machine = shop(counts, { context: tally.context });
    const { host, actor } = await cluster.run(machine);
    const padding = "p".repeat(20_000), asks = [];
    let isFull = false;
    while (!isFull && asks.length < 900) {
      const asked = outcomeOf(
        actor.ask({ type: "buy", n: asks.length + 1, padding }, patient),
      );
      asked.then(() => isFull = true);
      asks.push(asked);
      await cluster.advance(20);
    }
    const room = asks.length - 1;
    assert(isFull && room >= 10, `${room} events had room`);
    await cluster.startHost(machine);
    await cluster.stop(host);
    actor.send({ type: "open" });
    assert.deepEqual(await cluster.outcomes(asks), [...upTo(room), "busy"]);
    assert.deepEqual(await cluster.contextOf(actor), {
      last: room,
      outOfOrder: 0,
    });
  },
);

testKinds(
  ["durable"],
  "waiting events don't take the room of the context, and those without room stay in the inbox",
  async (cluster) => {
    const prices = change(() => ({ prices: "p".repeat(100_000) }));
    const machine = machineOf({
      context: tally.context,
      initial: "closed",
      states: {
        closed: {
          on: { order: postpone, open: { target: "open", actions: prices } },
        },
        open: { on: { order: { target: "packing", actions: tally.add } } },
        packing: { after: { 10: "open" }, on: { order: postpone } },
      },
    });
    const actor = cluster.actorAt(await cluster.startHost(machine));
    for (const event of eventsOf("order", upTo(80))) {
      await cluster.settle(
        actor.enqueue({ ...event, note: "n".repeat(5_000) }),
      );
    }
    await cluster.advance(5_000);
    const { postponed } = await cluster.settle(actor.waiting());
    assert(postponed! > 40 && postponed! < 60, `${postponed} wait`);
    await cluster.settle(actor.ask({ type: "open" }));
    await cluster.advance(60_000);
    const { last, outOfOrder } = await cluster.contextOf(actor);
    assert.deepEqual({ last, outOfOrder }, { last: 80, outOfOrder: 0 });
    assert.deepEqual(cluster.dropped, []);
  },
);

testKinds(
  ["durable"],
  "enqueued events beyond postponedMax follow as room is made",
  async (cluster) => {
    const host = await cluster.startHost(account(cluster.work(100), log), {
      postponedMax: 2,
    });
    const actor = cluster.actorAt(host);
    for (const event of eventsOf("deposit", upTo(20))) {
      await cluster.settle(actor.enqueue(event));
    }
    await cluster.advance(20_000);
    assert.deepEqual((await cluster.contextOf(actor)).log, upTo(20));
    assert.deepEqual(cluster.dropped, []);
  },
);
