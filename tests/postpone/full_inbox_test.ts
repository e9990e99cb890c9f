/** A durable actor that is full of postponed events still takes the stored events that its state doesn't postpone. */
import assert from "node:assert/strict";
import { postpone } from "rookery";
import { MemoryStore, refTo } from "rookery/durable";
import { forEachSeed } from "rookery/sim";
import { type AnyEventObject, sendTo } from "xstate";
import { seedsOf } from "../support/sim_scenario.ts";
import { changed, delayBy, intercepted } from "../support/store_link.ts";
import { type Actor, Cluster, name, testKinds, upTo } from "./cluster.ts";
import {
  account,
  change,
  eventsOf,
  log,
  machineOf,
  shop,
  type Step,
  tally,
} from "./machines.ts";
import { testStores } from "./stores.ts";

const counting = shop(tally.add, { context: tally.context });

async function enqueueAll(
  cluster: Cluster,
  actor: Actor,
  events: readonly AnyEventObject[],
): Promise<void> {
  for (const event of events) await cluster.settle(actor.enqueue(event));
}

testStores(
  "300 enqueued orders of 1 kB don't hold up the event that ends their wait",
  async (cluster) => {
    const actor = cluster.actorAt(await cluster.startHost(counting));
    const orders = eventsOf("buy", upTo(300))
      .map((order) => ({ ...order, text: "x".repeat(1_000) }));
    await enqueueAll(cluster, actor, [...orders, { type: "open" }]);
    await cluster.advance(30_000);
    assert.deepEqual(await cluster.contextOf(actor), {
      last: 300,
      outOfOrder: 0,
    });
    assert.deepEqual(cluster.dropped, []);
  },
);

testStores(
  "the event that ends the wait is found pages behind the head of the inbox",
  async (cluster) => {
    const node = await cluster.startHost(counting, { postponedMax: 200 });
    const events = [
      ...eventsOf("buy", upTo(800)),
      { type: "open" },
      { type: "buy", n: 801 },
    ];
    const entry = events.map((event) => sendTo(refTo(name, "1"), event));
    node.host("sender", machineOf({ entry }));
    node.actor("sender", "1").send({ type: "start" });
    await cluster.advance(30_000);
    assert.deepEqual(await cluster.contextOf(cluster.actorAt(node)), {
      last: 801,
      outOfOrder: 0,
    });
  },
);

for (const kind of ["saved", "durable"]) {
  testKinds(
    ["durable"],
    `the event that ends the wait leaves the outbox of a ${kind} sender in another store`,
    async (cluster) => {
      await cluster.startHost(counting, { postponedMax: 5 });
      const node = await cluster.start({
        durable: { store: new MemoryStore() },
      });
      const buys = eventsOf("buy", upTo(60));
      const entry = buys.toSpliced(40, 0, { type: "open", n: 0 })
        .map((event) => sendTo(refTo(name, "1"), event));
      const options = kind === "saved" ? { store: { everyMs: 100 } } : {};
      node.host("sender", machineOf({ entry }), options);
      await cluster.meet();
      node.actor("sender", "1").send({ type: "start" });
      await cluster.advance(60_000);
      assert.deepEqual(await cluster.contextOf(cluster.actorAt(node)), {
        last: 60,
        outOfOrder: 0,
      });
      assert.deepEqual(cluster.dropped, []);
    },
  );
}

Deno.test("a long inbox is searched once, however slowly its actor works it off", async () => {
  let read = 0;
  await using cluster = new Cluster("durable", {
    link: (store) =>
      intercepted(store, async (call, method, [, , , after]) => {
        const result = await call();
        if (method === "readInboxes" && after !== undefined) {
          read += (result as unknown[][]).flat().length;
        }
        return result;
      }),
  });
  const machine = account(cluster.work(30_000), log);
  const node = await cluster.startHost(machine, { postponedMax: 2 });
  const actor = cluster.actorAt(node);
  await enqueueAll(cluster, actor, eventsOf("deposit", upTo(1_000)));
  await cluster.advance(200_000);
  assert.deepEqual((await cluster.contextOf(actor)).log, upTo(7));
  assert(read > 900 && read < 1_100, `${read} events were read`);
});

for (
  const [what, later, waitMs] of [
    ["is found", [], 330_000],
    ["is passed by no later one", [2], 30_000],
  ] as const
) {
  Deno.test(`an event that appears behind the search ${what}`, async () => {
    // As on PostgreSQL, the transaction of `note` 1 commits after later ones.
    let isCommitted = false;
    const isVisible = ({ body }: { body: string }): boolean =>
      isCommitted || !body.includes('"note"');
    await using cluster = new Cluster("durable", {
      link: (store) =>
        changed(store, {
          readInboxes: async (...given) =>
            (await store.readInboxes(...given)).map((all) =>
              all.filter(isVisible)
            ),
        }),
    });
    const machine = shop([], { on: { note: { actions: log } } });
    const node = await cluster.startHost(machine, { postponedMax: 1 });
    const actor = cluster.actorAt(node), buys = eventsOf("buy", upTo(300));
    await enqueueAll(
      cluster,
      actor,
      buys.toSpliced(290, 0, { type: "note", n: 1 }),
    );
    await cluster.advance(30_000);
    await enqueueAll(cluster, actor, [{ type: "ping" }]);
    await cluster.advance(30_000);
    isCommitted = true;
    await enqueueAll(cluster, actor, eventsOf("note", later));
    await cluster.advance(waitMs);
    assert.deepEqual((await cluster.contextOf(actor)).log, [1, ...later]);
  });
}

testKinds(
  ["durable"],
  "a deadline waits for a timely event that has come since the last search",
  async (cluster) => {
    const machine = machineOf({
      initial: "trial",
      states: {
        trial: {
          on: { job: postpone, cancel: "cancelled" },
          after: { 58_000: "charged" },
        },
        charged: {},
        cancelled: {},
      },
    });
    const node = await cluster.startHost(machine, { postponedMax: 2 });
    const actor = cluster.actorAt(node);
    await enqueueAll(cluster, actor, eventsOf("job", upTo(5)));
    await cluster.advance(57_000);
    await enqueueAll(cluster, actor, [{ type: "cancel" }]);
    await cluster.advance(30_000);
    assert.equal((await cluster.settle(actor.snapshot())).value, "cancelled");
  },
);

for (const method of ["enqueue", "ask"] as const) {
  testStores(
    `a call follows the orders that its node has enqueued, once ${method} has ended their wait`,
    async (cluster) => {
      const node = await cluster.startHost(counting, { postponedMax: 100 });
      const actor = cluster.actorAt(node);
      await enqueueAll(cluster, actor, eventsOf("buy", upTo(400)));
      await cluster.advance(3_000);
      assert.equal(await cluster.settle(actor.ask({ type: "ping" })), "pong");
      await cluster.settle(actor[method]({ type: "open" }));
      const last = await cluster.settle(actor.ask({ type: "buy", n: 401 }));
      assert.deepEqual(last.context, { last: 401, outOfOrder: 0 });
    },
    { link: (store, { clock }) => intercepted(store, delayBy(clock, 2)) },
  );
}

/** Each lane of events has a gate. `a` and `b` have a lane each, and the payload of `c` names one of two. */
const gates = machineOf({
  context: { log: [], open: [] },
  on: {
    ...Object.fromEntries(["a", "b", "c"].map((type) => [type, [{
      guard: ({ context, event }: Step) =>
        context.open.includes(type === "c" ? event.lane : type),
      actions: log,
    }, postpone]])),
    gate: {
      actions: [log, change(({ event }) => ({ open: event.open }))],
    },
  },
});

const trialName =
  "a full actor takes stored events in the order in which one without a limit does";

Deno.test(trialName, async () => {
  await forEachSeed(seedsOf(trialName, { count: 12 }), async (seed) => {
    await using cluster = new Cluster("durable", { seed });
    const { random } = cluster.sim.host("10.0.9.9");
    const below = (end: number): number => random.bytes(1)[0]! % end;
    const lanes = ["a", "b", "c1", "c2"];
    const events = upTo(60).map((n) => {
      const lane = lanes[below(4)]!;
      return n === 60 || below(6) === 0
        ? { type: "gate", n, open: lanes.filter(() => n === 60 || !below(3)) }
        : { type: lane[0]!, n, lane };
    });
    const postponedMax = 1 + below(5);
    const node = await cluster.startHost(gates, { postponedMax });
    node.host("unlimited", gates);
    const actors = [cluster.actorAt(node), node.actor("unlimited", "1")];
    for (const actor of actors) {
      await enqueueAll(cluster, actor as Actor, events);
    }
    await cluster.advance(1_200_000);
    const [full, unlimited] = await Promise.all(
      actors.map((actor) => cluster.settle(actor.snapshot())),
    );
    assert.equal(unlimited.context.log.length, 60);
    assert.deepEqual(full.context.log, unlimited.context.log);
  });
});
