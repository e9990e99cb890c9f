/** Waiting events end with their actor, and never in silence. */
import assert from "node:assert/strict";
import { postpone } from "rookery";
import { fromPromise } from "xstate";
import {
  type Actor,
  type Cluster,
  kinds,
  movingKinds,
  name,
  outcomeOf,
  storedKinds,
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
  type Step,
  worker,
} from "./machines.ts";

/** Lets three sends and three asks wait, calls `end`, and checks that all six fail visibly. */
async function assertAllFail(
  cluster: Cluster,
  actor: Actor,
  end: () => unknown,
): Promise<void> {
  const asks = eventsOf("buy", upTo(3)).map((event) => {
    actor.send(event);
    return outcomeOf(actor.ask(event, patient));
  });
  await cluster.advance(100);
  assert.deepEqual(cluster.dropped, []);
  await end();
  assert.deepEqual(await cluster.outcomes(asks), ["exit", "exit", "exit"]);
  await cluster.advance(2_000);
  const types = cluster.events.flatMap((event) =>
    event.type === "message_dropped" ? Array(event.count).fill(event.event) : []
  );
  assert.deepEqual(types, ["buy", "buy", "buy"]);
}

const job = machineOf({
  initial: "working",
  states: {
    working: {
      on: {
        "*": postpone,
        finish: "over",
        fail: "failing",
      },
    },
    failing: {
      invoke: { src: fromPromise(() => Promise.reject(new Error("no"))) },
      on: { "*": postpone },
    },
    over: { type: "final" },
  },
});

testKinds(
  kinds,
  "when an actor finishes, its waiting asks reject with exit, and its sends are reported",
  async (cluster) => {
    const { actor } = await cluster.run(job);
    await assertAllFail(cluster, actor, () => actor.send({ type: "finish" }));
  },
);

testKinds(
  ["named", "keyed"],
  "an invoke without onError crashes its actor under a wildcard, and what waits fails",
  async (cluster) => {
    const { actor } = await cluster.run(job);
    await assertAllFail(cluster, actor, () => actor.send({ type: "fail" }));
    assert(cluster.events.some(({ type }) => type === "actor_crashed"));
  },
);

testKinds(["named"], "stopping an actor fails what waits", async (cluster) => {
  const node = await cluster.start(), spawned = node.spawn(name, shop());
  await assertAllFail(cluster, cluster.actorAt(node), () => spawned.stop());
});

testKinds(
  ["named"],
  "an actor that restarts has no waiting events",
  async (cluster) => {
    const { host, actor } = await cluster.run(shop());
    await assertAllFail(cluster, actor, () => host.restart(`actors/${name}`));
    await cluster.settle(actor.ask({ type: "open" }));
    assert.deepEqual((await cluster.contextOf(actor)).log, []);
  },
);

testKinds(
  storedKinds,
  "deleting an actor fails what waits",
  async (cluster) => {
    const { caller, actor } = await cluster.run(shop());
    await assertAllFail(
      cluster,
      actor,
      () => cluster.settle(caller.actor(name, "1").delete()),
    );
    await cluster.settle(actor.ask({ type: "open" }));
    assert.deepEqual((await cluster.contextOf(actor)).log, []);
  },
);

testKinds(
  ["named", "keyed"],
  "stopping the only node of an actor in memory fails what waits",
  async (cluster) => {
    const { host, actor } = await cluster.run(shop());
    await assertAllFail(cluster, actor, () => cluster.stop(host));
  },
);

testKinds(
  movingKinds,
  "a waiting caller doesn't delay the stop of the last host",
  async (cluster) => {
    const { host, actor } = await cluster.run(shop());
    actor.ask({ type: "buy", n: 1 }, patient);
    await cluster.advance(100);
    const beforeMs = cluster.sim.clock.nowMs();
    await cluster.stop(host);
    const tookMs = cluster.sim.clock.nowMs() - beforeMs;
    assert(tookMs < 1_000, `the stop took ${tookMs} ms`);
  },
);

testKinds(
  kinds,
  "a released event that finishes the actor is answered, and those behind it fail",
  async (cluster) => {
    const { actor } = await cluster.run(machineOf({
      initial: "closed",
      states: {
        closed: { on: { buy: postpone, open: "open" } },
        open: { on: { buy: { target: "soldOut", actions: logAndAnswer } } },
        soldOut: { type: "final" },
      },
    }));
    const asks = eventsOf("buy", upTo(3)).map((event) => actor.ask(event));
    actor.send({ type: "open" });
    assert.deepEqual(await cluster.outcomes(asks), [1, "exit", "exit"]);
  },
);

testKinds(
  ["keyed"],
  "idleMs doesn't discard a waiting send in silence",
  async (cluster) => {
    const { actor } = await cluster.run(shop(), { idleMs: 1_000 });
    actor.send({ type: "buy", n: 1 });
    await cluster.advance(10_000);
    await cluster.settle(actor.ask({ type: "open" }));
    const { log } = await cluster.contextOf(actor);
    assert.equal(log.length + cluster.dropped.length, 1);
  },
);

testKinds(
  ["keyed", "saved"],
  "idleMs doesn't stop an actor for which a caller waits",
  async (cluster) => {
    const { actor } = await cluster.run(shop(), { idleMs: 1_000 });
    const asked = actor.ask({ type: "buy", n: 1 }, patient);
    cluster.sleep(10_000).then(() => actor.send({ type: "open" }));
    assert.equal(await cluster.settle(asked), 1);
  },
);

testKinds(storedKinds, "an event that throws fails alone", async (cluster) => {
  const add = change(({ context, event }) => ({
    sum: context.sum + event.money.cents,
  }));
  const deposit = [add, answer(({ context }) => context.sum)];
  const { actor } = await cluster.run(
    account(cluster.work(20), deposit, { context: { sum: 0 } }),
  );
  const asks = [1, 2, null, 3, 4].map((cents) =>
    actor.ask({ type: "deposit", money: cents && { cents } })
      .catch((error) => /cents/.test(error.message) ? "threw" : error)
  );
  assert.deepEqual(await cluster.outcomes(asks), [1, 3, "threw", 6, 10]);
});

testKinds(
  storedKinds,
  "an event whose guard throws on its release fails alone",
  async (cluster) => {
    const isSmall = ({ context, event }: Step) =>
      context.isOpen && event.order.size < 10;
    const { actor } = await cluster.run(machineOf({
      context: { isOpen: false, log: [] },
      on: {
        buy: [{ guard: isSmall, actions: logAndAnswer }, postpone],
        open: {
          actions: [change(() => ({ isOpen: true })), answer(() => "open")],
        },
      },
    }));
    const asks = [
      actor.ask({ type: "buy", n: 1, order: { size: 1 } }),
      actor.ask({ type: "buy", n: 2 }),
      actor.ask({ type: "buy", n: 3, order: { size: 1 } }),
      actor.ask({ type: "open" }),
    ].map((asked) =>
      asked.catch((error) => /size/.test(error.message) ? "threw" : error)
    );
    assert.deepEqual(await cluster.outcomes(asks), [1, "threw", 3, "open"]);
  },
);

for (const bad of [[1], [150], [200], [7, 8, 100]]) {
  testKinds(
    ["durable"],
    `if ${bad} of 200 released events throw, the turn is repeated with half as many`,
    async (cluster) => {
      let steps = 0;
      const effects: number[] = [];
      const check = change(({ event }) => {
        steps++;
        if (bad.includes(event.n)) throw new Error("broken");
        return {};
      });
      const effect = ({ event }: Step) => effects.push(event.n);
      const actor = cluster.actorAt(
        await cluster.startHost(shop([check, log, effect])),
      );
      for (const event of eventsOf("buy", upTo(200))) actor.send(event);
      await cluster.advance(1_000);
      const seq = async () => (await cluster.store.load(`${name}/1`))!.seq;
      const before = await seq();

      await cluster.settle(actor.ask({ type: "open" }));
      await cluster.advance(2_000);
      const good = upTo(200).filter((n) => !bad.includes(n));
      assert.deepEqual((await cluster.contextOf(actor)).log, good);
      assert.deepEqual(
        effects,
        good,
        "an undone turn must run no custom action",
      );
      assert.deepEqual(cluster.dropped, bad.map(() => "broken"));
      // Going on one by one would take up to 200 appends.
      const appends = await seq() - before;
      assert(appends <= 12 * bad.length, `${appends} appends`);
      assert(steps <= 1_000, `${steps} steps`);
    },
  );
}

testKinds(
  ["durable"],
  "released events share the append of the step before them",
  async (cluster) => {
    const actor = cluster.actorAt(await cluster.startHost(shop(log)));
    for (const event of eventsOf("buy", upTo(20))) actor.send(event);
    await cluster.advance(1_000);
    const before = (await cluster.store.load(`${name}/1`))!;
    await cluster.settle(actor.ask({ type: "open" }));
    await cluster.advance(1_000);
    assert.equal((await cluster.store.load(`${name}/1`))!.seq, before.seq + 1);
    assert.deepEqual((await cluster.contextOf(actor)).log, upTo(20));
  },
);

/** Starts two members of the group `workers` on nodes of their own, and gives the group 30 jobs of a second each. */
async function busyGroup(cluster: Cluster) {
  const caller = await cluster.startCaller(), begun: number[] = [];
  const work = fromPromise(({ self }) => {
    begun.push(self._parent!.getSnapshot().context.n);
    return cluster.sleep(1_000);
  });
  const nodes = [await cluster.start(), await cluster.start()];
  const members = nodes.map((node, at) =>
    node.spawn(`worker${at}`, worker(work), { groups: ["workers"] })
  );
  await cluster.meet();
  const jobs = eventsOf("job", upTo(30))
    .map((event) => outcomeOf(caller.group("workers").ask(event, patient)));
  await cluster.advance(500);
  return { node: nodes[0]!, member: members[0]!, jobs, begun };
}

testKinds(
  ["named"],
  "when a member's node stops, its group gives the waiting jobs to another",
  async (cluster) => {
    const { node, jobs, begun } = await busyGroup(cluster);
    await cluster.stop(node);
    assert.deepEqual(await cluster.outcomes(jobs), upTo(30));
    assert.equal(begun.length, 30);
  },
);

testKinds(
  ["named"],
  "when a member is stopped, only the job that it has begun fails",
  async (cluster) => {
    const { member, jobs, begun } = await busyGroup(cluster);
    member.stop();
    const outcomes = await cluster.outcomes(jobs);
    assert.deepEqual(outcomes.filter((outcome, at) => outcome !== at + 1), [
      "exit",
    ]);
    assert.deepEqual(begun.toSorted((one, other) => one - other), upTo(30));
  },
);
