/**
 * The program whose actors are in the files of this folder. It has what ../bank.ts lacks: limits, attempts, schedules,
 * fields, inboxes, listeners and a registered class. It runs on 1d90da6a and later releases.
 *
 * Don't change its machines: that would test a migration of machines instead of one of Rookery.
 *
 * @module
 */
import {
  type ByKey,
  type Node,
  type NodeEvent,
  registerClass,
  type Reply,
  reply,
  startNode,
} from "rookery";
import { effectId } from "rookery/durable";
import {
  type AnyActorRef,
  assign,
  emit,
  fromPromise,
  raise,
  sendTo,
  setup,
} from "xstate";
import { sql } from "../../../support/postgres.ts";
import { dayMs, type Work, worldAt } from "../bank.ts";

export class Sack {
  constructor(readonly kilos: number) {}
}

registerClass("Sack", Sack, {
  encode: ({ kilos }) => ({ grams: BigInt(kilos * 1_000) }),
  decode: ({ grams }) => new Sack(Number(grams) / 1_000),
});

let work: Work;

/** Its label is its type and key, such as `limited a1`. The letter is the key of its limits. */
const job = setup({
  types: { context: {} as { label: string }, input: {} as string },
  actors: {
    grind: fromPromise<string, string>(({ input, self }) =>
      work(input, effectId(self))
    ),
  },
}).createMachine({
  id: "job",
  context: ({ input }) => ({ label: input }),
  initial: "grinding",
  states: {
    grinding: {
      invoke: {
        src: "grind",
        input: ({ context }) => context.label,
        onDone: "ground",
        onError: "failed",
      },
    },
    ground: { type: "final" },
    failed: { type: "final" },
  },
});

export interface Owner {
  name: string | null;
  floor: number;
  isDry: boolean;
  note: string | null;
}

const silo = setup({
  types: {
    context: {} as { owner?: Owner; sacks: Sack[] },
    events: {} as
      | { type: "fill" | "fillLater"; sack: Sack }
      | { type: "weigh"; sack: Sack; reply: Reply<Sack> }
      | { type: "pass"; sack: Sack; to: unknown }
      | { type: "jam" | "ignored" },
    emitted: {} as { type: "filled"; sack: Sack },
  },
  actors: {
    clear: fromPromise<string>(({ self }) => work("clear", effectId(self))),
  },
}).createMachine({
  id: "silo",
  context: ({ input }) => ({ owner: input as Owner | undefined, sacks: [] }),
  initial: "open",
  states: {
    open: { on: { jam: "jammed" } },
    jammed: { invoke: { src: "clear", onDone: "open" } },
  },
  on: {
    fill: {
      actions: [
        assign({
          sacks: ({ context, event }) => [...context.sacks, event.sack],
        }),
        emit(({ event }) => ({ type: "filled", sack: event.sack })),
      ],
    },
    fillLater: {
      actions: raise(({ event }) => ({ type: "fill", sack: event.sack }), {
        delay: 2 * dayMs,
      }),
    },
    weigh: { actions: reply(({ event }) => event.sack) },
    pass: {
      actions: sendTo(
        ({ event }) => event.to as AnyActorRef,
        ({ event }) => ({ type: "fill", sack: event.sack }),
      ),
    },
  },
});

export type JobType = "limited" | "rated" | "ratedByKey" | "retried";

export type Mill = Node<
  & Record<JobType, ByKey<typeof job>>
  & { silo: ByKey<typeof silo, Owner>; shed: ByKey<typeof silo> }
>;

/** Starts a node without a network, whose date is `dateMs` now. Only one may run at a time. */
export async function startMill(
  store: string,
  dateMs: number,
  doWork: Work,
  onEvent?: (event: NodeEvent) => void,
): Promise<Mill> {
  work = doWork;
  const node: Mill = await startNode(
    {
      topologies: {},
      drain_ms: 0,
      durable: { store: await withDate(store, dateMs) },
    },
    worldAt(dateMs),
    onEvent,
  );
  const key = ({ input }: { input: string }) => input.at(-2)!;
  const perMs = 2 * dayMs;
  for (
    const [type, grind] of [
      ["limited", { concurrency: 2, perKey: { key, concurrency: 1 } }],
      ["rated", { rate: { count: 2, perMs } }],
      ["ratedByKey", { perKey: { key, rate: { count: 1, perMs } } }],
      ["retried", { attempts: 2, pauseMs: perMs, pauseMsMax: perMs }],
    ] as const
  ) node.host(type, job, { requireCreate: true, work: { grind } });
  node.host("silo", silo, {
    work: { clear: { attempts: 1 } },
    index: {
      name: ({ context }) => context.owner?.name,
      floor: ({ context }) => context.owner?.floor,
      isDry: ({ context }) => context.owner?.isDry,
      note: ({ context }) => context.owner?.note,
    },
  });
  return node;
}

/** The writer doesn't call this, so the events for sheds stay in their inboxes. */
export function hostSheds(node: Mill): void {
  node.host("shed", silo);
}

/** In PostgreSQL, rates follow the server's clock. Returns a URL with which that shows `dateMs` now. */
async function withDate(store: string, dateMs: number): Promise<string> {
  if (!store.startsWith("postgres:")) return store;
  await sql(
    store,
    `CREATE SCHEMA IF NOT EXISTS clock;
    CREATE OR REPLACE FUNCTION clock.clock_timestamp() RETURNS timestamptz
    RETURN pg_catalog.clock_timestamp() + interval '${
      (dateMs - Date.now()) / 1_000
    } s'`,
  );
  return store.replace("search_path%3Ds1", "$&,clock,pg_catalog");
}
