/**
 * The program whose actors are in the files of this folder: ids with digests, refusals, handlers, long backlogs, failed
 * workflows, the times of events and results, and converted contexts. It runs on 0.14.0 and later releases.
 *
 * Don't change its machines: that would test a migration of a machine instead of one of Rookery.
 *
 * @module
 */
import {
  type ByKey,
  fromHandlers,
  type Node,
  type NodeEvent,
  postpone,
  startNode,
} from "rookery";
import { fromDurable, fromSteps, refTo, type RunStep } from "rookery/durable";
import { serve } from "rookery/serve";
import { assign, createMachine, sendTo } from "xstate";
import { minuteMs, worldAt } from "../bank.ts";

/** Does the step with this name. */
export type Service = (name: string, id: string) => Promise<string>;

let service: Service;

const wallet = fromHandlers({
  context: {
    cents: 0,
    coupon: "welcome" as string | undefined,
    notes: [] as unknown[],
  } as { cents: number; coupon?: string; notes: unknown[] },
  handlers: {
    add: ({ context }, { cents }: { cents: number }) => context.cents += cents,
    take({ context, refuse }, { cents }: { cents: number }) {
      if (cents > context.cents) {
        return refuse({ lacks: cents - context.cents });
      }
      return context.cents -= cents;
    },
    redeem({ context }) {
      delete context.coupon;
    },
    note: ({ context }, { note }: { note: unknown }) =>
      context.notes.push(note),
  },
  work: {
    async pay({ step }) {
      const hold = await step("hold", ({ id }) => service("hold", id));
      return [hold, await step("charge", ({ id }) => service("charge", id))];
    },
  },
});

const report = fromSteps(async ({ step }: { step: RunStep }) => {
  const rows = await step("count", ({ id }) => service("count", id));
  return `${rows} ${await service("format", "")}`;
});

const trial = createMachine({
  types: { events: {} as { type: "start" } | { type: "cancel" } },
  initial: "new",
  states: {
    new: { on: { start: "free" } },
    free: {
      on: { cancel: "cancelled" },
      after: { [10 * minuteMs]: "charged" },
    },
    cancelled: {},
    charged: {},
  },
});

const expert = createMachine({
  initial: "asked",
  states: { asked: { on: { answer: "done" } }, done: { type: "final" } },
});

const inquiry = createMachine(
  {
    initial: "open",
    states: {
      open: {
        invoke: { id: "expert", src: "expert", onDone: "answered" },
        after: { [10 * minuteMs]: "expired" },
      },
      answered: {},
      expired: {},
    },
  },
  { actors: { expert: fromDurable("expert") } },
);

type Order = { type: "order"; n: number };

const counter = createMachine({
  types: { events: {} as Order | { type: "open" } },
  context: { orders: [] as number[] },
  initial: "closed",
  states: {
    closed: { on: { order: postpone, open: "open" } },
    open: {
      on: {
        order: {
          actions: assign({
            orders: ({ context, event }) => [...context.orders, event.n],
          }),
        },
      },
    },
  },
});

const buyer = createMachine({
  types: { events: {} as Order },
  on: {
    order: { actions: sendTo(refTo("counter", "1"), ({ event }) => event) },
  },
});

export const guestOf = (version: string) =>
  createMachine({
    version,
    initial: "new",
    states: { new: { on: { greet: "known" } }, known: {} },
  });

export type Shop = Node<{
  wallet: ByKey<typeof wallet>;
  savedWallet: ByKey<typeof wallet>;
  report: ByKey<typeof report>;
  trial: ByKey<typeof trial>;
  expert: ByKey<typeof expert>;
  inquiry: ByKey<typeof inquiry>;
  counter: ByKey<typeof counter>;
  buyer: ByKey<typeof buyer>;
  guest: ByKey<ReturnType<typeof guestOf>>;
}>;

/** Starts a node that hosts nothing. */
export function startBare(
  store: string,
  dateMs: number,
  onEvent?: (event: NodeEvent) => void,
): Promise<Shop> {
  const settings = { topologies: {}, warnings: false, durable: { store } };
  return startNode(settings, worldAt(dateMs), onEvent);
}

export function hostShop(node: Shop, given: Service): void {
  service = given;
  node.host("wallet", wallet);
  node.host("savedWallet", wallet, { store: { everyMs: 100 } });
  node.host("report", report);
  node.host("counter", counter, { postponedMax: 2 });
  node.host("buyer", buyer, { store: { everyMs: 100 } });
  node.host("guest", guestOf("2"), {
    migrate(stored, version) {
      if (version !== "1") throw new Error(`Unknown version ${version}`);
      return stored;
    },
  });
}

export function hostTrials(node: Shop): void {
  node.host("trial", trial);
  node.host("inquiry", inquiry);
  hostExperts(node);
}

export function hostExperts(node: Shop): void {
  node.host("expert", expert);
}

export function serveShop(node: Shop) {
  const wallet = {
    events: ["add", "take"],
    authorize: () => true,
    view: { snapshot: () => ({}), replies: { add: Number, take: Number } },
  } as const;
  return serve(node, { wallet }, { identify: () => "ada" });
}
