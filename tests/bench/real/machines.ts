/**
 * Machines in the shapes of those that applications run on servers, with the events for one actor.
 *
 * @module
 */
import { createHash } from "node:crypto";
import {
  type AnyEventObject,
  type AnyStateMachine,
  assign,
  createActor,
  enqueueActions,
  sendTo,
  setup,
} from "xstate";

const usual = {
  /** Parallel regions, and the states of each. */
  regions: 3,
  states: 8,
  /** Records of about 170 characters in the context. */
  rows: 100,
  children: 3,
  timers: 2,
  /** 1 adds an `undefined` to the context. */
  undefined: 0,
  /** 1 gives each row a `Date` in place of a string. */
  dates: 0,
  /** 1 makes every event edit a row. Otherwise one in four does. */
  edits: 0,
  /** The events that are measured for each actor. */
  events: 24,
};

type Size = typeof usual;

export const shapes: Readonly<Record<string, Partial<Size>>> = {
  toy: { regions: 1, states: 2, rows: 1, children: 0, timers: 0 },
  order: {},
  cards: {
    regions: 1,
    states: 24,
    rows: 60,
    children: 2,
    timers: 1,
    undefined: 1,
  },
  session: { regions: 24, states: 4, rows: 20, undefined: 1 },
  board: { rows: 1_000, dates: 1, events: 4 },
  edits: { rows: 1_000, dates: 1, events: 4, edits: 1 },
};

/** Reads a shape's name with changes to its size, such as `order:rows=1000:children=30`. */
export function sizeOf(load: string): Size {
  const [name = "", ...changes] = load.split(":");
  if (!Object.hasOwn(shapes, name)) {
    throw new Error(`${load}: choose from ${Object.keys(shapes).join(", ")}`);
  }
  const size = { ...usual, ...shapes[name] };
  for (const change of changes) {
    const [, key = "", count] = /^(\w+)=(\d+)$/.exec(change) ?? [];
    if (!Object.hasOwn(usual, key)) {
      const keys = Object.keys(usual).join(", ");
      throw new Error(`${load}: write NAME=NUMBER, with one of ${keys}`);
    }
    size[key as keyof Size] = Number(count);
  }
  if (size.regions * size.states * size.rows * size.events > 0) return size;
  throw new Error(`${load}: regions, states, rows and events can't be 0`);
}

export interface State {
  readonly value: unknown;
  readonly context: unknown;
}

export interface Workload {
  readonly machine: AnyStateMachine;
  /** Starts an actor, and is sent again once that has its viewer. It isn't measured. */
  readonly first: AnyEventObject;
  readonly events: readonly AnyEventObject[];
  /** The state of plain XState after all of them. */
  readonly last: State;
}

export function workloadOf(load: string): Workload {
  const size = sizeOf(load), machine = machineOf(size);
  const first = { type: "next0" };
  const events = times(size.events, (n) =>
    [
      { type: `next${n % size.regions}` },
      { type: "edit", at: n * 37 % size.rows },
      { type: "next0" },
      { type: "scan" },
    ][size.edits ? 1 : n % 4]!);
  const actor = createActor(machine).start();
  for (const event of [first, first, ...events]) actor.send(event);
  const { value, context } = actor.getSnapshot();
  actor.stop();
  return { machine, first, events, last: { value, context } };
}

const dayMs = 86_400_000;

const parcel = setup({
  types: { input: {} as number, context: {} as Record<string, unknown> },
}).createMachine({
  context: ({ input }) => ({
    number: input,
    address: { street: "1 Long Road", city: "Town" },
  }),
  initial: "depot",
  states: { depot: { on: { scan: "van" } }, van: { on: { scan: "depot" } } },
});

interface Context {
  readonly steps: number;
  readonly rows: readonly { readonly count: number }[];
  readonly parcels: readonly string[];
  readonly problem: null | undefined;
}

function machineOf(size: Size): AnyStateMachine {
  const rows = times(size.rows, (n) => ({
    id: noise(n, 16),
    title: `Item ${noise(-n, 24)}`,
    count: 1,
    price: { cents: 199 + n, currency: "EUR" },
    tags: ["new"],
    addedAt: size.dates
      ? new Date(1.8e12 + n)
      : new Date(1.8e12 + n).toISOString(),
  }));
  const parts = setup({
    types: { context: {} as Context },
    actors: { parcel },
    guards: { isOpen: ({ context }) => context.steps >= 0 },
    actions: {
      count: assign({ steps: ({ context }) => context.steps + 1 }),
      edit: assign({
        rows: ({ context: { rows }, event: { at } }) =>
          rows.with(at, { ...rows[at], count: rows[at]!.count + 7 }),
      }),
      scan: sendTo("p0", { type: "scan" }),
      startTimers: enqueueActions(({ enqueue }) => {
        for (let n = 0; n < size.timers; n++) {
          enqueue.raise({ type: "remind" }, { id: `t${n}`, delay: dayMs + n });
        }
      }),
    },
  });
  const region = (r: number) => ({
    initial: "s0",
    states: named("s", size.states, (s) => ({
      on: {
        [`next${r}`]: {
          guard: "isOpen",
          target: `s${(s + 1) % size.states}`,
          actions: "count",
        } as const,
        [`back${r}`]: { guard: "isOpen", target: "s0" } as const,
      },
    })),
  });
  return parts.createMachine({
    context: ({ spawn }) => ({
      steps: 0,
      rows: rows.map((row) => ({
        ...row,
        price: { ...row.price },
        tags: [...row.tags],
      })),
      parcels: times(
        size.children,
        (n) => spawn("parcel", { id: `p${n}`, input: n }).id,
      ),
      problem: size.undefined ? undefined : null,
    }),
    entry: "startTimers",
    on: {
      edit: { actions: "edit" },
      scan: { actions: size.children > 0 ? ["count", "scan"] : "count" },
      remind: { actions: "count" },
    },
    type: "parallel",
    states: named("r", size.regions, region),
  });
}

function times<Item>(length: number, make: (n: number) => Item): Item[] {
  return Array.from({ length }, (_, n) => make(n));
}

/** A record with the keys `${prefix}0`, `${prefix}1` and so on. */
function named<Item>(
  prefix: string,
  length: number,
  make: (n: number) => Item,
): Record<string, Item> {
  return Object.fromEntries(times(length, (n) => [prefix + n, make(n)]));
}

/** Text that the database can't compress much. */
function noise(n: number, length: number): string {
  return createHash("sha256").update(`${n}`).digest("hex").slice(0, length);
}
