/**
 * The machines of the bank.
 *
 * @module
 */
import { setTimeout as sleep } from "node:timers/promises";
import { type Node, type Reply, reply } from "rookery";
import { effectId, now } from "rookery/durable";
import {
  type AnyActorRef,
  assign,
  fromPromise,
  type PromiseActorLogic,
  sendTo,
  setup,
} from "xstate";
import type { Account, Ending, Work, Write } from "./log.ts";
import type { Random } from "./random.ts";

export const accountCount = 12;

/** The limits of the work `screen`. */
export const limits = { concurrency: 4, perKey: 2, perSecond: 10 } as const;

/** How long a transfer waits between its debit and its credit. */
export const coolingMs = 300;

/** The time between two events of the schedule. */
export const tickMs = 2_000;

interface Transfer {
  readonly id: string;
  readonly cents: number;
  readonly debit: AnyActorRef;
  readonly credit: AnyActorRef;
  readonly cooledAtMs?: number;
  readonly cooledMs?: number;
}

interface Booking {
  readonly type: "debit" | "credit" | "note";
  readonly id: string;
  readonly cents?: number;
  readonly transfer?: AnyActorRef;
}

interface Mark extends Omit<Booking, "type"> {
  readonly type: "mark";
  readonly reply: Reply<number>;
}

/** Lists every event, so that the checks see one that is lost or repeated. `mark` is answered with its position. */
const account = setup({
  types: { context: {} as Account, events: {} as Booking | Mark },
  actions: {
    book: assign(({ context, event }) => ({
      cents: context.cents + (event.cents ?? 0),
      ids: [...context.ids, event.id],
    })),
    confirm: sendTo(({ event }) => event.transfer!, { type: "booked" }),
  },
}).createMachine({
  context: { cents: 0, ids: [] },
  on: {
    debit: { actions: ["book", "confirm"] },
    credit: { actions: ["book", "confirm"] },
    mark: { actions: ["book", reply(({ context }) => context.ids.length)] },
    note: { actions: "book" },
  },
});

interface Surroundings {
  readonly write: Write;
  readonly random: Random;
  /** How far this replica's clock is ahead. */
  readonly skewMs: number;
  readonly hasLimits: boolean;
}

type WorkInput = Pick<Work, "transfer" | "key">;

export function hostBank(
  node: Node,
  { write, random, skewMs, hasLimits }: Surroundings,
): void {
  function work(
    name: Work["name"],
    msMin: number,
    msMax: number,
    failingShare = 0,
  ): PromiseActorLogic<void, WorkInput | undefined> {
    return fromPromise(async ({ self, input, signal }) => {
      const run = crypto.randomUUID();
      const end = (ending: Ending): void => write({ type: "end", run, ending });
      const abort = (): void => end("aborted");
      write({ type: "start", name, effectId: effectId(self), run, ...input });
      signal.addEventListener("abort", abort);
      await sleep(msMin + random.next() * (msMax - msMin), 0, { signal });
      signal.removeEventListener("abort", abort);
      if (random.next() >= failingShare) return end("done");
      end("failed");
      throw new Error("504");
    });
  }

  const input = ({ context }: { context: Transfer }): WorkInput => ({
    transfer: context.id,
    key: context.cents % 3,
  });

  const transfer = setup({
    types: { context: {} as Transfer, input: {} as Transfer },
    actors: {
      screen: work("screen", 100, 600, 0.2),
      notify: work("notify", 0, 600),
    },
    actions: {
      order: sendTo(
        ({ context }, type: "debit" | "credit") => context[type],
        ({ context: { id, cents }, self }, type) => ({
          type,
          id: `${type} ${id}`,
          cents: type === "debit" ? -cents : cents,
          transfer: self,
        }),
      ),
    },
  }).createMachine({
    context: ({ input }) => input,
    output: ({ context }) => context.cooledMs,
    initial: "screening",
    states: {
      screening: { invoke: { src: "screen", input, onDone: "debiting" } },
      debiting: {
        entry: { type: "order", params: "debit" },
        on: { booked: "cooling" },
      },
      cooling: {
        entry: [
          assign({ cooledAtMs: () => now() }),
          ({ context }) => write({ type: "action", transfer: context.id }),
        ],
        exit: assign({
          cooledMs: ({ context }) => now() - context.cooledAtMs!,
        }),
        after: { [coolingMs]: "crediting" },
      },
      crediting: {
        entry: { type: "order", params: "credit" },
        on: { booked: "notifying" },
      },
      notifying: { invoke: { src: "notify", input, onDone: "done" } },
      done: { type: "final" },
    },
  });

  // Some job runs at every moment, so that each fault interrupts one.
  const job = setup({ actors: { long: work("long", 2_500, 3_500) } })
    .createMachine({
      initial: "busy",
      states: {
        busy: { invoke: { src: "long", onDone: "done" } },
        done: { type: "final" },
      },
    });

  const clock = setup({ types: { context: {} as { ticks: number[] } } })
    .createMachine({
      context: { ticks: [] },
      on: {
        tick: {
          actions: assign({
            ticks: ({ context }) => [...context.ticks, now() - skewMs],
          }),
        },
      },
    });

  node.host("account", account);
  node.host("job", job);
  node.host("clock", clock);
  node.host("transfer", transfer, {
    requireCreate: true,
    index: { id: ({ context }) => context.id },
    work: {
      screen: {
        attempts: 50,
        pauseMs: 100,
        pauseMsMax: 400,
        ...hasLimits && {
          concurrency: limits.concurrency,
          rate: { count: limits.perSecond, perMs: 1_000 },
          perKey: {
            key: ({ input }) => input!.key!,
            concurrency: limits.perKey,
          },
        },
      },
    },
  });
}
