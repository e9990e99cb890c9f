/**
 * The work that all systems do: a counter, and an order that goes round a cycle of eight events. Each exists as a machine,
 * and as plain functions.
 *
 * @module
 */
import { assign, createActor, setup } from "xstate";

const address = { street: "12 Rook Lane", town: "Rookham", zip: "RK1 2AB" };

/** The events that each actor gets, over and over. */
export const cycles = {
  counter: [{ type: "add", n: 1 }],
  order: [
    { type: "add", sku: "tea-250", cents: 450, quantity: 2 },
    { type: "add", sku: "cup-blue", cents: 1_200, quantity: 1 },
    { type: "checkout", customer: "ada@example.com" },
    { type: "address", address },
    { type: "pay", cents: 2_600, method: "card" },
    { type: "ship", tracking: "RK482130077" },
    { type: "deliver" },
    { type: "archive" },
  ],
};

/** Of the order, after each event. */
const totals = [900, 2_100, 2_100, 2_600, 2_600, 2_600, 2_600, 0];

/** Throws unless this answers an actor's call number `n`, counted from 0. */
export function check(work, n, answer) {
  const isRight = work === "counter"
    ? answer === n + 1
    : answer.revision === n + 1 && answer.total === totals[n % 8];
  if (!isRight) throw new Error(`${work} ${n}: ${JSON.stringify(answer)}`);
}

const blank = () => ({
  customer: "",
  items: [],
  total: 0,
  shipping: 0,
  address: null,
  paid: 0,
  method: "",
  tracking: "",
});

const newOrder = () => ({ ...blank(), revision: 0, delivered: 0 });

const receipt = ({ revision, total }) => ({ revision, total });

/** `reply` makes the action that answers. */
export function machinesOf(reply) {
  const counter = setup({}).createMachine({
    context: { count: 0 },
    on: {
      add: {
        actions: [
          assign({
            count: ({ context, event }) => context.count + event.n,
          }),
          reply(({ context }) => context.count),
        ],
      },
    },
  });
  const change = (fields) => [
    assign(({ context, event }) => ({
      ...fields(context, event),
      revision: context.revision + 1,
    })),
    "answer",
  ];
  const order = setup({
    actions: { answer: reply(({ context }) => receipt(context)) },
    guards: {
      hasRoom: ({ context, event }) =>
        context.items.length < 50 && event.quantity > 0,
      isTooLittle: ({ context, event }) => event.cents < context.total,
      isDeliverable: ({ event }) => event.address.zip !== "",
    },
  }).createMachine({
    context: newOrder,
    initial: "cart",
    on: { cancel: ".cart" },
    states: {
      cart: {
        initial: "empty",
        on: {
          add: {
            guard: "hasRoom",
            target: ".filled",
            actions: change(({ items, total }, { sku, cents, quantity }) => ({
              items: [...items, { sku, cents, quantity }],
              total: total + cents * quantity,
            })),
          },
        },
        states: {
          empty: {},
          filled: {
            on: {
              checkout: {
                target: "#checkout",
                actions: change((_, { customer }) => ({ customer })),
              },
            },
          },
        },
      },
      checkout: {
        id: "checkout",
        tags: "locked",
        initial: "address",
        states: {
          address: {
            on: {
              address: {
                guard: "isDeliverable",
                target: "payment",
                actions: change(({ total }, { address }) => ({
                  address,
                  shipping: 500,
                  total: total + 500,
                })),
              },
            },
          },
          payment: {
            on: {
              pay: [
                { guard: "isTooLittle", target: "declined" },
                {
                  target: "#fulfilment",
                  actions: change((_, { cents, method }) => ({
                    paid: cents,
                    method,
                  })),
                },
              ],
            },
          },
          declined: { on: { retry: "payment" } },
        },
      },
      fulfilment: {
        id: "fulfilment",
        tags: "locked",
        initial: "packing",
        states: {
          packing: {
            on: {
              ship: {
                target: "shipped",
                actions: change((_, { tracking }) => ({ tracking })),
              },
            },
          },
          shipped: {
            on: {
              deliver: {
                target: "#delivered",
                actions: change(({ delivered }) => ({
                  delivered: delivered + 1,
                })),
              },
            },
          },
        },
      },
      delivered: {
        id: "delivered",
        on: { archive: { target: "cart", actions: change(blank) } },
      },
    },
  });
  return { counter, order };
}

/** A step of the order as a plain function, with the checks that the statechart makes. */
function step(from, to, change) {
  return (context, event) => {
    if (!context.state.startsWith(from) || change(context, event) === false) {
      throw new Error(`Refused in ${context.state}`);
    }
    context.state = to;
    context.revision++;
    return receipt(context);
  };
}

/** The same work as functions that change their state in place. */
export const functions = {
  counter: {
    context: () => ({ count: 0 }),
    handlers: { add: (context, { n }) => context.count += n },
  },
  order: {
    context: () => ({ ...newOrder(), state: "cart.empty" }),
    handlers: {
      add: step("cart", "cart.filled", (context, { sku, cents, quantity }) => {
        if (context.items.length >= 50 || !(quantity > 0)) return false;
        context.items.push({ sku, cents, quantity });
        context.total += cents * quantity;
      }),
      checkout: step("cart.filled", "address", (context, { customer }) => {
        context.customer = customer;
      }),
      address: step("address", "payment", (context, { address }) => {
        if (address.zip === "") return false;
        context.address = address;
        context.total += context.shipping = 500;
      }),
      pay: step("payment", "packing", (context, { cents, method }) => {
        if (cents < context.total) return false;
        context.paid = cents;
        context.method = method;
      }),
      ship: step("packing", "shipped", (context, { tracking }) => {
        context.tracking = tracking;
      }),
      deliver: step(
        "shipped",
        "delivered",
        (context) => void context.delivered++,
      ),
      archive: step(
        "delivered",
        "cart.empty",
        (context) => void Object.assign(context, blank()),
      ),
    },
  },
};

/** The machines for plain XState. `start` returns a function that sends an event to a new actor, and returns its answer. */
export function plainMachines() {
  let answered;
  const machines = machinesOf((answer) => (step) => answered = answer(step));
  function start(work) {
    const actor = createActor(machines[work]).start();
    return (event) => {
      actor.send(event);
      return answered;
    };
  }
  return { machines, start };
}
