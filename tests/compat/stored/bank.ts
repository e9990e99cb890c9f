/**
 * The program whose actors are in the files of this folder. It runs on every release that has durable actors.
 *
 * Don't change its machines: that would test a migration of machines instead of one of Rookery.
 *
 * @module
 */
import {
  type ByKey,
  type Node,
  type Reply,
  reply,
  startNode,
  type World,
} from "rookery";
import { type DurableStore, effectId } from "rookery/durable";
import { simulation } from "rookery/sim";
import {
  type AnyActorRef,
  assign,
  cancel,
  enqueueActions,
  fromCallback,
  fromPromise,
  raise,
  sendParent,
  sendTo,
  setup,
  spawnChild,
} from "xstate";

export const minuteMs = 60_000, dayMs = 24 * 60 * minuteMs;

/** The date at which the writer of the files crashed, give or take some seconds. */
export const crashedAtMs: number = Date.UTC(2026, 0, 15);

/** A context with the values that JSON doesn't have. */
export const unusual: object = {
  date: new Date(86_400_000),
  big: 2n ** 70n,
  map: new Map([["a", new Set([1, 2])]]),
  bytes: new Uint8Array([0, 255]),
  numbers: [NaN, -Infinity],
  text: "quote' \"\\ \n\0 ü 🐦",
  lookalike: { $: "date", $type: "Date" },
};

/** Does the invoked work with this label. */
export type Work = (label: string, effectId: string) => Promise<string>;

let work: Work;

const job = fromPromise<string, string>(({ input, self }) =>
  work(input, effectId(self))
);

const order = setup({
  types: {
    context: {} as { key: string; receipt?: string },
    input: {} as string,
  },
  actors: { job },
  delays: { cooling: 3 * dayMs },
}).createMachine({
  id: "order",
  context: ({ input }) => ({ key: input }),
  initial: "open",
  states: {
    open: {
      on: {
        pay: "paying",
        reserve: "reserved",
        cool: "cooling",
        ship: "shipped",
        remind: {
          actions: raise({ type: "ship" }, { id: "later", delay: 3 * dayMs }),
        },
        forget: { actions: cancel("later") },
      },
    },
    paying: {
      invoke: {
        src: "job",
        input: ({ context }) => context.key,
        onDone: {
          target: "paid",
          actions: assign({ receipt: ({ event }) => event.output }),
        },
      },
    },
    paid: { on: { pay: "paying" } },
    reserved: { after: { [30 * minuteMs]: "paying" } },
    cooling: { after: { cooling: "shipped" } },
    shipped: { type: "final" },
  },
});

const parcel = setup({
  types: { context: {} as { label: string }, input: {} as string },
  actors: { job },
}).createMachine({
  id: "parcel",
  context: ({ input }) => ({ label: input }),
  type: "parallel",
  on: {
    ping: {
      actions: sendParent(({ context }) => note(`pong ${context.label}`)),
    },
  },
  states: {
    packing: {
      invoke: {
        src: "job",
        input: ({ context }) => context.label,
        onDone: {
          actions: sendParent(({ context }) => note(`packed ${context.label}`)),
        },
      },
    },
    waiting: {
      after: {
        [3 * dayMs]: {
          actions: sendParent(({ context }) => note(`late ${context.label}`)),
        },
      },
    },
  },
});

function note(text: string): { type: "note"; text: string } {
  return { type: "note", text };
}

const shipment = setup({
  types: { context: {} as { parcels: AnyActorRef[]; notes: string[] } },
  actors: {
    parcel,
    tracker: fromCallback(({ self, sendBack }) => {
      work("tracker", effectId(self)).then(() => sendBack(note("tracked")));
    }),
  },
}).createMachine({
  id: "shipment",
  context: { parcels: [], notes: [] },
  invoke: [
    { src: "parcel", id: "invoked", input: "invoked with id" },
    { src: "parcel", input: "invoked without id" },
    { src: "tracker" },
  ],
  entry: [
    spawnChild("parcel", { id: "spawned", input: "spawned with id" }),
    spawnChild("parcel", { input: "spawned without id" }),
  ],
  on: {
    add: {
      actions: assign({
        parcels: ({ context, event, spawn }) => [
          ...context.parcels,
          spawn("parcel", { input: event.label }),
        ],
      }),
    },
    ping: {
      actions: enqueueActions(({ context, enqueue }) => {
        for (const child of ["invoked", "spawned", ...context.parcels]) {
          enqueue.sendTo(child, { type: "ping" });
        }
      }),
    },
    note: {
      actions: assign({
        notes: ({ context, event }) => [...context.notes, event.text],
      }),
    },
  },
});

const account = setup({
  types: {
    context: {} as { credits: number[]; payee?: AnyActorRef; memo?: object },
    events: {} as
      | { type: "credit"; cents: number }
      | { type: "deposit"; cents: number; reply: Reply<number> }
      | { type: "open"; payee?: unknown; memo?: object }
      | { type: "transfer" | "schedule"; cents: number }
      | { type: "upgrade" | "freeze" | "thaw" },
  },
}).createMachine({
  id: "account",
  context: { credits: [] },
  initial: "usable",
  states: {
    usable: {
      initial: "basic",
      on: { freeze: "frozen" },
      states: {
        basic: { on: { upgrade: "premium" } },
        premium: {},
        before: { type: "history" },
      },
    },
    frozen: { on: { thaw: "usable.before" } },
  },
  on: {
    open: {
      actions: assign(({ event }) => ({
        payee: event.payee as AnyActorRef,
        memo: event.memo,
      })),
    },
    credit: {
      actions: assign({
        credits: ({ context, event }) => [...context.credits, event.cents],
      }),
    },
    deposit: {
      actions: [
        assign({
          credits: ({ context, event }) => [...context.credits, event.cents],
        }),
        reply(({ context }) => context.credits.reduce((sum, n) => sum + n)),
      ],
    },
    transfer: {
      actions: sendTo(
        ({ context }) => context.payee!,
        ({ event }) => ({ type: "credit", cents: event.cents }),
      ),
    },
    schedule: {
      actions: sendTo(
        ({ context }) => context.payee!,
        ({ event }) => ({ type: "credit", cents: event.cents }),
        { delay: 3 * dayMs },
      ),
    },
  },
});

export type Bank = Node<{
  order: ByKey<typeof order>;
  shipment: ByKey<typeof shipment>;
  account: ByKey<typeof account>;
}>;

/** Starts a node without a network, whose date is `dateMs` now. Only one may run at a time. */
export async function startBank(
  store: string | DurableStore,
  dateMs: number,
  doWork: Work,
): Promise<Bank> {
  work = doWork;
  const node: Bank = await startNode(
    { topologies: {}, durable: { store } },
    worldAt(dateMs),
  );
  node.host("order", order, { input: (key) => key });
  node.host("shipment", shipment);
  node.host("account", account);
  return node;
}

/** A world without a network, whose date is `dateMs` now. */
export function worldAt(dateMs: number): World {
  const offsetMs = dateMs - performance.now();
  return {
    ...simulation({ seed: dateMs / minuteMs }).host("10.0.0.1"),
    clock: {
      nowMs: () => performance.now(),
      wallMs: (atMs = performance.now()) => Math.floor(offsetMs + atMs),
      setTimeout: (fire, ms) => setTimeout(fire, Math.min(ms, dayMs)),
      clearTimeout: (timer) => clearTimeout(timer),
    },
  };
}
