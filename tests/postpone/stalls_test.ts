import assert from "node:assert/strict";
import { type Node, postpone } from "rookery";
import { refTo } from "rookery/durable";
import { forwardTo, sendTo } from "xstate";
import type { RunningNode } from "../../src/node.ts";
import {
  type Cluster,
  kinds,
  name,
  storedKinds,
  testKinds,
  upTo,
} from "./cluster.ts";
import {
  account,
  eventsOf,
  log,
  machineOf,
  shop,
  type Step,
} from "./machines.ts";

const minuteMs = 60_000;

async function stallsOf(cluster: Cluster, node: Node): Promise<string[]> {
  return (await cluster.settle((node as RunningNode).problems()))
    .filter(({ kind }) => kind === "postponed_stalled")
    .map(({ severity, text }) => `${severity}: ${text}`);
}

function gaugeOf(node: Node): string | undefined {
  return /^rookery_postponed_events(.*)$/m
    .exec((node as RunningNode).meter.text())?.[1];
}

/** Starts one node, which has no timers for connections. */
async function alone(
  cluster: Cluster,
  ...hosted: [ReturnType<typeof shop>, object?]
): Promise<Node> {
  const node = await cluster.start();
  cluster.host(node, ...hosted);
  await cluster.meet();
  return node;
}

testKinds(
  kinds,
  "a machine that never gets to its events warns until it does, and never pages",
  async (cluster) => {
    const node = await alone(cluster, shop()), actor = cluster.actorAt(node);
    eventsOf("buy", upTo(3)).forEach(actor.send);
    await cluster.advance(4 * minuteMs);
    assert.deepEqual(await stallsOf(cluster, node), []);
    assert.equal(gaugeOf(node), '{actor="actors/desk"} 3');
    await cluster.advance(20 * minuteMs);
    const reported = cluster.events.flatMap((it) =>
      "problem" in it && it.problem.kind === "postponed_stalled" ? it.type : []
    );
    assert.deepEqual(reported, ["problem_started"]);
    assert.match(
      (await stallsOf(cluster, node)).join("\n"),
      /^warning: "buy" has been the oldest postponed event of desk(\/1)? [^\n]*$/,
    );
    await cluster.settle(actor.ask({ type: "open" }));
    await cluster.advance(100);
    assert.deepEqual(await stallsOf(cluster, node), []);
    assert.equal(gaugeOf(node), undefined);
  },
);

testKinds(
  kinds,
  "a long line that moves is no problem, even if its events came at once",
  async (cluster) => {
    const node = await alone(cluster, account(cluster.work(2 * minuteMs), log));
    const actor = cluster.actorAt(node);
    eventsOf("deposit", upTo(10)).forEach(actor.send);
    for (const n of upTo(6)) {
      await cluster.advance(2 * minuteMs);
      // The length of the line stays the same.
      actor.send({ type: "deposit", n });
      assert.deepEqual(await stallsOf(cluster, node), []);
    }
  },
);

testKinds(kinds, "the events of a child machine can stall", async (cluster) => {
  const node = await alone(
    cluster,
    machineOf(
      {
        invoke: { id: "till", src: "shop" },
        on: { buy: { actions: sendTo("till", { type: "buy" }) } },
      },
      { shop: shop(log) },
    ),
  );
  cluster.actorAt(node).send({ type: "buy" });
  await cluster.advance(7 * minuteMs);
  assert.equal((await stallsOf(cluster, node)).length, 1);
});

testKinds(
  storedKinds,
  "the stalled actors of a type are one problem, also out of memory",
  async (cluster) => {
    const idle = cluster.kind === "saved" ? { idleMs: 1_000 } : {};
    const node = await alone(cluster, shop(), idle);
    for (const key of upTo(40)) {
      cluster.actorAt(node, String(key)).send({ type: "buy" });
    }
    await cluster.advance(7 * minuteMs);
    assert.equal((await stallsOf(cluster, node)).length, 1);
    assert.equal(gaugeOf(node), '{actor="actors/desk"} 40');
  },
);

testKinds(
  storedKinds,
  "a stall ends when another node takes the events",
  async (cluster) => {
    const idle = cluster.kind === "saved" ? { idleMs: 1_000 } : {};
    const first = await alone(cluster, shop(), idle),
      keys = upTo(8).map(String);
    for (const key of keys) cluster.actorAt(first, key).send({ type: "buy" });
    await cluster.advance(6 * minuteMs);
    assert.equal((await stallsOf(cluster, first)).length, 1);
    const second = await cluster.startHost(shop(), idle);
    for (const key of keys) cluster.actorAt(second, key).send({ type: "open" });
    await cluster.advance(minuteMs + 10_000);
    assert.deepEqual(await stallsOf(cluster, first), []);
    assert.equal(gaugeOf(first), undefined);
  },
);

for (const place of ["its inbox", "an outbox"]) {
  testKinds(
    ["durable"],
    `an actor with a full child reports that the end of its wait may be held up in ${place}`,
    async (cluster) => {
      const forward = { actions: [log, forwardTo("till")] };
      const machine = machineOf(
        {
          invoke: { id: "till", src: "shop" },
          on: { buy: forward, open: { actions: forwardTo("till") } },
        },
        { shop: shop(log) },
      );
      const node = await alone(cluster, machine, { postponedMax: 2 });
      const actor = cluster.actorAt(node);
      const events = [...eventsOf("buy", upTo(3)), { type: "open" }];
      if (place === "its inbox") {
        for (const event of events) await cluster.settle(actor.enqueue(event));
      } else {
        const entry = events.map((event) => sendTo(refTo(name, "1"), event));
        node.host("sender", machineOf({ entry }));
        node.actor("sender", "1").send({ type: "start" });
      }
      await cluster.advance(7 * minuteMs);
      assert.match(
        (await stallsOf(cluster, node)).join(),
        /^warning: desk\/1 is full of postponed events/,
      );
      // As the runbook says.
      await cluster.settle(actor.ask({ type: "open" }));
      await cluster.advance(minuteMs);
      assert.deepEqual((await cluster.contextOf(actor)).log, [1, 2, 3]);
      assert.deepEqual(await stallsOf(cluster, node), []);
    },
  );
}

testKinds(
  ["durable"],
  "waiting() counts the events of each type and machine, with their longest wait",
  async (cluster) => {
    const node = await alone(
      cluster,
      machineOf(
        {
          invoke: { id: "till", src: "shop" },
          on: {
            pay: postpone,
            buy: { actions: sendTo("till", { type: "buy" }) },
          },
        },
        { shop: shop(log) },
      ),
    );
    const actor = cluster.actorAt(node);
    for (const type of ["buy", "pay", "pay"]) {
      actor.send({ type });
      await cluster.advance(10_000);
    }
    const waiting = await cluster.settle(node.actor(name, "1").waiting());
    assert.deepEqual(
      waiting.postponedEvents?.map(({ sinceMs: _, ...count }) => count),
      [{ type: "buy", child: "till", count: 1 }, { type: "pay", count: 2 }],
    );
    assert.match(
      waiting.text,
      /Postponed events: 1 "buy" in till for 30 s, 2 "pay" for up to 20 s$/,
    );
  },
);

testKinds(
  ["durable"],
  "waiting() doesn't offer an event that would only wait",
  async (cluster) => {
    const isSmall = ({ event }: Step): boolean => event.n < 10;
    const node = await alone(
      cluster,
      machineOf({
        initial: "closed",
        states: {
          closed: {
            on: {
              buy: postpone,
              take: [{ guard: isSmall, actions: log }, postpone],
              knock: { ...postpone, target: "open" },
            },
          },
          open: {},
        },
      }),
    );
    cluster.actorAt(node).send({ type: "buy" });
    await cluster.advance(1_000);
    const { text } = await cluster.settle(cluster.actorAt(node).waiting());
    assert.match(text, /^Waits for the event "take" or "knock"\./);
  },
);

testKinds(
  ["durable"],
  "an ask whose caller was killed is no stall once its time is over",
  async (cluster) => {
    const { host, caller, actor } = await cluster.run(shop());
    actor.ask({ type: "buy", n: 1 });
    await cluster.advance(1_000);
    cluster.kill(caller);
    await cluster.advance(10 * minuteMs);
    assert.deepEqual(await stallsOf(cluster, host), []);
  },
);
