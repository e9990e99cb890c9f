/**
 * Machines that crash only if they have exactly the right values. Copied tests import this file.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import { type AnyStateMachine, assign, createMachine } from "xstate";

interface Step {
  readonly context: any;
  readonly event: any;
}

function crashing(
  id: string,
  context: object,
  isRight: (step: Step) => boolean,
): AnyStateMachine {
  const check = (step: Step): void => {
    if (isRight(step)) throw new Error(`${id} is wrong`);
  };
  return createMachine({ id, context, on: { go: { actions: check } } });
}

/** Its second run finds the id, and changes nothing. */
export const once: AnyStateMachine = createMachine({
  id: "once",
  context: () => ({ seen: new Set<number>() }),
  on: {
    go: {
      actions: assign(({ context }) => {
        if (context.seen.has(1)) return {};
        context.seen.add(1);
        throw new Error("once is wrong");
      }),
    },
  },
});

export const queue: AnyStateMachine = crashing(
  "queue",
  { jobs: ["bad", "good"] },
  ({ context: { jobs } }) => jobs.shift() === "bad",
);

const item = { id: 1 }, strange = "*/ `${x}` </script>\n\u2028";

export const seats: AnyStateMachine = crashing(
  "seats",
  { seats: new Map([[1, "ann"]]), at: new Date(5) },
  ({ context: { seats, at } }) => seats.get(1) === "ann" && at.getTime() === 5,
);

export const values: AnyStateMachine = crashing(
  "values",
  JSON.parse(`{"__proto__": 1, "$": "date", "Map(1)": {}}`),
  ({ context, event }) =>
    Object.keys(context).join() === "__proto__,$,Map(1)" &&
    event.big === 2n ** 70n && Object.is(event.zero, -0) &&
    Number.isNaN(event.none) && event.set.has(1) && event.pattern.test("A") &&
    event[strange] === strange && event.error instanceof RangeError &&
    event.error.code === 7 && event.error.cause === "cause",
);

export const large: AnyStateMachine = crashing(
  "large",
  {
    text: "x".repeat(3_000),
    list: Array(500).fill(0),
    deep: [[[[[[[[[[["end"]]]]]]]]]]],
  },
  ({ context: { text, list, deep } }) =>
    text.length === 3_000 && list.length === 500 && deep.flat(20)[0] === "end",
);

export const shared: AnyStateMachine = crashing(
  "shared",
  { items: [item], prices: new Map([[item, 5]]), fixed: Object.freeze([]) },
  ({ context: { items, prices, fixed } }) =>
    prices.get(items[0]) === 5 && Object.isFrozen(fixed),
);

export const request: AnyStateMachine = crashing(
  "request",
  {},
  ({ event }) => typeof event.reply === "function",
);

export const service: AnyStateMachine = crashing(
  "service",
  { pool: new class Pool {}(), retry: () => {} },
  ({ context }) => context.pool !== undefined,
);

export const link: AnyStateMachine = crashing(
  "link",
  { url: new URL("https://shop.example/cart#top") },
  ({ context: { url } }) => url.pathname === "/cart" && url.hash === "#top",
);

export const login: AnyStateMachine = crashing(
  "login",
  { url: new URL("https://ann:hunter2@shop.example"), key: new Uint8Array(2) },
  ({ context: { url } }) => url.password === "hunter2",
);

/** Its error quotes the event, whose text looks like the lines of a stack. */
export const quoting: AnyStateMachine = createMachine({
  id: "quoting",
  on: {
    go: {
      actions: ({ event }) => {
        throw new Error(`quoting is wrong${event.name}`);
      },
    },
  },
});

export const guard: AnyStateMachine = createMachine({
  id: "guard",
  on: { go: { guard: ({ event }) => event.order.isPaid } },
});

export const history: AnyStateMachine = createMachine({
  id: "history",
  initial: "on",
  states: {
    on: {
      initial: "low",
      on: { stop: "off" },
      states: {
        low: { on: { up: "high" } },
        high: {
          entry: ({ event }) => {
            if (event.type === "go") throw new Error("history is wrong");
          },
        },
        last: { type: "history" },
      },
    },
    off: { on: { go: "on.last" } },
  },
});

export const provided: AnyStateMachine = createMachine({
  id: "provided",
  on: { go: { actions: "fail" } },
});

const event = { type: "go" };

export const cases = {
  seats: { machine: seats, event },
  values: {
    machine: values,
    event: {
      ...event,
      ...{ big: 2n ** 70n, zero: -0, none: NaN, set: new Set([1]) },
      pattern: /a/i,
      [strange]: strange,
      error: Object.assign(new RangeError("no", { cause: "cause" }), {
        code: 7,
      }),
    },
  },
  once: { machine: once, event },
  queue: { machine: queue, event },
  large: { machine: large, event },
  shared: { machine: shared, event },
  request: { machine: request, event },
  service: { machine: service, event },
  link: { machine: link, event },
  login: { machine: login, event },
  quoting: {
    machine: quoting,
    event: {
      ...event,
      name: "\n at a (data:text/javascript,throw 1//:1:1)" +
        "\n at b (file:///xstate/b.js:1:1)",
    },
  },
  guard: { machine: guard, event },
  history: { machine: history, before: ["up", "stop"], event },
  provided: {
    machine: provided.provide({
      actions: {
        fail() {
          throw new Error("provided is wrong");
        },
      },
    }),
    event,
  },
  hidden: { machine: crashing("hidden", {}, () => true), event },
} as const;
