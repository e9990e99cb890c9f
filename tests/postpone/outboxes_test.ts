/** Postponed events and the outboxes of saved and durable actors. An event that is stored is never dropped for lack of room. */
import assert from "node:assert/strict";
import { type Node, postpone } from "rookery";
import { MemoryStore } from "rookery/durable";
import { enqueueActions, forwardTo, fromPromise, sendParent } from "xstate";
import { movingKinds, name, slowAppends, testKinds, upTo } from "./cluster.ts";
import {
  answer,
  change,
  eventsOf,
  log,
  machineOf,
  patient,
  shop,
  type Step,
  tally,
} from "./machines.ts";

/** An action that sends these events to the actor `1` of a type. */
function sends(
  node: Node,
  type: string,
  events: (step: Step) => readonly { type: string }[],
): unknown {
  return enqueueActions(({ context, event, enqueue }) => {
    for (const each of events({ context, event })) {
      enqueue.sendTo(node.actor(type, "1").ref, each);
    }
  });
}

const senders = { saved: { store: { everyMs: 100 } }, durable: {} };

for (const [senderKind, options] of Object.entries(senders)) {
  for (const place of ["its own", "another"]) {
    testKinds(
      movingKinds,
      `a full actor leaves events in the outbox of a ${senderKind} sender on ${place} node`,
      async (cluster) => {
        const machine = shop(tally.add, { context: tally.context });
        const host = await cluster.startHost(machine, { postponedMax: 5 });
        const node = place === "its own" ? host : await cluster.start();
        const ship = sends(node, name, () => eventsOf("buy", upTo(40)));
        node.host(
          "sender",
          machineOf({ on: { ship: { actions: ship } } }),
          options,
        );
        await cluster.meet();
        node.actor("sender", "1").send({ type: "ship" });
        await cluster.advance(10_000);
        const actor = cluster.actorAt(node);
        assert.deepEqual(
          await cluster.outcomes([actor.ask({ type: "buy", n: 0 })]),
          ["busy"],
        );
        await cluster.settle(actor.ask({ type: "open" }));
        await cluster.advance(30_000);
        assert.deepEqual(await cluster.contextOf(actor), {
          last: 40,
          outOfOrder: 0,
        });
        assert.deepEqual(cluster.dropped, []);
      },
    );
  }
}

testKinds(
  ["keyed", "saved"],
  "3,000 events from an outbox pass the default limit in order",
  async (cluster) => {
    await cluster.startHost(shop(tally.add, { context: tally.context }));
    const node = await cluster.start(), actor = cluster.actorAt(node);
    const ship = sends(node, name, () => eventsOf("buy", upTo(3_000)));
    node.host(
      "sender",
      machineOf({ on: { ship: { actions: ship } } }),
      senders.saved,
    );
    await cluster.meet();
    node.actor("sender", "1").send({ type: "ship" });
    await cluster.advance(10_000);
    await cluster.settle(actor.ask({ type: "open" }));
    await cluster.advance(30_000);
    assert.deepEqual(await cluster.contextOf(actor), {
      last: 3_000,
      outOfOrder: 0,
    });
  },
);

testKinds(
  ["durable"],
  "a released event that finds the outbox full goes on waiting",
  async (cluster) => {
    const node = await cluster.start(), actor = cluster.actorAt(node);
    const items = ({ event }: Step) =>
      eventsOf("item", upTo(100).map((n) => (event.n - 1) * 100 + n));
    cluster.host(node, shop(sends(node, "depot", items)));
    for (const event of eventsOf("buy", upTo(15))) {
      await cluster.settle(actor.enqueue(event));
    }
    await cluster.advance(5_000);
    actor.send({ type: "open" });
    await cluster.advance(5_000);
    assert.equal((await cluster.settle(actor.waiting())).postponed, 5);
    const depot = machineOf({
      context: tally.context,
      on: { item: { actions: tally.add } },
    });
    node.host("depot", depot, { store: false });
    await cluster.advance(120_000);
    const { context } = await cluster.settle(
      node.actor("depot", "1").snapshot(),
    );
    assert.deepEqual(context, { last: 1_500, outOfOrder: 0 });
  },
);

testKinds(
  ["durable"],
  "two full actors in different stores that send to each other both go on",
  async (cluster) => {
    const start = () =>
      cluster.start({ durable: { store: new MemoryStore() } });
    const sides = [
      [await start(), "left", "right"],
      [await start(), "right", "left"],
    ] as const;
    const count = change(({ context }) => ({ items: context.items + 1 }));
    for (const [node, own, other] of sides) {
      const burst = sends(node, other, () => eventsOf("item", upTo(100)));
      node.host(
        own,
        machineOf({
          context: { items: 0 },
          initial: "closed",
          states: {
            closed: { on: { open: "open", "*": postpone } },
            open: {
              on: { burst: { actions: burst }, item: { actions: count } },
            },
          },
        }),
      );
    }
    await cluster.meet();
    const actors = sides.map(([node, own]) => node.actor(own, "1"));
    for (const actor of actors) {
      for (const event of eventsOf("burst", upTo(30))) actor.send(event);
    }
    for (const actor of actors) actor.send({ type: "open" });
    await cluster.advance(600_000);
    for (const actor of actors) {
      const { context } = await cluster.settle(actor.snapshot());
      assert.deepEqual(context, { items: 3_000 });
    }
  },
);

testKinds(
  ["durable"],
  "an event in an outbox gets its turn soon after an ask with a late answer has ended its wait",
  async (cluster) => {
    const keepCaller = change(({ event }) => ({ caller: event.reply }));
    const machine = machineOf({
      initial: "closed",
      states: {
        closed: {
          on: {
            buy: postpone,
            sell: postpone,
            audit: { target: "audited", actions: keepCaller },
          },
        },
        audited: { on: { buy: postpone, sell: { actions: log } } },
      },
    });
    const { actor } = await cluster.run(machine, { postponedMax: 1 });
    const node = await cluster.start({ durable: { store: new MemoryStore() } });
    const ship = sends(node, name, () => eventsOf("sell", [1]));
    node.host("sender", machineOf({ on: { ship: { actions: ship } } }));
    await cluster.meet();
    actor.send({ type: "buy" });
    await cluster.advance(100);
    node.actor("sender", "1").send({ type: "ship" });
    await cluster.advance(2_000);
    actor.ask({ type: "audit" }, patient);
    await cluster.advance(15_000);
    assert.deepEqual((await cluster.contextOf(actor)).log, [1]);
  },
);

testKinds(
  movingKinds,
  'no stored event is lost at a child that is full of another type under "*"',
  async (cluster) => {
    const tell = sendParent(
      (({ event }: Step) => ({ type: "taken", n: event.n })) as never,
    );
    const child = machineOf({
      initial: "closed",
      states: {
        closed: { on: { "*": postpone, open: "open" } },
        open: { on: { paid: { actions: tell } } },
      },
    });
    const forward = { actions: forwardTo("child") };
    const machine = machineOf(
      {
        invoke: { id: "child", src: "child" },
        on: {
          buy: forward,
          paid: forward,
          open: forward,
          taken: { actions: log },
        },
      },
      { child },
    );
    const node = await cluster.startHost(machine, { postponedMax: 5 });
    const pay = sends(node, name, () => eventsOf("paid", upTo(3)));
    node.host("bank", machineOf({ on: { pay: { actions: pay } } }));
    await cluster.meet();
    const actor = cluster.actorAt(node);
    for (const event of eventsOf("buy", upTo(5))) actor.send(event);
    await cluster.advance(500);
    node.actor("bank", "1").send({ type: "pay" });
    await cluster.advance(3_000);
    await cluster.settle(actor.ask({ type: "open" }));
    await cluster.advance(30_000);
    assert.deepEqual((await cluster.contextOf(actor)).log, upTo(3));
  },
);

testKinds(
  ["durable"],
  "an actor with an inbox goes on if it is retried while a ready event waits for room in the outbox",
  async (cluster) => {
    let isDown = true;
    const sync = fromPromise(() =>
      isDown ? Promise.reject(new Error("down")) : Promise.resolve()
    );
    const node = await cluster.start(), actor = cluster.actorAt(node);
    const items = sends(node, "depot", () => eventsOf("item", upTo(100)));
    const machine = shop(items, {
      invoke: { src: "sync" },
      on: { note: { actions: log } },
    }).provide({ actors: { sync } });
    cluster.host(node, machine, {
      work: { sync: { attempts: 2, pauseMs: 4_000 } },
    });
    for (const event of eventsOf("buy", upTo(15))) actor.send(event);
    actor.send({ type: "open" });
    await cluster.advance(10_000);
    const { postponed, text } = await cluster.settle(actor.waiting());
    assert.equal(postponed, 5);
    assert.match(text, /^Parked/);
    await cluster.settle(actor.enqueue({ type: "note", n: 1 }));
    await cluster.advance(1_000);
    isDown = false;
    await cluster.settle(node.actor(name, "1").retry());
    await cluster.advance(3_000);
    // The note waits behind the ready events, and those for their recipient.
    node.host("depot", machineOf({}), { store: false });
    await cluster.advance(60_000);
    assert.deepEqual((await cluster.contextOf(actor)).log, [1]);
  },
  // Without a delay, an endless row of turns would stop the simulated clock.
  { link: slowAppends(10) },
);

testKinds(
  ["durable"],
  "no call overtakes an overdue timer while a child's ready event waits for room in the outbox",
  async (cluster) => {
    const auctionAt = (node: Node) => {
      const items = sends(node, "depot", () => eventsOf("item", upTo(100)));
      const forward = { actions: forwardTo("shop") };
      const says = (text: string) => ({ actions: answer(() => text) });
      return machineOf(
        {
          invoke: { id: "shop", src: "shop" },
          on: { buy: forward, open: forward, bid: says("accepted") },
          initial: "open",
          states: {
            open: { after: { 20_000: { actions: log }, 60_000: "closed" } },
            closed: { on: { bid: says("too late") } },
          },
        },
        { shop: shop(items) },
      );
    };
    const first = await cluster.start(), actor = cluster.actorAt(first);
    cluster.host(first, auctionAt(first));
    for (const event of eventsOf("buy", upTo(15))) actor.send(event);
    actor.send({ type: "open" });
    await cluster.advance(1_000);
    assert.equal((await cluster.settle(actor.waiting())).postponed, 5);
    await cluster.stop(first);
    await cluster.advance(100_000);
    const next = await cluster.start();
    cluster.host(next, auctionAt(next));
    const bid = cluster.actorAt(next).ask({ type: "bid" });
    assert.equal(await cluster.settle(bid), "too late");
  },
);
