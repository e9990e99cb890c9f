/** A waiting `ask` is withdrawn when its caller gives up, unless the program gave it an id. */
import assert from "node:assert/strict";
import { postpone } from "rookery";
import {
  type Actor,
  type Cluster,
  kinds,
  movingKinds,
  storedKinds,
  testKinds,
  upTo,
} from "./cluster.ts";
import {
  eventsOf,
  logAndAnswer,
  machineOf,
  patient,
  shop,
  worker,
} from "./machines.ts";

const lock = machineOf({
  initial: "free",
  states: {
    free: { on: { take: { target: "held", actions: logAndAnswer } } },
    held: { on: { take: postpone, release: "free" } },
  },
});

/** Opens the shop, and returns the numbers of the events that it has handled. */
async function boughtAfterOpen(
  cluster: Cluster,
  actor: Actor,
): Promise<unknown> {
  await cluster.settle(actor.ask({ type: "open" }));
  await cluster.advance(500);
  return (await cluster.contextOf(actor)).log;
}

for (const place of ["caller", "host"] as const) {
  testKinds(
    kinds,
    `a lock doesn't go to an ask from the ${place} that has timed out`,
    async (cluster) => {
      const actor = cluster.actorAt((await cluster.run(lock))[place]);
      await cluster.settle(actor.ask({ type: "take", n: 1 }));
      const impatient = actor.ask({ type: "take", n: 2 }, { timeoutMs: 2_000 });
      const next = actor.ask({ type: "take", n: 3 }, patient);
      assert.deepEqual(await cluster.outcomes([impatient]), ["timeout"]);
      await cluster.advance(200);
      actor.send({ type: "release" });
      assert.equal(await cluster.settle(next), 3);
      assert.deepEqual((await cluster.contextOf(actor)).log, [1, 3]);
      assert.deepEqual(cluster.dropped, []);
    },
  );

  testKinds(
    kinds,
    `an abort on the ${place} withdraws the first, a middle or the last event`,
    async (cluster) => {
      const actor = cluster.actorAt((await cluster.run(shop()))[place]);
      const abort = new AbortController(), { signal } = abort;
      const asks = eventsOf("buy", upTo(5)).map((event) =>
        actor.ask(event, { ...patient, ...event.n % 2 === 1 && { signal } })
      );
      cluster.sleep(500).then(() => abort.abort());
      cluster.sleep(700).then(() => {
        actor.send({ type: "buy", n: 6 });
        actor.send({ type: "open" });
      });
      const aborted = "AbortError";
      assert.deepEqual(await cluster.outcomes(asks), [
        aborted,
        2,
        aborted,
        4,
        aborted,
      ]);
      assert.deepEqual((await cluster.contextOf(actor)).log, [2, 4, 6]);
    },
  );
}

testKinds(
  kinds,
  "an ask that is aborted on its way doesn't stay",
  async (cluster) => {
    const { actor } = await cluster.run(shop());
    await cluster.settle(actor.ask({ type: "ping" }));
    cluster.sim.network.setConditions({ delayMsMin: 50, delayMsMax: 50 });
    const abort = new AbortController();
    const asked = actor.ask(
      { type: "buy", n: 1 },
      { ...patient, signal: abort.signal },
    );
    cluster.sleep(20).then(() => abort.abort());
    assert.deepEqual(await cluster.outcomes([asked]), ["AbortError"]);
    await cluster.advance(1_000);
    assert.deepEqual(await boughtAfterOpen(cluster, actor), []);
  },
);

testKinds(
  kinds,
  "the default timeout withdraws an ask too, but never a send",
  async (cluster) => {
    const { actor } = await cluster.run(shop());
    actor.send({ type: "buy", n: 1 });
    const asked = actor.ask({ type: "buy", n: 2 });
    assert.deepEqual(await cluster.outcomes([asked]), ["timeout"]);
    await cluster.advance(60_000);
    assert.deepEqual(await boughtAfterOpen(cluster, actor), [1]);
  },
);

for (const how of ["stop", "kill"] as const) {
  testKinds(
    kinds,
    `a ${how} of the caller's node withdraws its asks, but not its sends`,
    async (cluster) => {
      const { host, caller, actor } = await cluster.run(shop());
      // A durable actor may rely on the deadline that it has stored.
      const options = cluster.kind === "durable"
        ? { timeoutMs: 20_000 }
        : patient;
      actor.ask({ type: "buy", n: 1 }, options);
      actor.send({ type: "buy", n: 2 });
      await cluster.advance(500);
      await cluster[how](caller);
      await cluster.advance(30_000);
      assert.deepEqual(await boughtAfterOpen(cluster, cluster.actorAt(host)), [
        2,
      ]);
    },
  );
}

testKinds(
  kinds,
  "a withdrawal makes room for another event",
  async (cluster) => {
    const { actor } = await cluster.run(shop(), { postponedMax: 2 });
    const asks = eventsOf("buy", upTo(3))
      .map((event) => actor.ask(event, { timeoutMs: 1_000 }));
    assert.deepEqual(await cluster.outcomes(asks), [
      "timeout",
      "timeout",
      "busy",
    ]);
    await cluster.advance(200);
    const later = eventsOf("buy", [4, 5]).map((event) => actor.ask(event));
    actor.send({ type: "open" });
    assert.deepEqual(await cluster.outcomes(later), [4, 5]);
    assert.deepEqual((await cluster.contextOf(actor)).log, [4, 5]);
  },
);

testKinds(
  kinds,
  "a timeout after an event's step disturbs neither its work nor the next caller",
  async (cluster) => {
    const { actor } = await cluster.run(worker(cluster.work(1_000)));
    const asks = eventsOf("job", upTo(3)).map((event) =>
      actor.ask(event, event.n === 2 ? { timeoutMs: 1_500 } : patient)
    );
    assert.deepEqual(await cluster.outcomes(asks), [1, "timeout", 3]);
    assert.equal((await cluster.contextOf(actor)).begun, 3);
  },
);

for (const aheadMs of [-3_600_000, 3_600_000]) {
  testKinds(
    kinds,
    `a caller whose clock is off by ${aheadMs} ms waits as long as it wants`,
    async (cluster) => {
      cluster.sim.host("10.0.0.1").clock.aheadMs = aheadMs;
      const { actor } = await cluster.run(shop());
      const short = actor.ask({ type: "buy", n: 1 }, { timeoutMs: 1_000 });
      const long = actor.ask({ type: "buy", n: 2 }, { timeoutMs: 9_000 });
      cluster.sleep(3_000).then(() => actor.send({ type: "open" }));
      assert.deepEqual(await cluster.outcomes([short, long]), ["timeout", 2]);
      assert.deepEqual((await cluster.contextOf(actor)).log, [2]);
    },
  );
}

testKinds(
  movingKinds,
  "asks are withdrawn after their actor has moved",
  async (cluster) => {
    const { host, actor } = await cluster.run(shop());
    const abort = new AbortController();
    const asks = [
      actor.ask({ type: "buy", n: 1 }, { timeoutMs: 20_000 }),
      actor.ask({ type: "buy", n: 2 }, { ...patient, signal: abort.signal }),
    ];
    actor.send({ type: "buy", n: 3 });
    await cluster.startHost(shop());
    await cluster.stop(host);
    cluster.sleep(5_000).then(() => abort.abort());
    assert.deepEqual(await cluster.outcomes(asks), ["timeout", "AbortError"]);
    await cluster.advance(500);
    assert.deepEqual(await boughtAfterOpen(cluster, actor), [3]);
  },
);

testKinds(
  storedKinds,
  "a withdrawn event doesn't return after a kill",
  async (cluster) => {
    const { host, actor } = await cluster.run(shop());
    const abort = new AbortController();
    const asks = [
      actor.ask({ type: "buy", n: 1 }, { timeoutMs: 1_000 }),
      actor.ask({ type: "buy", n: 2 }, { ...patient, signal: abort.signal }),
    ];
    actor.send({ type: "buy", n: 3 });
    cluster.sleep(1_000).then(() => abort.abort());
    await cluster.outcomes(asks);
    await cluster.advance(1_000);
    cluster.kill(host);
    await cluster.startHost(shop());
    await cluster.advance(30_000);
    assert.deepEqual(await boughtAfterOpen(cluster, actor), [3]);
  },
);

testKinds(
  ["durable"],
  "an ask whose time ran out while no node hosted its actor is withdrawn",
  async (cluster) => {
    const { host, caller, actor } = await cluster.run(shop());
    actor.ask({ type: "buy", n: 1 }, { timeoutMs: 5_000 });
    await cluster.advance(500);
    cluster.kill(caller);
    cluster.kill(host);
    await cluster.advance(30_000);
    const next = cluster.actorAt(await cluster.startHost(shop()));
    await cluster.advance(30_000);
    assert.deepEqual(await boughtAfterOpen(cluster, next), []);
  },
);

testKinds(
  movingKinds,
  "an ask with an id outlasts a timeout and an abort, and its retry finds it",
  async (cluster) => {
    const { actor } = await cluster.run(shop());
    const abort = new AbortController();
    const buy = (n: number, options: object) =>
      actor.ask({ type: "buy", n }, { id: `buy ${n}`, ...options });
    const first = [
      buy(1, { timeoutMs: 500 }),
      buy(2, { signal: abort.signal }),
    ];
    actor.send({ type: "buy", n: 3 });
    cluster.sleep(500).then(() => abort.abort());
    assert.deepEqual(await cluster.outcomes(first), ["timeout", "AbortError"]);
    await cluster.advance(20_000);
    const whileItWaits = buy(2, patient);
    assert.deepEqual(await boughtAfterOpen(cluster, actor), [1, 2, 3]);
    assert.deepEqual(await cluster.outcomes([whileItWaits, buy(1, {})]), [
      2,
      1,
    ]);
    assert.deepEqual((await cluster.contextOf(actor)).log, [1, 2, 3]);
  },
);

testKinds(
  movingKinds,
  "an ask with an id outlasts its node, and a retry from another gets the reply",
  async (cluster) => {
    const { host, caller, actor } = await cluster.run(shop());
    const event = { type: "buy", n: 1 }, other = cluster.actorAt(host);
    actor.ask(event, { id: "once" });
    actor.send({ type: "buy", n: 2 });
    await cluster.advance(500);
    cluster.kill(caller);
    await cluster.advance(30_000);
    const retried = other.ask(event, { id: "once" });
    assert.deepEqual(await boughtAfterOpen(cluster, other), [1, 2]);
    assert.equal(await cluster.settle(retried), 1);
  },
);

testKinds(
  movingKinds,
  "a waiting ask keeps its id, however many requests with ids follow",
  async (cluster) => {
    const actor = cluster.actorAt(await cluster.startHost(shop()));
    const buy = (options: object) =>
      actor.ask({ type: "buy", n: 1 }, { id: "once", ...options });
    assert.deepEqual(await cluster.outcomes([buy({ timeoutMs: 500 })]), [
      "timeout",
    ]);
    for (const round of upTo(11)) {
      const pings = upTo(100)
        .map((n) => actor.ask({ type: "ping" }, { id: `ping ${round} ${n}` }));
      await cluster.settle(Promise.all(pings));
    }
    const retried = buy(patient);
    assert.deepEqual(await boughtAfterOpen(cluster, actor), [1]);
    assert.equal(await cluster.settle(retried), 1);
  },
);

testKinds(
  ["saved"],
  "a kill fails the callers of a saved actor, and withdraws their asks unless those have an id",
  async (cluster) => {
    const { host, actor } = await cluster.run(shop());
    const withId = () =>
      actor.ask({ type: "buy", n: 2 }, { ...patient, id: "once" });
    const asks = [actor.ask({ type: "buy", n: 1 }, patient), withId()];
    actor.send({ type: "buy", n: 3 });
    await cluster.advance(500);
    cluster.kill(host);
    await cluster.startHost(shop());
    assert.deepEqual(await cluster.outcomes(asks), [
      "noconnection",
      "noconnection",
    ]);
    await cluster.advance(30_000);
    const retried = withId();
    assert.deepEqual(await boughtAfterOpen(cluster, actor), [2, 3]);
    assert.equal(await cluster.settle(retried), 2);
  },
);
