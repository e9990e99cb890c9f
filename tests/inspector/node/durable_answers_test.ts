import assert from "node:assert/strict";
import { append, fromDurable, fromSteps, MemoryStore } from "rookery/durable";
import { createMachine, fromPromise, setup, spawnChild } from "xstate";
import type { DurableLog } from "../../../src/inspector/watch/durable.ts";
import { hostedType } from "../../../src/durable/actor/hosted_type.ts";
import {
  durableAnswers,
  type DurableNode,
} from "../../../src/inspector/node/durable_answers.ts";
import {
  type DurableActor,
  type DurableDetail,
  durablePage,
  type DurableRequest,
  type DurableType,
} from "../../../src/inspector/watch/durable.ts";
import type {
  NoPreview,
  Preview,
} from "../../../src/inspector/watch/source.ts";
import { stepsMachine } from "../../../src/statecharts/steps_machine.ts";
import { Shop } from "../../durable/steps_shop.ts";
import { bank, openShop } from "../../support/orders.ts";
import type { ByKeyHandle } from "../../../src/hosting/handle.ts";
import { migrating } from "../../support/migrations.ts";

/** Asks the node of a shop as a viewer does. */
function viewerOf(
  { sim, store, machine, orderOf }: Awaited<ReturnType<typeof openShop>>,
  options?: Parameters<typeof hostedType>[2],
  changes: Partial<DurableNode> = {},
) {
  const answer = durableAnswers(() => ({
    store,
    types: new Map([["order", hostedType("order", machine, options)]]),
    references: { write: () => undefined, read: () => ({}) },
    actor: (_, key) => orderOf(key) as unknown as ByKeyHandle,
    waiting: (id) => orderOf(id.slice("order/".length)).waiting(),
    logs: () => Promise.resolve([]),
    clock: sim.clock,
    ...changes,
  }));
  return <Answer>(request: DurableRequest) =>
    sim.settle(answer(request, () => "a chart")) as unknown as Promise<Answer>;
}

Deno.test("viewers page through durable actors, and find those in a state or with a key", async () => {
  await using shop = await openShop();
  const { sim, orderOf } = shop;
  const ask = viewerOf(shop);
  const keys = Array.from({ length: 120 }, (_, n) => `${n + 1_000}`);
  await sim.settle(
    Promise.all(keys.map((key) => orderOf(key).ask({ type: "look" }))),
  );
  bank.isOpen = true;
  await sim.settle(orderOf("1007").ask({ type: "pay" }));
  await sim.advanceAsync(100);

  const [type] = await ask<DurableType[]>({ what: "types" });
  assert.equal(type?.name, "order");
  assert.equal(type.chart, "a chart");
  const counts = type.counts.map(({ status, value, count }) =>
    `${count} ${status} ${value}`
  );
  assert.deepEqual(counts.sort(), ["1 done paid", "119 active open"]);

  const seen: string[] = [];
  for (let last = durablePage; last === durablePage;) {
    const page = await ask<DurableActor[]>({
      what: "list",
      type: "order",
      after: seen.at(-1),
    });
    seen.push(...page.map(({ id }) => id));
    last = page.length;
  }
  assert.deepEqual(seen, keys.map((key) => `order/${key}`));

  const paid = { what: "list", type: "order", values: ["paid"] } as const;
  const [done, ...others] = await ask<DurableActor[]>(paid);
  assert.equal(done?.id, "order/1007");
  assert.equal(done.status, "done");
  assert.deepEqual(others, []);
  const begun = { what: "list", type: "order", keyPrefix: "111" } as const;
  assert.equal((await ask<DurableActor[]>(begun)).length, 10);
});

Deno.test("viewers see the context, the timers and the history of a durable actor", async () => {
  const store = new MemoryStore({ historyPayloads: true });
  await using shop = await openShop({ store });
  const { sim, orderOf } = shop;
  const ask = viewerOf(shop);
  await sim.settle(orderOf("a/1").ask({ type: "look", at: "the price" }));
  const at = sim.clock.wallMs();
  await sim.advanceAsync(3_600_000);
  const request = { what: "actor", id: "order/a/1" } as const;
  const open = await ask<DurableDetail>(request);
  assert.deepEqual(open.context, { cents: 0 });
  assert.equal(open.chart, "a chart");
  const [timer] = open.timers;
  assert.equal(timer?.name, "cooling");
  assert.ok(Math.abs(timer.atMs - at - 3 * 24 * 3_600_000) < 1_000);
  const look = open.steps.find(({ type }) => type === "look");
  assert.deepEqual(look?.payload, { at: "the price" });
  assert.equal(look.value, "open");

  bank.isOpen = true;
  await sim.settle(orderOf("a/1").ask({ type: "pay" }));
  await sim.advanceAsync(100);
  const done = await ask<DurableDetail>(request);
  assert.deepEqual(done.context, { cents: 500 });
  assert.deepEqual(done.timers, []);
  const values = done.steps.map(({ value }) => value);
  assert.deepEqual(values.slice(0, 2), ["paid", "paying"]);
  assert.equal(await ask({ what: "actor", id: "order/a" }), null);
});

Deno.test("a parked actor has a reason, and a viewer lets it continue or deletes it", async () => {
  await using shop = await openShop();
  const { sim, orderOf } = shop;
  const ask = viewerOf(shop);
  bank.isOpen = false;
  for (const key of ["1", "2"]) {
    await sim.settle(orderOf(key).ask({ type: "pay" }));
  }
  await sim.advanceAsync(3_600_000);
  const parked = { what: "list", type: "order", status: "parked" } as const;
  const stuck = await ask<DurableActor[]>(parked);
  assert.deepEqual(stuck.map(({ id }) => id), ["order/1", "order/2"]);
  assert.match(stuck[0]!.reason!, /no bank/);
  const detail = await ask<DurableDetail>({ what: "actor", id: "order/1" });
  assert.deepEqual(detail.context, { cents: 500 });
  assert.match(detail.reason!, /no bank/);

  bank.isOpen = true;
  assert.equal(await ask({ what: "retry", id: "order/1" }), null);
  await ask({ what: "delete", id: "order/2" });
  await sim.advanceAsync(1_000);
  const left = await ask<DurableActor[]>({ what: "list", type: "order" });
  assert.deepEqual(
    left.map(({ id, status, value }) => [id, status, value]),
    [["order/1", "done", "paid"]],
  );
});

Deno.test("an actor that no longer fits its machine has a reason and its history, but no context", async () => {
  await using before = await openShop();
  await before.sim.settle(before.orderOf("1").ask({ type: "look" }));
  const machine = createMachine({ id: "order" });
  await using after = await openShop({ store: before.store, machine });
  const ask = viewerOf(after);
  const request = { what: "actor", id: "order/1" } as const;
  const { context, reason, steps } = await ask<DurableDetail>(request);
  assert.equal(context, undefined);
  assert.match(reason!, /open/);
  assert.ok(steps.length > 0);
});

Deno.test("the timers of a parked actor don't count down", async () => {
  const machine = createMachine({
    on: { pay: ".paying" },
    initial: "open",
    states: {
      open: {},
      paying: {
        after: { 86_400_000: "open" },
        invoke: { src: fromPromise(() => Promise.reject(new Error("no"))) },
      },
    },
  });
  await using shop = await openShop({ machine });
  await shop.sim.settle(shop.orderOf("1").ask({ type: "pay" }));
  const detail = () =>
    viewerOf(shop)<DurableDetail>({ what: "actor", id: "order/1" });
  assert.equal((await detail()).timers.length, 1);
  await shop.sim.advanceAsync(3_600_000);
  const { status, timers } = await detail();
  assert.deepEqual([status, timers], ["parked", []]);
});

Deno.test("a preview starts from the migrated state, and stores nothing", async () => {
  await using before = await openShop();
  const { store } = before;
  await before.sim.settle(before.orderOf("1").ask({ type: "look" }));
  const stored = await store.load("order/1");
  const machine = createMachine({
    id: "order",
    initial: "draft",
    states: { draft: {}, placed: { on: { pay: "settled" } }, settled: {} },
  });
  await using after = await openShop({ store, machine });
  const request = {
    what: "preview",
    id: "order/1",
    event: { type: "pay" },
  } as const;
  assert.match((await viewerOf(after)<NoPreview>(request)).reason, /open/);

  const ask = viewerOf(after, {
    migrate: migrating((state) => ({ ...state, value: "placed", timers: [] })),
  });
  assert.equal((await ask<Preview>(request)).value, "settled");
  assert.deepEqual(await store.load("order/1"), stored);
});

Deno.test("a log that an actor doesn't have is empty, whatever its name", async () => {
  await using shop = await openShop();
  const request = { what: "log", id: "order/1", name: "" } as const;
  assert.deepEqual(await viewerOf(shop)(request), []);
});

Deno.test("only the detail of an actor has all steps, and a retry of an unknown one is refused with those that exist", async () => {
  const pay = fromSteps(async ({ step }) => {
    await step("reserve", () => 1);
    await step("charge", () => Promise.reject(new Error("no bank")));
  });
  const machine = createMachine({ invoke: { src: pay } });
  await using shop = await openShop({ machine });
  const ask = viewerOf(shop);
  await shop.sim.settle(shop.orderOf("1").create());
  await shop.sim.advanceAsync(3_600_000);
  const [listed] = await ask<DurableActor[]>({ what: "list", type: "order" });
  assert.equal(listed!.waiting!.step!.name, "charge");
  assert.equal(listed!.waiting!.steps, undefined);
  const { waiting, isFunction } = await ask<DurableDetail>({
    what: "actor",
    id: "order/1",
  });
  assert.deepEqual(waiting!.steps!.map(({ status }) => status), [
    "done",
    "failed",
  ]);
  assert.equal(isFunction, undefined);
  const { reason } = await ask<NoPreview>({
    what: "retry",
    id: "order/1",
    step: "pay",
  });
  assert.match(reason, /"pay".*"charge"/);
});

Deno.test("a parked function isn't labelled running, and a viewer can accept its new way", async () => {
  class Declined extends Error {}
  await using shop: Shop = new Shop(async ({ step }) => {
    await step("pay", () => Promise.reject(new Declined())).catch((
      error: unknown,
    ) => error instanceof Declined ? step("refund", shop.work("refund")) : "");
    await step("mail", shop.work("mail"));
  });
  shop.failing.add("mail");
  const node = await shop.open({ attempts: 1 }), id = "ship/1";
  const ship = await shop.create(node, "ship", 1_000);
  const answer = durableAnswers(() => ({
    clock: shop.sim.clock,
    store: shop.store,
    types: new Map([[
      "ship",
      hostedType("ship", stepsMachine("ship", shop.logic), undefined),
    ]]),
    references: { write: () => undefined, read: () => ({}) },
    actor: () => ship as unknown as ByKeyHandle,
    waiting: () => ship.waiting(),
    logs: () => Promise.resolve([]),
  }));
  const ask = async (request: DurableRequest) =>
    JSON.parse(
      JSON.stringify(await shop.sim.settle(answer(request, () => "a chart"))),
    );
  const rows = [
    (await ask({ what: "types" }))[0].counts[0],
    (await ask({ what: "list", type: "ship" }))[0],
    await ask({ what: "actor", id }),
  ];
  for (const { status, value } of rows) {
    assert.deepEqual([status, value], ["parked", ""]);
  }
  const accept = { what: "retry", id, accept: "pay" } as const;
  assert.match((await ask(accept)).reason, /Cannot accept/);
  shop.failing.clear();
  await ask({ what: "retry", id });
  await shop.sim.advanceAsync(15_000);
  assert.equal(await ask(accept), null);
  await shop.sim.settle(ship.result());
  assert.equal((await ask({ what: "actor", id })).value, "done");
});

Deno.test("a parent has the ids that it gave to its children, and the digits of a child's key find it", async () => {
  const machine = setup({ actors: { part: fromDurable("order") } })
    .createMachine({
      initial: "idle",
      states: {
        idle: { on: { split: "split" } },
        split: {
          invoke: [{ id: "first half", src: "part" }, { src: "part" }],
          entry: [spawnChild("part", { id: "gift/1" }), spawnChild("part")],
        },
      },
    });
  await using shop = await openShop({ machine });
  const ask = viewerOf(shop);
  await shop.sim.settle(shop.orderOf("1").ask({ type: "split" }));
  await shop.sim.advanceAsync(1_000);
  const { waiting, childNames } = await ask<DurableDetail>({
    what: "actor",
    id: "order/1",
  });
  assert.equal(waiting!.children!.length, 4);
  assert.deepEqual(Object.values(childNames!).sort(), ["first half", "gift/1"]);
  const [child] = Object.keys(childNames!);
  const keyPrefix = child!.slice(-36, -28);
  const found = await ask<DurableActor[]>({
    what: "list",
    type: "order",
    keyPrefix,
  });
  assert.deepEqual(found.map(({ id }) => id), [child]);
  const all = await ask<DurableActor[]>({ what: "list", type: "order" });
  assert.equal(all.length, 5, "without a search, each is listed once");
});

Deno.test("a log is shown as one text if the viewer asks for that and its entries are text", async () => {
  const machine = createMachine({
    on: { note: { actions: append("notes", ({ event }) => event.value) } },
  });
  await using shop = await openShop({ machine });
  const ask = viewerOf(shop, undefined, {
    logs: () => Promise.resolve([{ name: "notes" } as DurableLog]),
  });
  for (const [key, value] of [["1", "te"], ["1", "a"], ["2", 7]] as const) {
    await shop.sim.settle(shop.orderOf(key).ask({ type: "note", value }));
  }
  const read = (id: string, options = {}) =>
    ask({ what: "log", id, name: "notes", ...options });
  assert.deepEqual(await read("order/1", { asText: true }), { text: "tea" });
  assert.deepEqual(await read("order/1"), [
    { n: 1, value: "te" },
    { n: 2, value: "a" },
  ]);
  assert.deepEqual(await read("order/2", { asText: true }), [
    { n: 1, value: 7 },
  ]);
});

Deno.test("a retry that fails for another reason than its step is an error, not a refusal", async () => {
  await using shop = await openShop();
  const ask = viewerOf(shop);
  await shop[Symbol.asyncDispose]();
  for (const step of [{}, { step: "charge" }]) {
    await assert.rejects(ask({ what: "retry", id: "order/1", ...step }), {
      code: "stopped",
    });
  }
});

Deno.test("a node lists the actors of a type that it doesn't host, without what they wait for", async () => {
  await using shop = await openShop();
  await shop.sim.settle(shop.orderOf("1").ask({ type: "look" }));
  const ask = viewerOf(shop, undefined, { types: new Map() });
  const listed = await ask<DurableActor[]>({ what: "list", type: "order" });
  assert.deepEqual(
    listed.map(({ id, value, waiting }) => [id, value, waiting]),
    [["order/1", "open", undefined]],
  );
});
