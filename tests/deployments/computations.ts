/**
 * Steps that make a `NaN`, from a missing field or for another reason.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import { fromHandlers } from "rookery";
import * as xstate from "xstate";

const { assign, createMachine, emit, enqueueActions, raise, sendTo } =
  xstate as any;

const set = { actions: assign(({ event }: any) => event.fields) };

export const shopContext = (): any => ({
  total: 9,
  items: [{ price: 5 }],
  since: new Date(0),
});

const totalOf = (compute: (context: any, event: any) => number) =>
  assign({ total: ({ context, event }: any) => compute(context, event) });

const cents = ({ event }: any) => event.cents;

const lacksCents = /into NaN, and the event lacks event\.cents\./;

const prices: any = { small: 1 };

const emptied = (items: any[]) => ({
  items,
  total: items.reduce((sum, { price }) => sum + price, 0) / items.length,
});

/** The actions for the event `{ amount: 5, reading: NaN }`, and their error or else the fields that they change. */
export const computations: Record<string, [unknown, RegExp | object]> = {
  "from a renamed field of an event": [
    totalOf(({ total }, { cents }) => total + cents),
    lacksCents,
  ],
  "from a field that items lack": [
    totalOf(({ items }) => items.reduce((n: number, it: any) => n + it.fee, 0)),
    /context\.total into NaN, and the actor lacks context\.items\[\]\.fee\./,
  ],
  "in a new item": [
    assign(({ context, event }: any) => ({
      items: [...context.items, { price: 2 * event.cents }],
    })),
    lacksCents,
  ],
  "in a new map": [
    assign({ more: ({ event }: any) => new Map([["a", -event.cents]]) }),
    lacksCents,
  ],
  "from the params of an action": [
    { type: "add", params: cents },
    lacksCents,
  ],
  "from a raised event": [
    raise((args: any) => ({ type: "add", n: cents(args) })),
    lacksCents,
  ],
  "in a child that gets a missing field": [
    sendTo("child", (args: any) => ({ type: "add", n: cents(args) })),
    /lacks event\.n\./,
  ],
  "from a second assign": [
    [assign({ total: 1 }), totalOf(({ total, fee }) => total - fee)],
    /lacks context\.fee\./,
  ],
  "from enqueued actions": [
    enqueueActions(({ enqueue, context, event }: any) =>
      enqueue.assign({ total: context.total + event.cents })
    ),
    lacksCents,
  ],
  "from a lookup by a missing field": [
    totalOf((_, { size, amount }) => prices[size] * amount),
    /lacks event\.size\./,
  ],
  "from a lookup that other numbers would skip": [
    totalOf(({ total }, event) => total === 9 ? +prices[event.size] : 0),
    /lacks event\.size\./,
  ],
  "from equal bounds beside an optional field, with advice for that case": [
    assign(({ context: { total: min }, event }: any) => {
      const { amount: value, unit = "%" } = event, max = min;
      return { unit, total: (value - value) / (max - min) };
    }),
    /lacks event\.unit\..* such as 0 \/ 0, test for that case, and store null/,
  ],
  "from two missing fields": [
    totalOf((context, event) => {
      // Libraries read such fields of any object.
      const { toJSON: _, valueOf: __, fee } = context;
      return event.cents - fee;
    }),
    /lacks context\.fee, event\.cents\./,
  ],
  "in a clone of the context": [
    assign(({ context }: any) => {
      const clone = structuredClone(context);
      clone.items[0].count++;
      return clone;
    }),
    /missing field context\.items\[\]\.count/,
  ],
  "beside a NaN that is data": [
    assign(({ event }: any) => ({ last: event.reading, total: -event.cents })),
    /lacks (context\.last, )?event\.cents\./,
  ],
  "in an event that a step passes on": [
    emit((args: any) => ({ type: "paid", cents: 2 * cents(args) })),
    lacksCents,
  ],
  "0 / 0 stays allowed beside an optional field": [
    assign(({ context, event }: any) => ({
      ...emptied(context.items.slice(1)),
      note: event.note ?? "none",
    })),
    { items: [], total: NaN, note: "none" },
  ],
  "so it does beside a flag that would have skipped it": [
    totalOf(({ total }, { isReset }) => isReset ? 0 : (total - 9) / 0),
    { total: NaN },
  ],
  "0 / 0 stays allowed in a new field": [
    assign({
      mean: ({ context: { total } }: any) => (total - 9) / (total - 9),
    }),
    { mean: NaN },
  ],
  "a NaN that is copied stays allowed beside an optional field": [
    totalOf(({ offset = 0 }, { reading }) => reading + offset),
    { total: NaN },
  ],
  "a NaN that the same step corrects stays allowed": [
    [totalOf((_, { cents }) => +cents), totalOf(({ total }) => total || 0)],
    { total: 0 },
  ],
  "the check of a 0 / 0 repeats no change in place, and starts no child": [
    assign(({ context, spawn }: any) => {
      context.items.push(1);
      context.since.setTime(+context.since + 1);
      spawn("child", { systemId: "only" });
      return { total: 0 / 0 };
    }),
    { items: [{ price: 5 }, 1], since: new Date(1), total: NaN },
  ],
};

const adding = { actions: totalOf(({ total }, { n }) => total + n) };

/** It has an event for each computation. */
export const shop: any = createMachine({
  context: shopContext,
  invoke: { id: "child", src: "child" },
  on: {
    set,
    add: adding,
    ...Object.fromEntries(
      Object.entries(computations).map((
        [name, [actions]],
      ) => [name, { actions }]),
    ),
  },
}, {
  actors: {
    child: createMachine({ context: { total: 0 }, on: { add: adding } }),
  },
  actions: {
    add: assign(({ context }: any, n: number) => ({
      total: context.total + n,
    })),
  },
});

const add = ({ context }: any, { cents }: any) =>
  context.items.push({ price: 2 * cents });

export const till: any = fromHandlers({
  context: shopContext,
  handlers: {
    set: ({ context }, { fields }: any) => Object.assign(context, fields),
    add,
    sum: ({ context }) => context.total = 1 + context.items[0].fee,
    tell: ({ enqueue }, { cents }: any) =>
      enqueue.emit({ type: "paid", cents: -cents }),
    average: ({ context }) => context.total = 0 / 0,
  },
  work: { addLater: (given, fields) => Promise.resolve(add(given, fields)) },
});

const inPlace = (change: (context: any, event: any) => unknown) => ({
  actions: assign(({ context, event }: any) => (change(context, event), {})),
});

export const player = (stats: object): any =>
  createMachine({
    context: () => ({ stats: { ...stats }, purse: { cents: 5, bills: [] } }),
    on: {
      set,
      win: inPlace(({ stats }) => [stats.games++, stats.wins++]),
      pay: inPlace((
        { purse },
        { fee },
      ) => [purse.bills.push(1), purse.cents -= fee]),
    },
  });

/** Its last item lacks `sold`. A sale of an item that it doesn't have changes nothing. */
export const stock = (): any =>
  createMachine({
    context: () => ({
      items: Array.from(
        { length: 300 },
        (_, at) => at < 299 ? { sold: 0 } : {},
      ),
      rooms: new Map([["cellar", { rent: 0, mean: NaN }]]),
    }),
    on: {
      set,
      sell: inPlace(({ items }, { at }) => items[at] && items[at].sold++),
      average: inPlace(({ items }, { at }) => items[at].sold /= 0),
      rent: inPlace(({ rooms }, { cents }) => {
        Object.assign(rooms.get("cellar"), { mean: 1 }).rent += cents;
      }),
    },
  });
