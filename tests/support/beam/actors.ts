/**
 * Rookery actors for the tests with BEAM nodes: the counterparts of the processes in `peer.ex`.
 *
 * @module
 */
import { assign, createMachine, fromTransition, setup } from "xstate";
import { type Reply, reply } from "../../../mod.ts";
import {
  type ActorEvent,
  type ErlangEvents,
  t,
} from "../../../src/api/erlang.ts";
import {
  atom,
  format,
  isAtom,
  type Pid,
  type Term,
  text,
  Tuple,
  tuple,
} from "../../../src/wire/etf/mod.ts";

/** Counts, echoes, returns its pid, and crashes on request, like `Counter`. */
export function counter(self: () => Pid) {
  return fromTransition((count: number, event: ActorEvent) => {
    if (event.type === "call") {
      const { request, reply } = event;
      if (isAtom(request, "count")) reply(count);
      else if (isAtom(request, "pid")) reply(self());
      else if (isTagged(request, "echo")) reply(request.elements[1]!);
      else if (isTagged(request, "add")) {
        reply(count + numberOf(request.elements[1]));
        return count + numberOf(request.elements[1]);
      }
      return count;
    }
    const request = event.type === "cast"
      ? event.request
      : event.type === "info"
      ? event.message
      : undefined;
    if (isTagged(request, "add")) return count + numberOf(request.elements[1]);
    if (isTagged(request, "crash")) throw new Error(text(request.elements[1]!));
    return count;
  }, 0);
}

/** Prints each event as a line, like `Inbox`. */
export function inbox(name: string) {
  return fromTransition((count: number, event: ActorEvent) => {
    console.log(JSON.stringify({ inbox: name, message: textOf(event) }));
    return count + 1;
  }, 0);
}

/** Checks that numbers arrive in order. Replies with the latest number and how many were out of order. */
export const order = fromTransition(
  ([last, wrong]: readonly [number, number], event: ActorEvent) => {
    if (event.type === "call") event.reply(tuple(last, wrong));
    if (event.type !== "info") return [last, wrong] as const;
    return event.message === last + 1
      ? [last + 1, wrong] as const
      : [last, wrong + 1] as const;
  },
  [0, 0],
);

/** Returns the request of each call, like `echo` in `bench.exs`. */
export const echo = fromTransition((_: undefined, event: ActorEvent) => {
  if (event.type === "call") event.reply(event.request);
  return undefined;
}, undefined);

/** Counts messages. Replies with the number since the last call, like `sink` in `bench.exs`. */
export const sink = fromTransition((count: number, event: ActorEvent) => {
  if (event.type === "info") return count + 1;
  if (event.type !== "call") return count;
  event.reply(count);
  return 0;
}, 0);

type Double = { type: "double"; n: number; reply: Reply<number> };

/** Doubles numbers, and counts its calls. */
export const doubler = fromTransition(
  ({ count }: { count: number }, { n, reply }: Double) => {
    reply(n * 2);
    return { count: count + 1 };
  },
  { count: 0 },
);

/** `doubler` as a state machine. */
export const doublerMachine = setup({
  types: { context: {} as { count: number }, events: {} as Double },
}).createMachine({
  context: { count: 0 },
  on: {
    double: {
      actions: [
        assign({ count: ({ context }) => context.count + 1 }),
        reply(({ event }) => event.n * 2),
      ],
    },
  },
});

/** Replies to `add` with the number of such requests so far. */
export const counterMachine = setup({
  types: {
    context: {} as { count: number },
    events: {} as { type: "add"; reply: (count: number) => void },
  },
}).createMachine({
  context: { count: 0 },
  on: {
    add: {
      actions: [
        assign({ count: ({ context }) => context.count + 1 }),
        reply(({ context }) => context.count),
      ],
    },
  },
});

export { t };

/** Events that Elixir processes can send to `prices`. */
export const priceEvents = {
  quote: {
    item: t.text,
    reply: t.union(t.tuple("ok", { price: t.int }), t.atom("sold_out")),
  },
  set: { item: t.text, price: t.int },
  fail: { why: t.text, reply: t.int },
  forget: {},
};

/** Knows prices, for Elixir processes and for other actors. */
export const prices = setup({
  types: {
    context: {} as Readonly<Record<string, number>>,
    events: {} as ErlangEvents<typeof priceEvents>,
  },
}).createMachine({
  context: { tea: 250 },
  on: {
    quote: {
      actions: reply(({ context, event }) => {
        const price = context[event.item];
        return price === undefined
          ? "sold_out" as const
          : Promise.resolve({ type: "ok" as const, price });
      }),
    },
    set: {
      actions: assign(({ event }) => ({ [event.item]: event.price })),
    },
    fail: {
      actions: ({ event: { why, reply } }) => {
        if (why === "crash") throw new Error("out of cheese");
        const error = new RangeError(why);
        if (why !== "late") return reply(Promise.reject(error));
        setTimeout(() => reply(Promise.reject(error)), 100);
      },
    },
    forget: { actions: assign({ tea: undefined }) },
  },
});

type Square = { type: "square"; n: number; reply: Reply<[number, string]> };

/** Squares each number after `ms`, and adds its name to the answer. */
export function squarer(name: string, ms: number) {
  return fromTransition((_: undefined, { n, reply }: Square) => {
    setTimeout(() => reply([n ** 2, name]), ms);
    return undefined;
  }, undefined);
}

/** Completes after the first cast. */
export const brief = createMachine({
  types: {} as { events: ActorEvent },
  initial: "waiting",
  states: { waiting: { on: { cast: "done" } }, done: { type: "final" } },
});

function textOf(event: ActorEvent): string {
  switch (event.type) {
    case "call":
      event.reply(atom("ok"));
      return `call ${format(event.request)}`;
    case "cast":
      return `cast ${format(event.request)}`;
    case "info":
      return `info ${format(event.message)}`;
    case "down": {
      const { process, node, reason } = event;
      const target = typeof process === "string" ? process : format(process);
      return `down ${target}@${node} ${format(reason)}`;
    }
    case "exit":
      return `exit ${format(event.from)} ${format(event.reason)}`;
    default:
      return `other ${(event as { type: string }).type}`;
  }
}

function isTagged(term: Term | undefined, tag: string): term is Tuple<Term> {
  return term instanceof Tuple && isAtom(term.elements[0], tag);
}

function numberOf(term: Term | undefined): number {
  return typeof term === "number" ? term : NaN;
}

export { account, accountEvents } from "../account.ts";

/** Keeps the numbers that it gets with `note`. */
export const notesMachine = setup({
  types: {
    context: {} as { notes: number[] },
    events: {} as { type: "note"; note: number },
  },
}).createMachine({
  context: { notes: [] },
  on: {
    note: {
      actions: assign({
        notes: ({ context, event }) => [...context.notes, event.note],
      }),
    },
  },
});
