/** Waiting events are part of the state: they move, are saved, and are stored. */
import assert from "node:assert/strict";
import { postpone } from "rookery";
import { fromPromise, raise } from "xstate";
import {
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
  eventsOf,
  lateAnswers,
  log,
  logAndAnswer,
  logs,
  machineOf,
  patient,
  shop,
  tally,
  worker,
} from "./machines.ts";

testKinds(
  movingKinds,
  "asks that wait through a move get a reply, a snapshot or unhandled",
  async (cluster) => {
    const machine = machineOf({
      initial: "closed",
      states: {
        closed: {
          on: { buy: postpone, look: postpone, haggle: postpone, open: "open" },
        },
        open: {
          on: { buy: { actions: logAndAnswer }, look: { actions: log } },
        },
      },
    });
    const { host, actor } = await cluster.run(machine);
    const asks = ["buy", "look", "haggle", "buy"].map((type, at) =>
      outcomeOf(
        actor.ask({ type, n: at + 1 }, patient).then((got) =>
          got.context?.log ?? got
        ),
      )
    );
    await cluster.startHost(machine);
    await cluster.stop(host);
    actor.send({ type: "open" });
    assert.deepEqual(await cluster.outcomes(asks), [1, [1, 2], "unhandled", 4]);
  },
);

testKinds(
  movingKinds,
  "a stop with a backlog cuts no work, and fails no caller",
  async (cluster) => {
    let saves = 0;
    const machine = account(fromPromise(() => (saves++, cluster.sleep(370))));
    const { host, actor } = await cluster.run(machine);
    const asks = eventsOf("deposit", upTo(60)).map((event) =>
      actor.ask(event, patient)
    );
    await cluster.startHost(machine);
    await cluster.stop(host);
    assert.deepEqual(await cluster.outcomes(asks), upTo(60));
    await cluster.advance(5_000);
    assert.equal(saves, 60);
  },
);

for (const freeze of [false, true]) {
  testKinds(
    movingKinds,
    `values that JSON lacks wait through a move ${
      freeze ? "with" : "without"
    } freeze`,
    async (cluster) => {
      const machine = shop(logs(({ event }) => event.value));
      const { host, actor } = await cluster.run(machine, { freeze });
      const values = [new Date(5), new Map([[1, 2n]]), new Set(["a"]), {
        $: "x",
      }, undefined];
      for (const value of values) {
        actor.send({ type: "buy", value });
      }
      await cluster.startHost(machine, { freeze });
      await cluster.stop(host);
      await cluster.settle(actor.ask({ type: "open" }));
      assert.deepEqual((await cluster.contextOf(actor)).log, values);
    },
  );
}

testKinds(
  movingKinds,
  "a singleton takes its waiting events along, and goes on without a call",
  async (cluster) => {
    const handled: unknown[] = [];
    const machine = machineOf({
      initial: "warming",
      states: {
        warming: { after: { 30_000: "ready" }, on: { job: postpone } },
        ready: {
          on: {
            job: {
              actions: ({ event }: { event: { n: number } }) =>
                handled.push(event.n),
            },
          },
        },
      },
    });
    const { host, actor } = await cluster.run(machine, { singleton: "1" });
    for (const event of eventsOf("job", upTo(3))) actor.send(event);
    await cluster.startHost(machine, { singleton: "1" });
    await cluster.stop(host);
    assert.deepEqual(handled, []);
    await cluster.advance(30_000);
    assert.deepEqual(handled, upTo(3));
  },
);

testKinds(
  movingKinds,
  "a delayed raise still passes a wildcard after a move",
  async (cluster) => {
    const machine = machineOf({
      initial: "closed",
      on: { opens: ".open" },
      states: {
        closed: {
          entry: raise({ type: "opens" }, { delay: 20_000 }),
          on: { "*": postpone },
        },
        open: { on: { buy: { actions: logAndAnswer } } },
      },
    });
    const { host, actor } = await cluster.run(machine);
    const asked = outcomeOf(
      actor.ask({ type: "buy", n: 1 }, { timeoutMs: 30_000 }),
    );
    await cluster.startHost(machine);
    await cluster.stop(host);
    assert.equal(await cluster.settle(asked), 1);
  },
);

testKinds(
  storedKinds,
  "waiting sends outlast a time without any host",
  async (cluster) => {
    const { host, actor } = await cluster.run(shop());
    for (const event of eventsOf("buy", upTo(3))) actor.send(event);
    await cluster.advance(100);
    await cluster.stop(host);
    await cluster.advance(60_000);
    await cluster.startHost(shop());
    await cluster.settle(actor.ask({ type: "open" }));
    assert.deepEqual((await cluster.contextOf(actor)).log, upTo(3));
    assert.deepEqual(cluster.dropped, []);
  },
);

for (const options of [{ idleMs: 1_000 }, { keysMax: 1 }]) {
  testKinds(
    ["saved"],
    `waiting sends outlast an eviction by ${Object.keys(options)}`,
    async (cluster) => {
      const { caller, actor } = await cluster.run(shop(), options);
      for (const event of eventsOf("buy", upTo(3))) actor.send(event);
      await cluster.advance(5_000);
      await cluster.settle(cluster.actorAt(caller, "2").ask({ type: "ping" }));
      await cluster.advance(5_000);
      await cluster.settle(actor.ask({ type: "open" }));
      assert.deepEqual((await cluster.contextOf(actor)).log, upTo(3));
      assert.deepEqual(cluster.dropped, []);
    },
  );
}

testKinds(
  storedKinds,
  "a stored state has the field postponed only while events wait",
  async (cluster) => {
    const { actor } = await cluster.run(shop());
    const storedAfter = async (type: string) => {
      actor.send({ type, n: 1 });
      await cluster.advance(500);
      return (await cluster.store.load(`${name}/1`))!.state;
    };
    const waiting = await storedAfter("buy");
    assert.match(waiting, /"postponed":/);
    assert.doesNotMatch(await storedAfter("open"), /needs|postponed/);
  },
);

testKinds(
  ["durable"],
  "waiting() counts the postponed events",
  async (cluster) => {
    const { actor } = await cluster.run(shop());
    for (const event of eventsOf("buy", upTo(3))) actor.send(event);
    await cluster.advance(500);
    assert.equal((await cluster.settle(actor.waiting())).postponed, 3);
    await cluster.settle(actor.ask({ type: "open" }));
    assert.equal((await cluster.settle(actor.waiting())).postponed, undefined);
  },
);

for (const [form, lateAnswer] of Object.entries(lateAnswers)) {
  testKinds(
    ["durable"],
    `each caller gets its late answer by ${form}, although the host is killed halfway`,
    async (cluster) => {
      // A kill ends the timers of a host's own clock.
      const workerAt = (address: string) => {
        const { clock } = cluster.sim.host(address);
        const work = fromPromise(() =>
          new Promise<void>((end) => clock.setTimeout(end, 50))
        );
        return worker(work, lateAnswer);
      };
      const { host, actor } = await cluster.run(workerAt("10.0.0.2"));
      const asks = eventsOf("job", upTo(20)).map((event) =>
        actor.ask(event, patient)
      );
      await cluster.advance(520);
      cluster.kill(host);
      await cluster.startHost(workerAt("10.0.0.3"));
      assert.deepEqual(await cluster.outcomes(asks), upTo(20));
      assert.equal((await cluster.contextOf(actor)).begun, 20);
    },
  );
}

testKinds(
  ["durable"],
  "a kill loses no enqueued event, neither in the state nor in the inbox",
  async (cluster) => {
    const machine = account(cluster.work(20), tally.add, {
      context: tally.context,
    });
    const [first, second] = [await cluster.start(), await cluster.start()];
    const actor = cluster.actorAt(second), options = { postponedMax: 100 };
    for (const event of eventsOf("deposit", upTo(300))) {
      await cluster.settle(actor.enqueue(event));
    }
    cluster.host(first, machine, options);
    await cluster.advance(1_000);
    const { postponed } = await cluster.settle(
      cluster.actorAt(first).waiting(),
    );
    assert(postponed! > 0 && postponed! <= 100, `${postponed} wait`);
    cluster.kill(first);
    cluster.host(second, machine, options);
    await cluster.advance(60_000);
    assert.deepEqual(await cluster.contextOf(actor), {
      last: 300,
      outOfOrder: 0,
    });
  },
);

for (const id of [undefined, "buy"]) {
  testKinds(
    ["keyed", "saved"],
    `of 1,100 asks ${
      id ? "with" : "without"
    } ids, the 1,000 that have room get their reply after a move`,
    async (cluster) => {
      const machine = shop([tally.add, answer(({ event }) => event.n)], {
        context: tally.context,
      });
      const { host, actor } = await cluster.run(machine);
      const asks = eventsOf("buy", upTo(1_100)).map((event) =>
        outcomeOf(
          actor.ask(event, { ...patient, ...id && { id: `${id} ${event.n}` } }),
        )
      );
      await cluster.startHost(machine);
      await cluster.stop(host);
      actor.send({ type: "open" });
      assert.deepEqual(await cluster.outcomes(asks), [
        ...upTo(1_000),
        ...Array(100).fill("busy"),
      ]);
      assert.deepEqual(await cluster.contextOf(actor), {
        last: 1_000,
        outOfOrder: 0,
      });
    },
  );
}

testKinds(
  storedKinds,
  "an actor goes on with its ready events by itself after all its hosts have stopped together",
  async (cluster) => {
    let done = 0;
    const machine = account(cluster.work(300), () => done++);
    const hosts = [
      await cluster.startHost(machine),
      await cluster.startHost(machine),
    ];
    const actor = cluster.actorAt(hosts[0]!);
    for (const event of eventsOf("deposit", upTo(50))) actor.send(event);
    await cluster.advance(500);
    await cluster.stop(...hosts);
    await cluster.startHost(machine);
    await cluster.advance(120_000);
    assert.equal(done, 50);
  },
);
