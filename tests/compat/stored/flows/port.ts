/**
 * The program whose actors are in the files of this folder: logs, functions with steps, and durable children. It runs on
 * 7b9f72ef and later releases.
 *
 * Don't change its machines and functions: that would test a migration of those instead of one of Rookery.
 *
 * @module
 */
import { type ByKey, type Node, startNode } from "rookery";
import {
  append,
  fromDurable,
  fromSteps,
  logOf,
  type RunStep,
} from "rookery/durable";
import { assign, fromPromise, sendTo, setup } from "xstate";
import { dayMs, worldAt } from "../bank.ts";

/** Does the step or the invoked work with this label, such as `middle pay`. */
export type Work = (label: string, id: string) => Promise<unknown>;

let work: Work;

/** Runs a step by its name. */
type Run = (name: string) => Promise<unknown>;

function runner(key: string, step: RunStep): Run {
  return (name) => step(name, ({ id }) => work(`${key} ${name}`, id));
}

async function sequence(run: Run): Promise<unknown[]> {
  return [await run("book"), await run("pay"), await run("mail")];
}

/** The functions by their keys. The others are a `sequence`. */
const plans: Record<string, (run: Run) => Promise<unknown>> = {
  async caught(run) {
    await run("book");
    try {
      return await run("pay");
    } catch (error) {
      return [String(error), await run("refund")];
    }
  },
  async parallel(run) {
    const results = await Promise.all(["book", "pay", "insure"].map(run));
    return [...results, await run("mail")];
  },
  async settled(run) {
    const outcomes = await Promise.allSettled(["book", "pay"].map(run));
    return [...outcomes.map(({ status }) => status), await run("mail")];
  },
};

const trip = fromSteps<unknown, string>(({ input, step }) =>
  (plans[input] ?? sequence)(runner(input, step))
);

/** Invokes a function, and keeps its result. */
const agency = setup({
  types: { context: {} as { result?: unknown } },
  actors: { trip },
}).createMachine({
  id: "agency",
  context: {},
  initial: "booking",
  states: {
    booking: {
      invoke: {
        src: "trip",
        input: "invoked",
        onDone: {
          target: "booked",
          actions: assign({ result: ({ event }) => event.output }),
        },
      },
    },
    booked: {},
  },
});

/** Yields what its work returns, until that is `null`. */
async function* signalsOf(key: string): AsyncGenerator<unknown> {
  for (let n = 1;; n++) {
    const signal = await work(`${key} signal ${n}`, "");
    if (signal === null) return;
    yield signal;
  }
}

const radio = setup({
  types: {
    context: {} as { key: string },
    input: {} as string,
    events: {} as { type: "note"; value: unknown } | { type: "listen" },
  },
  actors: {
    listen: fromPromise<void, string>(({ self, input }) =>
      logOf(self, "signals").pipe(signalsOf(input))
    ),
  },
}).createMachine({
  id: "radio",
  context: ({ input }) => ({ key: input }),
  initial: "idle",
  states: {
    idle: { on: { listen: "listening" } },
    listening: {
      invoke: {
        src: "listen",
        input: ({ context }) => context.key,
        onDone: "idle",
      },
    },
  },
  on: {
    note: {
      actions: [
        append("notes", ({ event }) => event.value),
        append("latest", ({ event }) => event.value),
      ],
    },
  },
});

const crate = setup({
  types: {
    context: {} as { key: string; kilos: number[] },
    input: {} as string,
    events: {} as { type: "load"; kilos: number } | { type: "seal" },
  },
}).createMachine({
  id: "crate",
  context: ({ input }) => ({ key: input, kilos: [] }),
  initial: "open",
  states: {
    open: {
      on: {
        load: {
          actions: assign({
            kilos: ({ context, event }) => [...context.kilos, event.kilos],
          }),
        },
        seal: "sealed",
      },
    },
    sealed: { type: "final" },
  },
  output: ({ context }) => context.kilos,
});

/** The writer hosts no barrels, so the signals for those children wait. */
const ship = setup({
  types: {
    context: {} as { key: string; outputs: unknown[] },
    input: {} as string,
    events: {} as
      | { type: "crate" | "barrel" | "trip" | "leave" }
      | { type: "xstate.done.actor.cargo"; output: unknown }
      | {
        type: "pass";
        event: { type: "load"; kilos: number } | { type: "seal" };
      },
  },
  actors: {
    crate: fromDurable<typeof crate>("crate"),
    barrel: fromDurable<typeof crate>("barrel"),
    trip: fromDurable<typeof trip>("trip"),
  },
}).createMachine({
  id: "ship",
  context: ({ input }) => ({ key: input, outputs: [] }),
  initial: "empty",
  states: {
    empty: { on: { crate: "crate", barrel: "barrel", trip: "trip" } },
    crate: {
      invoke: {
        id: "cargo",
        src: "crate",
        input: ({ context }) => context.key,
      },
    },
    barrel: {
      invoke: {
        id: "cargo",
        src: "barrel",
        input: ({ context }) => context.key,
      },
    },
    trip: {
      invoke: { id: "cargo", src: "trip", input: ({ context }) => context.key },
    },
  },
  on: {
    pass: { actions: sendTo("cargo", ({ event }) => event.event) },
    leave: ".empty",
    "xstate.done.actor.cargo": {
      target: ".empty",
      actions: assign({
        outputs: (
          { context, event },
        ) => [...context.outputs, event.output],
      }),
    },
  },
});

export type Port = Node<
  & Record<"trip" | "patientTrip", ByKey<typeof trip>>
  & Record<"crate" | "barrel", ByKey<typeof crate>>
  & {
    agency: ByKey<typeof agency>;
    radio: ByKey<
      typeof radio,
      unknown,
      Record<"notes" | "latest" | "signals", unknown>
    >;
    ship: ByKey<typeof ship>;
  }
>;

/** Starts a node without a network, whose date is `dateMs` now. Only one may run at a time. */
export async function startPort(
  store: string,
  dateMs: number,
  doWork: Work,
): Promise<Port> {
  work = doWork;
  const node: Port = await startNode(
    { topologies: {}, drain_ms: 0, durable: { store } },
    worldAt(dateMs),
    () => {},
  );
  const pauseMs = 2 * dayMs, input = (key: string) => key;
  node.host("trip", trip, { work: { trip: { attempts: 1 } } });
  node.host("patientTrip", trip, {
    work: { patientTrip: { attempts: 2, pauseMs, pauseMsMax: pauseMs } },
  });
  node.host("agency", agency);
  node.host("radio", radio, { input, logs: { latest: { keep: 2 } } });
  node.host("crate", crate, { requireCreate: true });
  node.host("ship", ship, { input });
  return node;
}

export function hostBarrels(node: Port): void {
  node.host("barrel", crate, { requireCreate: true });
}
