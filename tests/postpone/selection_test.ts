/** Which events `postpone` catches: it is a transition, which XState selects like any other. */
import assert from "node:assert/strict";
import { postpone } from "rookery";
import * as v from "valibot";
import { cancel, createActor, fromPromise, raise } from "xstate";
import { type Cluster, kinds, testKinds, upTo } from "./cluster.ts";
import {
  answer,
  eventsOf,
  log,
  logAndAnswer,
  logs,
  machineOf,
  shop,
} from "./machines.ts";

const notes = (text: string) => logs(() => text);

testKinds(
  kinds,
  "an inner state wins over an outer one, whichever of them postpones",
  async (cluster) => {
    const { actor } = await cluster.run(machineOf({
      initial: "outer",
      states: {
        outer: {
          initial: "inner",
          on: { a: postpone, b: { actions: log }, leave: "away" },
          states: { inner: { on: { a: { actions: log }, b: postpone } } },
        },
        away: { on: { b: { actions: log } } },
      },
    }));
    ["b", "a", "leave"].forEach((type, at) => actor.send({ type, n: at + 1 }));
    await cluster.advance(100);
    assert.deepEqual((await cluster.contextOf(actor)).log, [2, 1]);
  },
);

testKinds(
  kinds,
  "an event waits for all regions if one postpones it",
  async (cluster) => {
    const region = (name: string) => ({
      initial: "closed",
      states: {
        closed: { on: { row: postpone, [`open ${name}`]: "open" } },
        open: { on: { row: { actions: notes(name) } } },
      },
    });
    const { actor } = await cluster.run(machineOf({
      type: "parallel",
      states: {
        audit: { on: { row: { actions: notes("audit") } } },
        disk: region("disk"),
        tape: region("tape"),
      },
    }));
    actor.send({ type: "row" });
    await cluster.settle(actor.ask({ type: "open tape" }));
    assert.deepEqual((await cluster.contextOf(actor)).log, []);
    await cluster.settle(actor.ask({ type: "open disk" }));
    assert.deepEqual((await cluster.contextOf(actor)).log, [
      "audit",
      "disk",
      "tape",
    ]);
  },
);

testKinds(
  kinds,
  "a partial wildcard postpones only the events that it matches",
  async (cluster) => {
    const { actor } = await cluster.run(machineOf({
      initial: "closed",
      states: {
        closed: { on: { "cart.*": postpone, open: "open" } },
        open: { on: { "*": { actions: logAndAnswer } } },
      },
    }));
    const asks = ["cart.add", "pay", "cart.remove"]
      .map((type, at) => actor.ask({ type, n: at + 1 }));
    actor.send({ type: "open" });
    assert.deepEqual(await cluster.outcomes(asks), [1, "unhandled", 3]);
  },
);

testKinds(
  kinds,
  "a wildcard holds back an outer handler, but not an event that its state names",
  async (cluster) => {
    const { actor } = await cluster.run(machineOf({
      initial: "closed",
      on: { read: { actions: log } },
      states: {
        closed: { on: { "*": postpone, peek: { actions: log }, open: "open" } },
        open: {},
      },
    }));
    ["read", "peek", "open"].forEach((type, at) =>
      actor.send({ type, n: at + 1 })
    );
    await cluster.advance(100);
    assert.deepEqual((await cluster.contextOf(actor)).log, [2, 1]);
  },
);

/** Connects for its first `query`, and counts its connections. */
function client(cluster: Cluster) {
  return machineOf({
    initial: "offline",
    states: {
      offline: { on: { query: { ...postpone, target: "connecting" } } },
      connecting: {
        entry: notes("connects"),
        invoke: { src: cluster.work(300), onDone: "online" },
        on: { query: postpone },
      },
      online: { on: { query: { actions: logAndAnswer }, pause: "paused" } },
      paused: { on: { query: postpone, hangUp: "offline" } },
    },
  });
}

testKinds(
  kinds,
  "with a target, the machine goes there, and the event keeps its place",
  async (cluster) => {
    const { actor } = await cluster.run(client(cluster));
    const asks = eventsOf("query", upTo(3)).map((event) => actor.ask(event));
    assert.deepEqual(await cluster.outcomes(asks), upTo(3));
    assert.deepEqual((await cluster.contextOf(actor)).log, [
      "connects",
      1,
      2,
      3,
    ]);
  },
);

testKinds(
  kinds,
  "an event that already waits leads to the target of a later state's postpone",
  async (cluster) => {
    const { actor } = await cluster.run(client(cluster));
    await cluster.settle(actor.ask({ type: "query", n: 1 }));
    actor.send({ type: "pause" });
    const asks = eventsOf("query", [2, 3]).map((event) => actor.ask(event));
    actor.send({ type: "hangUp" });
    assert.deepEqual(await cluster.outcomes(asks), [2, 3]);
    assert.deepEqual(
      (await cluster.contextOf(actor)).log,
      ["connects", 1, "connects", 2, 3],
    );
  },
);

testKinds(
  kinds,
  "a target that doesn't postpone the event handles it at once",
  async (cluster) => {
    const { actor } = await cluster.run(machineOf({
      initial: "asleep",
      states: {
        asleep: { on: { query: { ...postpone, target: "awake" } } },
        awake: {
          entry: notes("wakes"),
          on: { query: { actions: logAndAnswer } },
        },
      },
    }));
    assert.equal(await cluster.settle(actor.ask({ type: "query", n: 1 })), 1);
    assert.deepEqual((await cluster.contextOf(actor)).log, ["wakes", 1]);
  },
);

testKinds(
  kinds,
  "done, error, after and raise pass a wildcard of an inner state",
  async (cluster) => {
    const busy = {
      initial: "inner",
      states: { inner: { on: { "*": postpone } } },
    };
    const fails = fromPromise(() => Promise.reject(new Error("no")));
    const { actor } = await cluster.run(machineOf({
      initial: "idle",
      states: {
        idle: { on: { start: "working" } },
        working: {
          ...busy,
          invoke: { src: cluster.work(100), onDone: "failing" },
        },
        failing: { ...busy, invoke: { src: fails, onError: "pausing" } },
        pausing: { ...busy, after: { 100: "raising" } },
        raising: {
          ...busy,
          entry: raise({ type: "next" }),
          on: { next: "delaying" },
        },
        delaying: {
          ...busy,
          entry: raise({ type: "next" }, { delay: 100 }),
          on: { next: "ready" },
        },
        ready: { on: { ping: { actions: answer(() => "pong") } } },
      },
    }));
    actor.send({ type: "start" });
    assert.equal(await cluster.settle(actor.ask({ type: "ping" })), "pong");
  },
);

/** Gives up an upload after a second, by a delayed `raise` that the root handles. */
function uploader(cluster: Cluster, uploadMs: number) {
  return machineOf({
    initial: "idle",
    on: { tooSlow: { target: ".idle", actions: notes("gave up") } },
    states: {
      idle: { on: { upload: "busy", ping: { actions: notes("ping") } } },
      busy: {
        entry: raise({ type: "tooSlow" }, { delay: 1_000, id: "deadline" }),
        exit: cancel("deadline"),
        invoke: {
          src: cluster.work(uploadMs),
          onDone: { target: "idle", actions: notes("done") },
        },
        on: { "*": postpone },
      },
    },
  });
}

for (const [uploadMs, end] of [[3_000, "gave up"], [500, "done"]] as const) {
  testKinds(
    kinds,
    `under a wildcard, a deadline by raise ends an upload of ${uploadMs} ms with "${end}"`,
    async (cluster) => {
      const { actor } = await cluster.run(uploader(cluster, uploadMs));
      for (const type of ["upload", "ping"]) actor.send({ type });
      await cluster.advance(5_000);
      assert.deepEqual((await cluster.contextOf(actor)).log, [end, "ping"]);
    },
  );
}

testKinds(
  kinds,
  "an event from outside waits under a wildcard, although the machine raises its type too",
  async (cluster) => {
    const { actor } = await cluster.run(uploader(cluster, 500));
    for (const type of ["upload", "tooSlow"]) actor.send({ type });
    await cluster.advance(5_000);
    assert.deepEqual((await cluster.contextOf(actor)).log, ["done", "gave up"]);
  },
);

testKinds(
  kinds,
  "accepts refuses an event at once, instead of letting it wait",
  async (cluster) => {
    const accepts = v.object({ type: v.string(), n: v.number() });
    const { actor } = await cluster.run(shop(), { accepts });
    await assert.rejects(
      cluster.settle(actor.ask({ type: "buy", n: "one" })),
      TypeError,
    );
    const asked = actor.ask({ type: "buy", n: 1 });
    actor.send({ type: "open", n: 0 });
    assert.equal(await cluster.settle(asked), 1);
  },
);

testKinds(
  kinds,
  "a waiting event has the fields that accepts has made, and is transformed once",
  async (cluster) => {
    const doubled = v.pipe(v.number(), v.transform((n) => n * 2));
    const accepts = v.object({ type: v.string(), n: doubled });
    const { actor } = await cluster.run(shop(), { accepts });
    const waiting = actor.ask({ type: "buy", n: 1 });
    await cluster.settle(actor.ask({ type: "open", n: 0 }));
    const prompt = actor.ask({ type: "buy", n: 1 });
    const [first, second] = await cluster.outcomes([waiting, prompt]);
    assert.equal(typeof second, "number");
    assert.equal(first, second);
  },
);

Deno.test("plain XState ignores postpone, also with a target", () => {
  const actor = createActor(machineOf({
    initial: "closed",
    on: { look: { actions: log } },
    states: {
      closed: {
        on: {
          buy: postpone,
          look: postpone,
          knock: { ...postpone, target: "open" },
          open: "open",
        },
      },
      open: { on: { buy: { actions: log } } },
    },
  })).start();
  ["buy", "look", "knock"].forEach((type, at) =>
    actor.send({ type, n: at + 1 })
  );
  assert.equal(actor.getSnapshot().value, "closed");
  actor.send({ type: "open" });
  assert.deepEqual(actor.getSnapshot().context.log, [2]);
});

testKinds(
  ["named"],
  "a state postpones although a later one has the same id",
  async (cluster) => {
    const { actor } = await cluster.run(machineOf({
      initial: "busy",
      states: {
        busy: { id: "same", on: { job: postpone }, after: { 60_000: "idle" } },
        idle: { on: { job: { actions: log } } },
        other: { id: "same" },
      },
    }));
    actor.send({ type: "job", n: 1 });
    await cluster.advance(70_000);
    assert.deepEqual((await cluster.contextOf(actor)).log, [1]);
  },
);
