/**
 * What waits for a full outbox, what that costs, and that all of it goes on.
 *
 * @module
 */
import assert from "node:assert/strict";
import type { Node } from "rookery";
import { fromDurable, MemoryStore, refTo } from "rookery/durable";
import {
  type AnyEventObject,
  type AnyStateMachine,
  createMachine,
  enqueueActions,
  fromPromise,
  sendTo,
} from "xstate";
import { range, Sites } from "./sites.ts";
import { inFullRun, someOf } from "../support/sim_scenario.ts";

/** An outbox has room for three of these. */
const text = "x".repeat(300_000);

function relay(to: string, onStep?: () => void): AnyStateMachine {
  const target = refTo(to, "1");
  return createMachine({
    initial: "open",
    states: {
      open: {
        on: {
          item: {
            actions: enqueueActions(({ enqueue, event }) => {
              onStep?.();
              enqueue.sendTo(target, event);
            }),
          },
          mute: "muted",
        },
      },
      muted: {},
    },
  });
}

/** Returns the numbers of the events that arrive. */
function hostCloud(node: Node): readonly number[] {
  const arrived: number[] = [];
  node.host(
    "cloud",
    createMachine({
      on: { item: { actions: ({ event }) => arrived.push(event.n) } },
    }),
  );
  return arrived;
}

for (const length of someOf("circles", [2, 5])) {
  Deno.test(`${length} full actors in a circle pass all events on, in order`, async () => {
    await using all = new Sites();
    const nodes: Node[] = [], arrived = range(length).map((): number[] => []);
    for (const _ of range(length)) nodes.push(await all.start());
    all.sim.network.partition(range(length).map((at) => [`10.0.0.${at + 1}`]));
    for (const [at, node] of nodes.entries()) {
      const next = refTo(`site${(at + 1) % length}`, "1");
      node.host(
        `site${at}`,
        createMachine({
          on: {
            order: {
              actions: sendTo(
                next,
                ({ event }) => ({ ...event, type: "credit" }),
              ),
            },
            credit: {
              actions: sendTo(next, ({ event }) => ({ ...event, type: "ok" })),
            },
            ok: { actions: ({ event }) => arrived[at]!.push(event.n) },
          },
        }),
      );
      await all.burst(
        4,
        (n) => node.actor(`site${at}`, "1").enqueue({ type: "order", n, text }),
      );
    }
    await all.sim.advanceAsync(1_000);
    all.sim.network.heal();
    await all.sim.advanceAsync(20_000);
    assert.deepEqual(arrived, nodes.map(() => range(4)));
  });
}

Deno.test("two actors that take turns stop at their limits while a third is away", async () => {
  await using all = new Sites();
  const store = new MemoryStore(), node = await all.start(store);
  const player = (
    other: string | ReturnType<typeof refTo>,
    more: object = {},
  ): AnyStateMachine =>
    createMachine({
      ...more,
      on: {
        turn: {
          guard: ({ event }) => event.n < 12,
          actions: [
            sendTo(
              refTo("cloud", "1"),
              ({ event }) => ({
                type: "item",
                n: (event as AnyEventObject).n,
                text,
              }),
            ),
            sendTo(
              other,
              ({ event }) => ({
                type: "turn",
                n: (event as AnyEventObject).n + 1,
              }),
            ),
          ],
        },
      },
    });
  node.host("child", player(refTo("parent", "1")));
  node.host(
    "parent",
    player("child", { invoke: { id: "child", src: "child" } }).provide({
      actors: { child: fromDurable("child") },
    }),
  );
  await all.sim.settle(node.actor("parent", "1").ask({ type: "turn", n: 0 }));
  await all.sim.advanceAsync(30_000);
  assert.ok((await store.load("parent/1"))!.state.length < 1_000_000);
  const arrived = hostCloud(node);
  await all.sim.advanceAsync(15_000);
  assert.deepEqual(arrived.toSorted((a, b) => a - b), range(12));
});

Deno.test("events that wait for a stuck actor cost it few steps, and notice when it changes", async () => {
  await using all = new Sites();
  const store = new MemoryStore(),
    center = await all.start(),
    edge = await all.start(store);
  const hub = center.actor("hub", "1");
  let steps = 0;
  center.host("hub", relay("cloud", () => steps++));
  edge.host("device", relay("hub"));
  await all.burst(1_000, () => hub.ask({ type: "item" }));
  await all.burst(
    20,
    (n) => edge.actor("device", `${n}`).ask({ type: "item" }),
  );
  await all.sim.settle(hub.enqueue({ type: "item" }));
  await all.sim.advanceAsync(20_000);
  steps = 0;
  await all.sim.advanceAsync(70_000);
  // One attempt for each device, and seven for the inbox. An attempt beside others takes two steps.
  assert.ok(steps >= 20 && steps <= 2 * 27, `${steps} steps`);
  await all.sim.settle(hub.ask({ type: "mute" }));
  await all.sim.advanceAsync(11_000);
  for (const n of range(20)) {
    assert.match((await store.load(`device/${n}`))!.state, /"outbox":\[\]/);
  }
});

Deno.test("a sender backs off from a stuck actor that takes other events", async () => {
  await using all = new Sites();
  const center = await all.start(), edge = await all.start();
  const hub = center.actor("hub", "1");
  let steps = 0;
  center.host("hub", relay("cloud", () => steps++));
  edge.host("device", relay("hub"));
  await all.burst(1_000, () => hub.ask({ type: "item" }));
  await all.sim.settle(edge.actor("device", "1").ask({ type: "item" }));
  await all.sim.advanceAsync(20_000);
  steps = 0;
  for (const _ of range(10)) {
    hub.send({ type: "other" });
    await all.sim.advanceAsync(2_000);
  }
  assert.equal(steps, 2);
});

Deno.test("an inbox goes on each second beside an event that is stuck", async () => {
  await using all = new Sites();
  const node = await all.start(), arrived = hostCloud(await all.start());
  node.host(
    "hub",
    createMachine({
      entry: sendTo(refTo("printer", "1"), { type: "print" }),
      on: {
        item: { actions: sendTo(refTo("cloud", "1"), { type: "item", text }) },
      },
    }),
  );
  await all.burst(7, () => node.actor("hub", "1").enqueue({ type: "item" }));
  await all.sim.advanceAsync(4_000);
  assert.equal(arrived.length, 7);
});

Deno.test("senders don't back off from a full actor that drains", async () => {
  await using all = new Sites();
  const center = await all.start(), edge = await all.start();
  const arrived = hostCloud(edge);
  const actions = sendTo(refTo("cloud", "1"), { type: "item", text });
  center.host("hub", createMachine({ on: { item: { actions } } }));
  edge.host("device", relay("hub"));
  await all.burst(
    21,
    (n) => edge.actor("device", `${n}`).ask({ type: "item" }),
  );
  await all.sim.advanceAsync(9_000);
  assert.equal(arrived.length, 21);
});

Deno.test("an inbox goes on as soon as the outbox is empty", async () => {
  await using all = new Sites();
  const node = await all.start(), arrived = hostCloud(await all.start());
  node.host("hub", relay("cloud"));
  await all.sim.advanceAsync(1_000);
  await all.burst(
    10,
    (n) => node.actor("hub", "1").enqueue({ type: "item", n, text }),
  );
  await all.sim.advanceAsync(900);
  assert.deepEqual(arrived, range(10));
});

Deno.test(
  inFullRun("an inbox doesn't overflow a saved actor whose answers wait"),
  async () => {
    await using all = new Sites();
    const node = await all.start(), arrived: number[] = [];
    const echo = refTo("echo", "1");
    node.host(
      "hub",
      createMachine({
        on: {
          order: {
            actions: sendTo(
              echo,
              ({ event }) => ({
                type: "item",
                n: (event as AnyEventObject).n,
                text,
              }),
            ),
          },
          item: {
            actions: [
              sendTo(echo, { type: "thanks", text }),
              ({ event }) => arrived.push(event.n),
            ],
          },
        },
      }),
    );
    (await all.start()).host("echo", relay("hub"), {
      store: { everyMs: 60_000 },
    });
    // A saved actor's outbox has room for 54.
    await all.burst(
      66,
      (n) => node.actor("hub", "1").enqueue({ type: "order", n }),
    );
    await all.sim.advanceAsync(70_000);
    assert.deepEqual(arrived, range(66));
  },
);

Deno.test("a step that can never fit holds up no later event", async () => {
  await using all = new Sites();
  const node = await all.start(), shop = node.actor("shop", "1");
  const print = sendTo(refTo("cloud", "1"), { type: "item", text });
  let payments = 0;
  node.host(
    "shop",
    createMachine({
      on: {
        print: { actions: print },
        announce: { actions: [print, print, print, print] },
        pay: { actions: () => payments++ },
      },
    }),
  );
  for (const type of ["print", "announce", "pay"]) {
    await all.sim.settle(shop.enqueue({ type }));
  }
  await all.sim.advanceAsync(900);
  assert.equal(payments, 1);
  await assert.rejects(
    all.sim.settle(shop.ask({ type: "announce" })),
    /this step alone exceeds/,
  );
});

const report = {
  target: "reported",
  actions: sendTo(refTo("cloud", "1"), { type: "item", n: 1, text }),
};

/** Fills the outbox, and then enters the state `busy`. */
function meter(busy: object, work: () => Promise<unknown>): AnyStateMachine {
  return createMachine(
    {
      entry: range(3).map(() =>
        sendTo(refTo("cloud", "1"), { type: "item", n: 0, text })
      ),
      initial: "busy",
      states: { busy, reported: { on: { again: "busy" } } },
    },
    { actors: { work: fromPromise(work) } },
  );
}

const invoking = { invoke: { src: "work", onDone: report, onError: report } };
const fail = (): Promise<never> => Promise.reject(new Error("503"));

for (
  const [name, busy, work, waits] of [
    ["a timer", { after: { 100: report } }, fail, true],
    ["a result", invoking, () => Promise.resolve(1), true],
    [
      "a result that can't be stored",
      invoking,
      () => Promise.resolve(new WeakMap()),
      false,
    ],
    ["an error", invoking, fail, false],
  ] as const
) {
  Deno.test(`${name} outlasts a full outbox, and no work runs twice`, async () => {
    await using all = new Sites();
    const node = await all.start(), actor = node.actor("meter", "1");
    let runs = 0;
    node.host("meter", meter(busy, () => (runs++, work())));
    await all.sim.settle(actor.create());
    await all.sim.advanceAsync(waits ? 100_000 : 1_000);
    assert.equal(
      (await all.sim.settle(actor.snapshot())).value,
      waits ? "busy" : "reported",
    );
    const arrived = hostCloud(node);
    await all.sim.advanceAsync(10_000);
    assert.deepEqual(arrived, [0, 0, 0, 1]);
    assert.equal(runs, busy === invoking ? 1 : 0);
  });
}

Deno.test("errors fill at most twice the limit, and then their work is retried without parking", async () => {
  await using all = new Sites();
  const node = await all.start(), actor = node.actor("meter", "1");
  node.host("meter", meter(invoking, fail));
  for (const _ of range(8)) {
    await all.sim.settle(Promise.allSettled([actor.ask({ type: "again" })]));
    await all.sim.advanceAsync(30_000);
  }
  await all.sim.advanceAsync(120_000);
  const arrived = hostCloud(node);
  await all.sim.advanceAsync(35_000);
  assert.deepEqual(arrived, [0, 0, 0, 1, 1, 1, 1]);
});

const upload = sendTo(refTo("cloud", "1"), { type: "item", n: 0, text });

Deno.test("a full actor survives a deployment that adds a child", async () => {
  await using all = new Sites();
  const store = new MemoryStore(), before = await all.start(store);
  const entry = [upload, upload, upload];
  before.host("hub", createMachine({ entry }));
  await all.sim.settle(before.actor("hub", "1").create());
  await all.sim.settle(before.stop());
  const node = await all.start(store);
  let starts = 0;
  node.host("child", createMachine({ entry: () => starts++ }));
  node.host(
    "hub",
    createMachine(
      { entry, invoke: { id: "child", src: "child", input: text } },
      { actors: { child: fromDurable("child") } },
    ),
  );
  await all.sim.advanceAsync(2_000);
  const arrived = hostCloud(node);
  await all.sim.advanceAsync(3_000);
  assert.deepEqual([arrived.length, starts], [3, 1]);
});

Deno.test("a deleted actor delivers its full outbox after a refused call", async () => {
  await using all = new Sites();
  const node = await all.start(), hub = node.actor("hub", "1");
  node.host("hub", createMachine({ entry: [upload, upload, upload] }));
  await all.sim.settle(hub.create());
  await all.sim.settle(hub.delete());
  await assert.rejects(
    all.sim.settle(hub.ask({ type: "item" })),
    /have not arrived yet/,
  );
  const arrived = hostCloud(await all.start());
  await all.sim.advanceAsync(3_000);
  assert.equal(arrived.length, 3);
});

Deno.test("an idle actor stays loaded until its inbox goes on", async () => {
  await using all = new Sites();
  const center = await all.start(), edge = await all.start();
  const hub = center.actor("hub", "1");
  center.host("hub", createMachine({ on: { item: { actions: upload } } }));
  edge.host("device", relay("hub"));
  await all.burst(3, () => hub.ask({ type: "item" }));
  await all.sim.settle(edge.actor("device", "1").ask({ type: "item" }));
  await all.sim.settle(hub.enqueue({ type: "item" }));
  await all.sim.advanceAsync(107_000);
  const arrived = hostCloud(edge);
  await all.sim.advanceAsync(12_000);
  assert.equal(arrived.length, 5);
});
