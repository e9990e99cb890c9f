/**
 * The types of the trial. Their machines count events, and tell the referee what they do on which node.
 *
 * - A `counter` stays for ever. Events make it set timers, start endless work, and send events to other counters.
 * - A `room` is the same, with `idleMs`.
 * - The `lobby` is the same, but a singleton that ticks.
 * - A `job` crashes if it is told to, and finishes after a few events.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import { enqueueActions, fromCallback, fromPromise, setup } from "xstate";
import type { StoredState } from "../../../src/api/durable.ts";
import { refTo } from "../../../src/durable/mod.ts";
import { IDLE_MS, type Member, type Referee } from "./referee.ts";
import type { World } from "./world.ts";

/** A job finishes with this event. */
export const JOB_EVENTS = 6;

export function hostAll(on: Member, world: World, referee: Referee): void {
  const options = (type: string) => ({
    store: false as const,
    input: (key: string) => {
      const id = `${type}/${key}`;
      return { id, life: referee.born(on, id) };
    },
  });
  const counter = counterMachine(on, world, referee);
  const migrate = (stored: StoredState, version: string) => {
    if (Number(version) > 2) throw new Error(`Unknown version ${version}`);
    const { [`n${version}`]: n, ...rest } = stored.context;
    return { ...stored, context: { ...rest, [`n${on.version}`]: n } };
  };
  const { node } = on;
  node.host("counter", counter, { ...options("counter"), migrate });
  node.host("room", counter, { ...options("room"), migrate, idleMs: IDLE_MS });
  node.host("lobby", counter, {
    ...options("lobby"),
    migrate,
    singleton: "main",
  });
  node.host("job", jobMachine(on, referee), options("job"));
}

function counterMachine(on: Member, world: World, referee: Referee) {
  const { clock } = world.sim.host(on.address);
  /** Each version has a second count, under a name of its own. */
  const field = `n${on.version}`;
  const add = enqueueActions(({ context, event, enqueue, self }: any) => {
    const { id, life } = context, n = context.n + 1;
    const { serial, ringMs, passTo } = event;
    if (id.startsWith("room/")) referee.roomActors.push(new WeakRef(self));
    if (context[field] !== context.n) {
      world.fault(
        "changed",
        `${id} on ${on.id} has ${JSON.stringify(context)}`,
      );
    }
    enqueue(() => referee.step(on, id, context, event));
    enqueue.assign({ n, [field]: n });
    enqueue.emit({ type: "added", life, n, serial });
    if (event.type === "ask") {
      const { reply, slowMs } = event;
      const later = () =>
        new Promise((end) => clock.setTimeout(() => end({ life, n }), slowMs));
      enqueue(() => reply(slowMs ? later() : { life, n }));
    }
    if (ringMs) {
      const timer = { id, dueAt: world.now + ringMs, rings: 0 };
      enqueue(() => referee.timers.set(serial, timer));
      enqueue.raise({ type: "ring", serial }, { delay: ringMs });
    }
    if (event.works && !context.works) {
      enqueue.assign({ works: true });
      enqueue.spawnChild("work", { id: "work", input: id });
    }
    if (passTo) {
      const from = `${id} ${life} ${referee.keyOf(id).deaths}`;
      const passed = { type: "add", serial: -serial, from, seq: n };
      const what = `${id} to counter/${passTo}`;
      if (world.isSafe) enqueue(() => referee.owed.set(-serial, what));
      enqueue.sendTo(refTo("counter", passTo), passed);
    }
  });
  return setup({
    actors: {
      probe: fromCallback(({ input }: any) => referee.runs(on, input)),
      work: fromPromise(({ input }: any) => {
        referee.works(input);
        return new Promise(() => {});
      }),
    },
  }).createMachine({
    id: "counter",
    version: on.version,
    context: ({ input }: any) => ({ ...input, n: 0, [field]: 0 }),
    invoke: { src: "probe", input: ({ context }: any) => context.id },
    on: {
      add: { actions: add },
      ask: { actions: add },
      ring: { actions: ({ event }: any) => referee.rang(on, event.serial) },
    },
    initial: "new",
    states: {
      new: {
        always: [
          {
            guard: ({ context }: any) => context.id === "lobby/main",
            target: "ticking",
          },
          { target: "still" },
        ],
      },
      ticking: {
        after: {
          1_000: {
            target: "ticking",
            reenter: true,
            actions: () => referee.ticked(on),
          },
        },
      },
      still: {},
    },
  } as any);
}

function jobMachine(on: Member, referee: Referee) {
  const open = `open${on.version}`;
  const count = enqueueActions(({ context, event, enqueue }: any) => {
    const { id, life } = context, n = context.n + 1, { reply } = event;
    enqueue(() => referee.step(on, id, context, event));
    enqueue.assign({ n });
    enqueue(() => reply({ life, n }));
  });
  const crash = ({ context }: any) => {
    referee.crashes(on, context.id);
    throw new Error("as ordered");
  };
  return setup({
    actors: {
      probe: fromCallback(({ input }: any) => referee.runs(on, input)),
    },
  }).createMachine({
    id: "job",
    context: ({ input }: any) => ({ ...input, n: 0 }),
    invoke: { src: "probe", input: ({ context }: any) => context.id },
    initial: open,
    output: ({ context }: any) => context.life,
    states: {
      [open]: {
        on: { ask: { actions: count }, crash: { actions: crash } },
        always: {
          guard: ({ context }: any) => context.n === JOB_EVENTS,
          target: "done",
        },
      },
      done: {
        type: "final",
        entry: ({ context }: any) =>
          referee.finished(on, context.id, context.life),
      },
    },
  } as any);
}
