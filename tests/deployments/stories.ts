/**
 * What deployments do to the context of one stored actor. A story is a list of deployments, each with the calls that follow it.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { fromHandlers, reply } from "rookery";
import * as v from "valibot";
import { assign, createMachine, forwardTo, setup } from "xstate";
import {
  computations,
  player,
  shop,
  shopContext,
  stock,
  till,
} from "./computations.ts";

/** Calls the actor of a story. */
export interface Calls {
  readonly kind: string;
  ask(type: string, fields?: object): Promise<any>;
  create(input: unknown): Promise<any>;
  context(): Promise<any>;
}

export type Deployment = readonly [
  machine: any,
  options: object,
  calls: (actor: Calls) => Promise<unknown>,
];

const set: any = { actions: assign(({ event }: any) => event.fields) };

const buy = {
  actions: [
    assign(({ context }: any) => ({ points: context.points + 10 })),
    (reply as any)(({ context }: any) => context.points),
  ],
};

const charged = ({ balance, fee, plan }: any) =>
  balance - (plan ?? { fee }).fee;

const charge: any = {
  actions: assign(({ context }: any) => ({ balance: charged(context) })),
};

const chargeCopy: any = {
  actions: assign(({ context }: any) => ({
    balance: charged(structuredClone(context)),
  })),
};

const average: any = { actions: assign({ balance: () => 0 / 0 }) };

function machine(context: any, version?: string): any {
  return createMachine({
    ...version && { version },
    context,
    on: { set, buy, charge, chargeCopy, average },
  });
}

function parentOf(child: any): any {
  return setup({ actors: { child } }).createMachine({
    invoke: { id: "child", src: "child" },
    on: { set, buy: { actions: forwardTo("child") } },
  });
}

function handlers(context: any, version = "1"): any {
  const buy = ({ context }: any) => context.points += 10;
  return fromHandlers({
    version,
    context,
    handlers: {
      buy,
      set: ({ context }, { fields }: any) => Object.assign(context, fields),
      redeem: ({ context }) => delete context.voucher,
    },
    work: {
      buyLater: buy,
      charge: ({ context }) => context.balance = charged(context),
    },
  });
}

const sets = (fields: object) => (actor: Calls) => actor.ask("set", { fields });

const visit = sets({ visits: 1 });

const has = (context: object) => async (actor: Calls) => {
  await visit(actor);
  assert.deepEqual(await actor.context(), { ...context, visits: 1 });
};

const buys = (points: number) => async (actor: Calls) =>
  assert.equal(await actor.ask("buy"), points);

const isRefused = (type: string, reason: RegExp) => (actor: Calls) =>
  assert.rejects(actor.ask(type, { fields: {} }), reason);

const nan = /missing field context\.points into NaN.*migrate/;

const lacks = (field: string, type = "charge") => async (actor: Calls) => {
  const reason =
    `context.balance into NaN.* lacks context.${field}\\b.*migrate`;
  await isRefused(type, new RegExp(reason))(actor);
  assert.equal((await actor.context()).balance, 5);
};

/** Options whose `migrate` converts the contexts of the major version 1. */
const converting = (convert: (context: any) => object) => ({
  migrate(stored: any, version: string) {
    if (parseInt(version) > 2) throw new Error(`Unknown version ${version}`);
    return parseInt(version) === 1
      ? { ...stored, context: convert(stored.context) }
      : stored;
  },
});

const toCents = converting((old) => ({ ...old, balance: old.balance * 100 }));
const addPoints = converting((old) => ({ points: 0, ...old }));
const dropVoucher = converting((old) => (delete old.voucher, old));

const visits = v.optional(v.number());

const pipeline = createMachine({
  context: ({ input }: any) => ({ ...input, since: new Date(0) }),
});

const pipelineSchema = v.object({
  commit: v.string(),
  since: v.date(),
  plan: v.optional(v.string(), "free"),
});

const inCents = v.union([
  v.pipe(
    v.object({ euros: v.number() }),
    v.transform(({ euros }) => ({ cents: euros * 100 })),
  ),
  v.object({ cents: v.number(), visits }),
]);

const cart = createMachine({
  context: { items: [{ name: "tea" }] } as any,
  on: {
    set,
    more: {
      actions: assign(({ context }: any) => ({
        items: context.items.map((it: any) => ({ ...it, count: it.count + 1 })),
      })),
    },
  },
});

export const stories: Record<string, readonly Deployment[]> = {
  "a new field gets its initial value, once": [
    [machine({}), {}, visit],
    [machine({ points: 5 }), {}, buys(15)],
    [machine({ points: 7 }), {}, buys(25)],
  ],
  "so does one of a child, whose parent has a schema": [
    [parentOf(machine({})), {}, visit],
    [parentOf(machine({ points: 5 })), { context: v.object({}) }, buys(15)],
  ],
  "so does one of handlers": [
    [handlers({}), {}, visit],
    [handlers({ points: 5 }), {}, buys(15)],
  ],
  "migrate comes before the new fields": [
    [machine({}, "1"), {}, visit],
    [
      machine({ points: 5, tags: [] }, "2"),
      addPoints,
      has({ points: 0, tags: [] }),
    ],
  ],
  "a field that a schema calls optional stays absent": [
    [machine({}), {}, visit],
    [machine({ price: 12 }), {
      context: v.object({ visits, price: v.optional(v.number()) }),
    }, has({})],
  ],
  "a field that was set to undefined stays so": [
    [machine({ voucher: "A" }), {}, sets({ voucher: undefined })],
    [machine({ voucher: "A" }), {}, has({ voucher: undefined })],
  ],
  "a field that migrate has removed stays removed": [
    [machine({ voucher: "A" }, "1"), {}, visit],
    [machine({ voucher: "A" }, "2"), dropVoucher, has({})],
    [machine({ voucher: "A" }, "2"), dropVoucher, has({})],
    [machine({ voucher: "A" }, "2.1"), dropVoucher, has({})],
  ],
  "so does one that a handler has deleted, even through a rollback": [
    [handlers({ voucher: "A" }), {}, (actor) => actor.ask("redeem")],
    [handlers({ voucher: "A" }), {}, has({})],
    [handlers({}), {}, sets({ visits: 2 })],
    [handlers({ voucher: "A" }), {}, has({})],
  ],
  "a context function isn't called again, and NaN is refused until migrate adds the field":
    [
      [machine(() => ({}), "1"), {}, visit],
      [machine(() => assert.fail("called"), "1"), {}, async (actor) => {
        await isRefused("buy", nan)(actor);
        await has({})(actor);
      }],
      [machine(() => ({ points: 5 }), "2"), addPoints, buys(10)],
    ],
  "NaN is refused in a child": [
    [parentOf(machine(() => ({}))), {}, visit],
    [parentOf(machine(() => ({ points: 0 }))), {}, isRefused("buy", nan)],
  ],
  "NaN is refused in handlers and their work": [
    [handlers(() => ({})), {}, visit],
    [handlers(() => ({ points: 0 })), {}, async (actor) => {
      await isRefused("buy", nan)(actor);
      await isRefused("buyLater", nan)(actor);
      await has({})(actor);
    }],
  ],
  "NaN is refused in an item of a list": [
    [cart, {}, visit],
    [cart, {}, isRefused("more", /context\.items\[\]\.count into NaN/)],
  ],
  "a new field doesn't turn another one into NaN": [
    [machine(() => ({ balance: 5 }), "1"), {}, visit],
    [machine(() => ({ balance: 5, fee: 1 }), "1"), {}, lacks("fee")],
    [machine({ balance: 5, fee: 1 }, "1"), {}, async (actor) => {
      await actor.ask("charge");
      await has({ balance: 4, fee: 1 })(actor);
    }],
  ],
  "nor does one from the input, in work": [
    [handlers(() => ({ balance: 5 })), {}, visit],
    [
      handlers(({ input }: any) => ({ balance: 5, fee: input.fees.at(0) * 2 })),
      {},
      lacks("fee"),
    ],
  ],
  "nor does a nested one": [
    [machine({ balance: 5, plan: {} }), {}, visit],
    [machine({ balance: 5, plan: { fee: 1 } }), {}, lacks("plan.fee")],
  ],
  "nor does one that is read from a copy": [
    [machine(() => ({ balance: 5 })), {}, visit],
    [machine(() => ({ balance: 5, fee: 1 })), {}, lacks("fee", "chargeCopy")],
    [machine({ balance: 5 }), {}, sets({ plan: {} })],
    [machine({ plan: { fee: 1 } }), {}, lacks("plan.fee", "chargeCopy")],
  ],
  "a number may become NaN beside a new field that it doesn't depend on": [
    [machine(() => ({ balance: 5 })), {}, visit],
    [machine(() => ({ balance: 5, fee: 1 })), {}, async (actor) => {
      await actor.ask("average");
      await has({ balance: NaN })(actor);
    }],
  ],
  "a number may become NaN if no number is missing, except for some inputs": [
    [machine(() => ({ balance: 5 })), {}, visit],
    [
      machine(({ input }: any) => (
        { balance: 5, note: undefined, ...input?.isTrial && { days: 14 } }
      )),
      {},
      async (actor) => {
        await actor.ask("average");
        await has({ balance: NaN })(actor);
      },
    ],
  ],
  "NaN is refused in a change in place, which is undone": [
    [player({ games: 0 }), {}, visit],
    [player({ games: 0, wins: 0 }), {}, async (actor) => {
      if (actor.kind === "memory") return;
      await isRefused("win", /missing field context\.stats\.wins/)(actor);
      await isRefused("pay", /cents into NaN.* lacks event\.fee/)(actor);
      await has({ stats: { games: 0 }, purse: { cents: 5, bills: [] } })(actor);
    }],
  ],
  "so it is far down a long list": [
    [stock(), {}, visit],
    [stock(), {}, async (actor) => {
      if (actor.kind === "memory") return;
      for (const at of [1, 2]) await actor.ask("sell", { at });
      await assert.rejects(
        actor.ask("sell", { at: 299 }),
        /missing field context\.items\[\]\.sold/,
      );
      assert.deepEqual((await actor.context()).items[299], {});
    }],
  ],
  "and after many events of its type that have changed nothing": [
    [stock(), {}, async (actor) => {
      if (actor.kind === "memory") return;
      for (let n = 0; n < 12; n++) await actor.ask("sell", { at: -1 });
      await assert.rejects(
        actor.ask("sell", { at: 299 }),
        /missing field context\.items\[\]\.sold/,
      );
      const { items } = await actor.context();
      assert.deepEqual(items[299], {});
    }],
  ],
  "and in a large context whose step ends another NaN, but 0 / 0 stays allowed there":
    [[stock(), {}, async (actor) => {
      if (actor.kind === "memory") return;
      await visit(actor);
      await isRefused("rent", /rent into NaN.* lacks event\.cents/)(actor);
      await actor.ask("average", { at: 200 });
      await isRefused("rent", /rent into NaN.* lacks event\.cents/)(actor);
      const { items, rooms } = await actor.context();
      assert.deepEqual(items[200], { sold: NaN });
      assert.deepEqual(rooms.get("cellar"), { rent: 0, mean: NaN });
    }]],
  "a step fails if its NaN comes from a missing field, and only then": [
    [shop, {}, async (actor) => {
      if (actor.kind === "memory") return;
      for (const [name, [, outcome]] of Object.entries(computations)) {
        await actor.ask("set", { fields: shopContext() });
        const before = await actor.context();
        const go = actor.ask(name, { amount: 5, reading: NaN });
        const isError = outcome instanceof RegExp;
        await (isError ? assert.rejects(go, outcome, name) : go);
        const expected = { ...before, ...isError ? {} : outcome };
        assert.deepEqual(
          { [name]: await actor.context() },
          { [name]: expected },
        );
      }
    }],
  ],
  "create rejects a first context that its schema refuses, and leaves nothing":
    [[pipeline, { context: pipelineSchema }, async (actor) => {
      if (actor.kind !== "durable") return;
      await assert.rejects(
        actor.create({ sha: "abc" }),
        /Cannot create .*doesn't match the schema:\n- commit/,
      );
      await actor.create({ commit: "abc" });
      // The schema's default isn't applied.
      assert.deepEqual(await actor.context(), {
        commit: "abc",
        since: new Date(0),
      });
    }]],
  "a handler's error names the field that its event or an item lacks": [
    [till, {}, async (actor) => {
      await isRefused("add", /items\[\]\.price.* lacks event\.cents/)(actor);
      await isRefused("sum", /total.* lacks context\.items\[\]\.fee/)(actor);
      await isRefused("tell", /passes on.* lacks event\.cents/)(actor);
      await isRefused("addLater", /items\[\]\.price into NaN/)(actor);
      await isRefused("average", /context\.total into NaN/)(actor);
      await has(shopContext())(actor);
    }],
  ],
  "a NaN from an event, or in a field that exists, is data": [
    [machine({ points: undefined }), {}, sets({ reading: NaN })],
    [machine({ points: undefined }), {}, buys(NaN)],
    [machine({}), {}, has({ points: NaN, reading: NaN })],
  ],
  "an older schema keeps the fields that it doesn't know": [
    [machine({}), {}, sets({ address: "Mill Lane", cards: [{ colour: 1 }] })],
    [machine({}), {
      context: v.object({ visits, cards: v.array(v.object({})) }),
    }, visit],
    [machine({}), {}, has({ address: "Mill Lane", cards: [{ colour: 1 }] })],
  ],
  "also if it adds a default": [
    [machine({}), {}, sets({ address: "Mill Lane" })],
    [machine({}), {
      context: v.object({ visits, coupon: v.optional(v.string(), "") }),
    }, visit],
    [machine({}), {}, has({ address: "Mill Lane", coupon: "" })],
  ],
  "a field that a schema has converted isn't converted again": [
    [machine({}), {}, sets({ euros: 5 })],
    [machine({}), { context: inCents }, has({ cents: 500 })],
    [machine({}), { context: inCents }, sets({ cents: 600 })],
    [machine({}), { context: inCents }, has({ cents: 600 })],
  ],
  "a host without migrate refuses a migrated state, so it is migrated once": [
    [machine({ balance: 5 }, "1"), {}, visit],
    [machine({}, "2"), toCents, sets({ visits: 2 })],
    [machine({}, "1"), {}, isRefused("set", /version "2".*option migrate/)],
    [machine({}, "2"), toCents, has({ balance: 500 })],
  ],
  "it also refuses an actor that the later version has created": [
    [machine({ balance: 500 }, "2"), toCents, visit],
    [machine({}), {}, isRefused("set", /version "2".*option migrate/)],
  ],
  "it continues the same major version": [
    [machine({ points: 0 }, "1.1"), converting((same) => same), buys(10)],
    [machine({ points: 0 }, "1"), {}, buys(20)],
  ],
};
