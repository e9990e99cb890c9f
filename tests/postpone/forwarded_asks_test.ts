/** What a parent forwards is state of its children, and its `reply` is a late reply that any of them may call. */
import assert from "node:assert/strict";
import { reply } from "rookery";
import {
  type AnyStateMachine,
  enqueueActions,
  forwardTo,
  fromCallback,
  sendParent,
  sendTo,
} from "xstate";
import { findRefused } from "../../src/durable/operate/refused.ts";
import { kinds, movingKinds, storedKinds, testKinds, upTo } from "./cluster.ts";
import {
  answer,
  change,
  log,
  logs,
  machineOf,
  patient,
  shop,
  type Step,
} from "./machines.ts";
import { migrating } from "../support/migrations.ts";

const buy = { type: "buy", n: 1 };

function sold(by: string): unknown {
  return sendParent({ type: "sold", n: by });
}

/** Forwards `buy` to the shops `a` and `b`, which have these actions for it, and open one by one. */
function mall(a: unknown, b: unknown): AnyStateMachine {
  const open = forwardTo((({ event }: Step) => event.shop) as never);
  return machineOf(
    {
      invoke: [{ id: "a", src: "a" }, { id: "b", src: "b" }],
      on: {
        buy: { actions: [forwardTo("a"), forwardTo("b")] },
        open: { actions: open },
        note: { actions: answer(() => null) },
        sold: { actions: log },
      },
    },
    { a: shop(a), b: shop(b) },
  );
}

/** Keeps the caller of `buy`, forwards that to a shop, and answers at `decide`. */
function keeper(sell: unknown, config: object = {}): AnyStateMachine {
  const keep = change(({ event }) => ({ caller: event.reply }));
  const to = (({ context }: Step) => context.caller) as never;
  return machineOf(
    {
      invoke: { id: "a", src: "a" },
      on: {
        buy: { actions: [keep, forwardTo("a")] },
        open: { actions: forwardTo("a") },
        sold: { actions: log },
        decide: { actions: reply((() => "parent") as never, { to }) },
      },
      ...config,
    },
    { a: shop(sell) },
  );
}

testKinds(
  kinds,
  "the event of an ask that times out stays at each child",
  async (cluster) => {
    const { actor } = await cluster.run(
      mall([sold("a"), answer(() => "a")], sold("b")),
    );
    const asked = actor.ask(buy, { timeoutMs: 500 });
    assert.deepEqual(await cluster.outcomes([asked]), ["timeout"]);
    await cluster.advance(500);
    for (const shop of "ab") actor.send({ type: "open", shop });
    await cluster.advance(500);
    assert.deepEqual((await cluster.contextOf(actor)).log, ["a", "b"]);
  },
);

testKinds(
  kinds,
  "an ask that one child has answered stays at the other beyond its timeout",
  async (cluster) => {
    const { actor } = await cluster.run(
      mall([sold("a"), answer(() => "a")], sold("b")),
    );
    const asked = actor.ask(buy, { timeoutMs: 2_000 });
    await cluster.advance(500);
    actor.send({ type: "open", shop: "a" });
    assert.deepEqual(await cluster.outcomes([asked]), ["a"]);
    await cluster.advance(5_000);
    actor.send({ type: "open", shop: "b" });
    await cluster.advance(500);
    assert.deepEqual((await cluster.contextOf(actor)).log, ["a", "b"]);
  },
);

testKinds(
  kinds,
  "an ask gets the reply of the second child, if the first takes it without one",
  async (cluster) => {
    const { actor } = await cluster.run(mall(sold("a"), answer(() => "b")));
    const asked = actor.ask(buy, patient);
    for (const shop of "ab") {
      await cluster.advance(500);
      actor.send({ type: "open", shop });
    }
    assert.deepEqual(await cluster.outcomes([asked]), ["b"]);
  },
);

for (
  const [who, sell] of [
    ["child", answer(() => "child")],
    ["parent", sold("a")],
  ] as const
) {
  const sentence =
    `the ${who} answers an ask that the parent has kept and the child has postponed`;
  for (const moves of [false, true]) {
    testKinds(
      moves ? movingKinds : kinds,
      moves ? `${sentence}, after a move` : sentence,
      async (cluster) => {
        const { host, actor } = await cluster.run(keeper(sell));
        const asked = actor.ask(buy, patient);
        await cluster.advance(500);
        if (moves) {
          await cluster.startHost(keeper(sell));
          await cluster.stop(host);
        }
        actor.send({ type: "open" });
        await cluster.advance(500);
        actor.send({ type: "decide" });
        assert.deepEqual(await cluster.outcomes([asked]), [who]);
      },
      { settings: { drain_ms: 200 } },
    );
  }
}

testKinds(
  kinds,
  "an ask that the parent has answered stays at its child",
  async (cluster) => {
    const { actor } = await cluster.run(keeper(sold("a")));
    const asked = actor.ask(buy, { timeoutMs: 2_000 });
    await cluster.advance(500);
    actor.send({ type: "decide" });
    assert.deepEqual(await cluster.outcomes([asked]), ["parent"]);
    await cluster.advance(5_000);
    actor.send({ type: "open" });
    await cluster.advance(500);
    assert.deepEqual((await cluster.contextOf(actor)).log, ["a"]);
  },
);

testKinds(
  ["durable"],
  "an event that fails later in a child is reported, and isn't kept for a retry that would repeat the parent's step",
  async (cluster) => {
    const fail = logs(() => {
      throw new Error("bug");
    });
    const host = await cluster.startHost(mall(fail, sold("b")));
    const actor = cluster.actorAt(host);
    await cluster.settle(actor.enqueue(buy));
    await cluster.advance(2_000);
    actor.send({ type: "open", shop: "a" });
    await cluster.advance(2_000);
    assert.equal(cluster.dropped.length, 1);
    assert.deepEqual(await findRefused(cluster.store, undefined), []);
  },
);

testKinds(
  kinds,
  "a child that has kept the reply answers, although its sibling takes the ask later without one",
  async (cluster) => {
    const keep = change(({ event }) => ({ caller: event.reply }));
    const to = (({ context }: Step) => context.caller) as never;
    const late = { actions: reply((() => "late") as never, { to }) };
    const { actor } = await cluster.run(
      mall(undefined, sold("b")).provide({
        actors: { a: shop(keep, { after: { 60_000: late } }) },
      }),
    );
    const asked = actor.ask(buy, patient);
    for (const shop of "ab") {
      await cluster.advance(500);
      actor.send({ type: "open", shop });
    }
    assert.deepEqual(await cluster.outcomes([asked]), ["late"]);
  },
);

testKinds(
  ["durable"],
  "an event that fails later at the actor itself is kept for a retry",
  async (cluster) => {
    const fail = logs(() => {
      throw new Error("bug");
    });
    const actor = cluster.actorAt(await cluster.startHost(shop(fail)));
    await cluster.settle(actor.enqueue(buy));
    await cluster.advance(2_000);
    actor.send({ type: "open" });
    await cluster.advance(2_000);
    assert.equal((await findRefused(cluster.store, undefined)).length, 1);
  },
);

testKinds(
  kinds,
  "a parent's custom action answers an ask whose event waits at a child",
  async (cluster) => {
    const answerNow = ({ event }: Step) => event.reply("parent");
    const on = { buy: { actions: [forwardTo("a"), answerNow] } };
    const { actor } = await cluster.run(keeper(sold("a"), { on }));
    assert.deepEqual(await cluster.outcomes([actor.ask(buy)]), ["parent"]);
  },
);

testKinds(
  ["durable"],
  "with keepIdsMs, the id of an ask whose child a new version has removed outlasts the latest 256",
  async (cluster) => {
    const options = { keepIdsMs: 3_600_000 };
    const { host, actor } = await cluster.run(
      mall(answer(() => "a"), sold("b")),
      options,
    );
    const attempt = () =>
      assert.rejects(actor.ask(buy, { id: "a", ...patient }), {
        code: "unanswered",
      });
    const first = attempt();
    await cluster.advance(500);
    await cluster.stop(host);
    const next = machineOf({
      version: "2",
      on: { buy: { actions: log }, note: { actions: answer(() => null) } },
    });
    await cluster.startHost(next, {
      ...options,
      migrate: migrating((stored) => ({ ...stored, children: {} })),
    });
    await cluster.settle(first);
    for (const n of upTo(400)) {
      await cluster.settle(actor.ask({ type: "note" }, { id: `${n}` }));
    }
    await cluster.settle(attempt());
    assert.deepEqual((await cluster.contextOf(actor)).log, []);
  },
);

for (const fate of ["waits", "has ended"]) {
  testKinds(
    movingKinds,
    `a retry gets the answer that the parent has given, although the child that postponed the ask ${fate}`,
    async (cluster) => {
      const { actor } = await cluster.run(keeper(sold("a"), {
        invoke: [],
        initial: "trying",
        states: {
          trying: { invoke: { id: "a", src: "a" }, on: { quit: "over" } },
          over: {},
        },
      }));
      const attempt = () => actor.ask(buy, { id: "a" });
      const first = attempt();
      await cluster.advance(500);
      actor.send({ type: "decide" });
      assert.deepEqual(await cluster.outcomes([first]), ["parent"]);
      if (fate === "has ended") actor.send({ type: "quit" });
      await cluster.advance(500);
      assert.deepEqual(await cluster.outcomes([attempt()]), ["parent"]);
    },
  );
}

testKinds(
  kinds,
  "a forwarded ask is unhandled only if no actor has done more than forward it",
  async (cluster) => {
    const deaf = forwardTo("deaf"), relay = forwardTo("relay");
    const taken = {
      assigns: { actions: [log, deaf] },
      acts: { actions: [() => {}, deaf] },
      targets: { target: ".on", actions: deaf },
      sendsAnother: { actions: [sendTo("eager", { type: "other" }), deaf] },
      deafFirst: { actions: [deaf, forwardTo("eager")] },
      deafLast: { actions: [forwardTo("eager"), deaf] },
      toCallback: { actions: [forwardTo("callback"), deaf] },
      delays: { actions: [forwardTo("deaf", { delay: 10 }), deaf] },
      aboveRelay: { actions: [log, relay] },
      buy: { actions: [deaf, forwardTo("shop")] },
    };
    const ignored = {
      once: { actions: deaf },
      twice: { actions: [deaf, relay] },
      enqueues: { actions: enqueueActions(({ enqueue }) => enqueue(deaf)) },
    };
    const actors = {
      deaf: machineOf({}),
      eager: machineOf({ on: { "*": { actions: () => {} } } }),
      callback: fromCallback(() => {}),
      relay: machineOf({
        invoke: { id: "deaf", src: machineOf({}) },
        on: { "*": { actions: deaf } },
      }),
      shop: shop(log),
    };
    const { actor } = await cluster.run(machineOf({
      invoke: Object.keys(actors).map((id) => ({ id, src: id })),
      on: { ...taken, ...ignored },
      initial: "on",
      states: { on: {} },
    }, actors));
    for (const type of Object.keys({ ...taken, ...ignored })) {
      const [outcome] = await cluster.outcomes([actor.ask({ type, n: 1 })]);
      const status = Object(outcome).status ?? outcome;
      assert.equal(status, type in taken ? "active" : "unhandled", type);
    }
  },
);

const bug = logs(() => {
  throw new Error("bug");
});

for (const isHandled of [false, true]) {
  for (const moves of [false, true]) {
    testKinds(
      moves ? movingKinds : kinds,
      `an ask fails at once if its child throws after a wait${
        moves ? " and a move" : ""
      }, ${isHandled ? "with" : "without"} onError`,
      async (cluster) => {
        const invoke = { id: "a", src: "a", ...isHandled && { onError: {} } };
        const forward = { actions: forwardTo("a") };
        const machine = machineOf(
          { invoke, on: { buy: forward, open: forward } },
          { a: shop([bug, answer(() => "a")]) },
        );
        const { host, actor } = await cluster.run(machine);
        const asked = actor.ask(buy, { id: "1", ...patient });
        await cluster.advance(500);
        if (moves) {
          await cluster.startHost(machine);
          await cluster.stop(host);
        }
        actor.send({ type: "open" });
        const error = isHandled ? { code: "unanswered" } : /bug/;
        await assert.rejects(cluster.settle(asked), error);
        // The parent's step has counted, so a repeat must not take another.
        if (cluster.kind === "named" || cluster.kind === "keyed") return;
        await assert.rejects(
          cluster.settle(actor.ask(buy, { id: "1" })),
          error,
        );
      },
      { settings: { drain_ms: 200 } },
    );
  }
}

for (const sell of [[sold("b")], [sold("b"), answer(() => "b")]]) {
  testKinds(
    storedKinds,
    `a child that throws leaves an ask to its sibling, which has ${sell.length} actions`,
    async (cluster) => {
      const { actor } = await cluster.run(mall([bug, answer(() => "a")], sell));
      const asked = actor.ask(buy, patient);
      for (const shop of "ab") {
        await cluster.advance(500);
        actor.send({ type: "open", shop });
      }
      if (sell.length > 1) assert.equal(await cluster.settle(asked), "b");
      else await assert.rejects(cluster.settle(asked), /bug|without an answer/);
    },
  );
}
