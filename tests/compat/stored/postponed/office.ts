/**
 * The program whose actors are in the files of this folder: postponed events, owed replies and kept ids. It runs on 0.13.0 and
 * later releases.
 *
 * Don't change its machines: that would test a migration of a machine instead of one of Rookery.
 *
 * @module
 */
import {
  type ByKey,
  type Node,
  type NodeEvent,
  postpone,
  type Reply,
  reply,
  startNode,
} from "rookery";
import { assign, forwardTo, fromPromise, setup } from "xstate";
import { dayMs, worldAt } from "../bank.ts";

/** It has a `reply` only if it comes from an `ask`. */
type Visit = { type: "visit"; name: string; reply?: Reply<string> };

type DeskEvent = Visit | { type: "open" } | {
  type: "list";
  reply: Reply<readonly string[]>;
};

let connect: () => Promise<void>;

const serving = setup({
  types: {
    context: {} as { served: readonly string[] },
    events: {} as DeskEvent,
  },
  actors: { connect: fromPromise(() => connect()) },
});

const open = serving.createStateConfig({
  on: {
    visit: {
      actions: [
        assign({
          served: ({ context, event }) => [...context.served, event.name],
        }),
        reply(({ event }) => `served ${event.name}`),
      ],
    },
    list: { actions: reply(({ context }) => context.served) },
  },
});

const desk = serving.createMachine({
  context: { served: [] },
  initial: "closed",
  states: { closed: { on: { visit: postpone, open: "open" } }, open },
});

/** Its visitors wait in a child machine. */
const lobby = setup({
  types: { events: {} as DeskEvent },
  actors: { desk },
}).createMachine({
  invoke: { id: "desk", src: "desk" },
  on: {
    visit: { actions: forwardTo("desk") },
    open: { actions: forwardTo("desk") },
    list: { actions: forwardTo("desk") },
  },
});

/** Opens like a desk, but doesn't answer its visitors. */
const gate = serving.createMachine({
  initial: "closed",
  context: { served: [] },
  states: {
    closed: { on: { visit: postpone, open: "open" } },
    open: { on: { visit: "passed" } },
    passed: {},
  },
});

/** Keeps the `reply` of a visitor who waits in a child machine, and answers at `greet`. */
const usher = setup({
  types: {
    context: {} as { caller?: Reply<string> },
    events: {} as Visit | { type: "open" } | { type: "greet" },
  },
  actors: { gate },
}).createMachine({
  context: {},
  invoke: { id: "gate", src: "gate" },
  on: {
    visit: {
      actions: [
        assign(({ event }) => ({ caller: event.reply })),
        forwardTo("gate"),
      ],
    },
    open: { actions: forwardTo("gate") },
    greet: {
      actions: reply(() => "welcome", { to: ({ context }) => context.caller }),
    },
  },
});

/** While `connect` fails, a waiting visitor leads to a new attempt whenever the timer `rookery.postponed` fires. */
const hotline = serving.createMachine({
  context: { served: [] },
  initial: "offline",
  states: {
    offline: { on: { visit: { ...postpone, target: "connecting" } } },
    connecting: {
      invoke: { src: "connect", onDone: "open", onError: "offline" },
      on: { visit: postpone },
    },
    open,
  },
});

/** Keeps the `reply` of each order, also after it has answered. */
const kitchen = setup({
  types: {
    context: {} as {
      orders: readonly { dish: string; caller: Reply<string> }[];
    },
    events: {} as
      | { type: "order"; dish: string; reply: Reply<string> }
      | { type: "finish"; dish: string }
      | { type: "promise"; dish: string },
  },
}).createMachine({
  context: { orders: [] },
  on: {
    order: {
      actions: assign(({ context, event }) => ({
        orders: [...context.orders, { dish: event.dish, caller: event.reply }],
      })),
    },
    finish: {
      actions: reply(({ event }) => `one ${event.dish}`, {
        to: ({ context, event }) =>
          context.orders.find(({ dish }) => dish === event.dish)?.caller,
      }),
    },
    promise: {
      actions: reply(() => new Promise<string>(() => {}), {
        to: ({ context, event }) =>
          context.orders.find(({ dish }) => dish === event.dish)?.caller,
      }),
    },
  },
});

const till = setup({
  types: {
    context: {} as { payments: number },
    events: {} as
      | { type: "pay" }
      | { type: "buy"; receipt: string; reply: Reply<string> },
  },
  actions: {
    count: assign({ payments: ({ context }) => context.payments + 1 }),
  },
}).createMachine({
  context: { payments: 0 },
  on: {
    pay: { actions: "count" },
    buy: { actions: ["count", reply(({ event }) => event.receipt)] },
  },
});

export type Office = Node<{
  desk: ByKey<typeof desk>;
  savedDesk: ByKey<typeof desk>;
  lobby: ByKey<typeof lobby>;
  usher: ByKey<typeof usher>;
  hotline: ByKey<typeof hotline>;
  kitchen: ByKey<typeof kitchen>;
  till: ByKey<typeof till>;
}>;

/** Starts a node without a network, whose date is `dateMs` now. Only one may run at a time. */
export async function startOffice(
  store: string,
  dateMs: number,
  connectWith: () => Promise<void>,
  onEvent?: (event: NodeEvent) => void,
): Promise<Office> {
  connect = connectWith;
  const node: Office = await startNode(
    { topologies: {}, warnings: false, durable: { store } },
    worldAt(dateMs),
    onEvent,
  );
  node.host("desk", desk);
  node.host("savedDesk", desk, { store: { everyMs: 100 } });
  node.host("lobby", lobby);
  node.host("usher", usher);
  node.host("hotline", hotline);
  node.host("kitchen", kitchen);
  node.host("till", till, { keepIdsMs: 30 * dayMs });
  return node;
}
