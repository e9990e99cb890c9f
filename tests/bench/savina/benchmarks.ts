/**
 * Our versions of eight benchmarks of Savina (Imam and Sarkar, 2014), and of Skynet. `savina.erl` has the same protocols
 * for Erlang.
 *
 * @module
 */
import assert from "node:assert/strict";
import {
  type AnyActorRef,
  assign,
  createMachine,
  enqueueActions,
  fromPromise,
  sendTo,
  setup,
} from "xstate";
import type { System } from "./systems.ts";

/** The part that is measured. It rejects if the result is wrong. */
type Run = () => Promise<void>;

interface Benchmark {
  /** The usual value of `size`. */
  readonly size: number;
  setUp(system: System, size: number): Run;
}

export const benchmarks: Readonly<Record<string, Benchmark>> = {
  pingpong: { size: 10_000, setUp: pingPong },
  ring: { size: 20_000, setUp: ring },
  counting: { size: 30_000, setUp: (system, size) => flood(system, size, 1) },
  throughput: { size: 400, setUp: (system, size) => flood(system, size, 60) },
  create: { size: 4_000, setUp: create },
  big: { size: 100, setUp: big },
  bank: { size: 5_000, setUp: bank },
  buffer: { size: 150, setUp: buffer },
  skynet: { size: 1_000, setUp: skynet },
};

/** Asks an actor for the number that it keeps. */
type Get = { type: "get"; reply(value: number): void };

/** The events of the actors that count. */
type Counted =
  | Get
  | { type: "go" | "pong" | "add" | "flush" }
  | { type: "ping"; from: AnyActorRef }
  | { type: "token"; left: number };

const counting = setup({
  types: {} as {
    context: { id: number; count: number };
    events: Counted;
    input: number;
  },
  actions: {
    count: assign({ count: ({ context }) => context.count + 1 }),
    tell({ context, event }) {
      if (event.type === "get") event.reply(context.count);
    },
  },
});

const fromZero = ({ input }: { input: number }) => ({ id: input, count: 0 });

/** Two actors exchange an event and its answer. */
function pingPong(system: System, rounds: number): Run {
  const { sum, report } = reports(1);
  const pong = counting.createMachine({
    context: fromZero,
    on: {
      get: { actions: "tell" },
      ping: {
        actions: ["count", sendTo(({ event }) => event.from, { type: "pong" })],
      },
    },
  });
  const ping = counting.createMachine({
    context: fromZero,
    on: {
      pong: [
        {
          guard: ({ context }) => context.count < rounds,
          actions: [
            "count",
            sendTo(
              () => system.ref("pong", 0),
              ({ self }) => ({ type: "ping", from: self }),
            ),
          ],
        },
        { actions: () => report(1) },
      ],
    },
  });
  system.define("pong", pong, [0]);
  system.define("ping", ping, [0]);
  return async () => {
    system.ref("ping", 0).send({ type: "pong" });
    await sum;
    assert.equal(await total(system, "pong", [0]), rounds);
  };
}

/** A token goes round a ring of 100 actors. */
function ring(system: System, hops: number): Run {
  const { sum, report } = reports(1), ids = range(100);
  const link = counting.createMachine({
    context: fromZero,
    on: {
      get: { actions: "tell" },
      token: [
        {
          guard: ({ event }) => event.left > 0,
          actions: [
            "count",
            sendTo(
              ({ context }) =>
                system.ref("link", (context.id + 1) % ids.length),
              ({ event }) => ({ type: "token", left: event.left - 1 }),
            ),
          ],
        },
        { actions: ({ context }) => report(context.id) },
      ],
    },
  });
  system.define("link", link, ids);
  return async () => {
    system.ref("link", 0).send({ type: "token", left: hops });
    assert.equal(await sum, hops % ids.length);
    assert.equal(await total(system, "link", ids), hops);
  };
}

/** A producer sends events to each of `width` counters. Queues are bounded, so it waits after about 1,000 events. */
function flood(system: System, events: number, width: number): Run {
  const { sum, report } = reports(1), ids = range(width);
  const window = Math.floor(1_000 / width);
  const counter = counting.createMachine({
    context: fromZero,
    on: {
      get: { actions: "tell" },
      add: { actions: "count" },
      flush: {
        actions: sendTo(() => system.ref("producer", 0), { type: "go" }),
      },
    },
  });
  const producer = createMachine({
    context: { left: events },
    on: {
      go: {
        actions: enqueueActions(({ context: { left }, enqueue }) => {
          if (left === 0) return enqueue(() => report(1));
          const batch = Math.min(left, window);
          const refs = ids.map((id) => system.ref("counter", id));
          for (let sent = 0; sent < batch; sent++) {
            for (const ref of refs) enqueue.sendTo(ref, { type: "add" });
          }
          enqueue.sendTo(refs.at(-1)!, { type: "flush" });
          enqueue.assign({ left: left - batch });
        }),
      },
    },
  });
  system.define("counter", counter, ids);
  system.define("producer", producer, [0]);
  return async () => {
    system.ref("producer", 0).send({ type: "go" });
    await sum;
    assert.equal(await total(system, "counter", ids), events * width);
  };
}

/** Each new actor handles one event, and finishes. */
function create(system: System, actors: number): Run {
  const { sum, report } = reports(actors);
  const fork = createMachine({
    types: {} as { events: { type: "work"; id: number } },
    initial: "waiting",
    states: {
      waiting: {
        on: {
          work: {
            target: "done",
            actions: ({ event }) => report(event.id),
          },
        },
      },
      done: { type: "final" },
    },
  });
  system.define("fork", fork);
  return async () => {
    for (const id of range(actors)) {
      system.create("fork", id);
      system.ref("fork", id).send({ type: "work", id });
    }
    assert.equal(await sum, actors * (actors - 1) / 2);
  };
}

/** Each of 120 actors pings random others, one at a time. */
function big(system: System, pings: number): Run {
  const ids = range(120), { sum, report } = reports(ids.length);
  const peer = createMachine({
    types: {} as {
      context: { id: number; count: number; sent: number; seed: number };
      events: Get | { type: "pong" } | { type: "ping"; from: number };
      input: number;
    },
    context: ({ input }) => ({ id: input, count: 0, sent: 0, seed: input + 1 }),
    on: {
      get: { actions: ({ context, event }) => event.reply(context.count) },
      ping: {
        actions: [
          assign({ count: ({ context }) => context.count + 1 }),
          sendTo(({ event }) => system.ref("peer", event.from), {
            type: "pong",
          }),
        ],
      },
      pong: {
        actions: enqueueActions(({ context, enqueue }) => {
          if (context.sent === pings) return enqueue(() => report(1));
          const seed = nextRandom(context.seed);
          const other = system.ref("peer", seed % ids.length);
          enqueue.assign({ sent: context.sent + 1, seed });
          enqueue.sendTo(other, { type: "ping", from: context.id });
        }),
      },
    },
  });
  system.define("peer", peer, ids);
  return async () => {
    for (const id of ids) system.ref("peer", id).send({ type: "pong" });
    await sum;
    assert.equal(await total(system, "peer", ids), pings * ids.length);
  };
}

interface Transfer {
  readonly to: number;
  readonly cents: number;
}

/** Each of 1,000 accounts works through its transfers one at a time, and asks the other account in an invoked promise. */
function bank(system: System, transfers: number): Run {
  const { sum, report } = reports(transfers), ids = range(1_000);
  const account = setup({
    types: {} as {
      context: { cents: number; queue: readonly Transfer[] };
      events:
        | Get
        | { type: "credit"; cents: number; reply(isDone: true): void }
        | { type: "transfer"; transfer: Transfer };
    },
    actors: {
      credit: fromPromise<unknown, Transfer>(({ input: { to, cents } }) =>
        system.ask("account", to, { type: "credit", cents })
      ),
    },
    actions: {
      debit: assign(({ context: { cents, queue } }) => ({
        cents: cents - queue[0]!.cents,
        queue: queue.slice(1),
      })),
    },
  }).createMachine({
    context: { cents: 0, queue: [] },
    initial: "idle",
    on: {
      get: { actions: ({ context, event }) => event.reply(context.cents) },
      credit: {
        actions: [
          assign({
            cents: ({ context, event }) => context.cents + event.cents,
          }),
          ({ event }) => event.reply(true),
        ],
      },
      transfer: {
        actions: assign({
          queue: ({ context, event }) => [...context.queue, event.transfer],
        }),
      },
    },
    states: {
      idle: {
        always: {
          guard: ({ context }) => context.queue.length > 0,
          target: "paying",
        },
      },
      paying: {
        invoke: {
          src: "credit",
          input: ({ context }) => context.queue[0]!,
          onDone: { target: "idle", actions: ["debit", () => report(1)] },
        },
      },
    },
  });
  system.define("account", account, ids);
  return async () => {
    const expected = ids.map(() => 0);
    for (let made = 0, seed = 1; made < transfers; made++) {
      seed = nextRandom(seed);
      const from = seed % ids.length;
      seed = nextRandom(seed);
      const to = (from + 1 + seed % (ids.length - 1)) % ids.length;
      const transfer = { to, cents: seed % 100 };
      expected[from]! -= transfer.cents;
      expected[to]! += transfer.cents;
      system.ref("account", from).send({ type: "transfer", transfer });
    }
    await sum;
    for (const id of ids) {
      assert.equal(await total(system, "account", [id]), expected[id]);
    }
  };
}

/** 40 producers pass items to 40 consumers, through a buffer with room for 50. */
function buffer(system: System, itemsEach: number): Run {
  const ids = range(40), room = 50;
  const { sum, report } = reports(ids.length * itemsEach);
  const toBuffer = () => system.ref("buffer", 0);
  const bounded = createMachine({
    types: {} as {
      context: Record<"items" | "consumers" | "producers", readonly number[]>;
      events: { type: "item"; value: number; from: number } | {
        type: "free";
        from: number;
      };
    },
    context: { items: [], consumers: ids, producers: [] },
    on: {
      "*": {
        actions: enqueueActions(({ context, event, enqueue }) => {
          const items = [...context.items];
          const consumers = [...context.consumers];
          const producers = [...context.producers];
          if (event.type === "item") {
            items.push(event.value);
            producers.push(event.from);
          } else consumers.push(event.from);
          assert.ok(items.length <= room);
          if (items.length > 0 && consumers.length > 0) {
            const consumer = system.ref("consumer", consumers.shift()!);
            enqueue.sendTo(consumer, { type: "item", value: items.shift() });
          }
          // Each producer may have an item on its way.
          if (producers.length > 0 && items.length < room - ids.length) {
            const producer = system.ref("producer", producers.shift()!);
            enqueue.sendTo(producer, { type: "go" });
          }
          enqueue.assign({ items, consumers, producers });
        }),
      },
    },
  });
  const producer = counting.createMachine({
    context: fromZero,
    on: {
      go: {
        guard: ({ context }) => context.count < itemsEach,
        actions: [
          "count",
          sendTo(
            toBuffer,
            ({ context }) => ({
              type: "item",
              value: context.count,
              from: context.id,
            }),
          ),
        ],
      },
    },
  });
  const consumer = createMachine({
    types: {} as {
      context: { id: number };
      events: { type: "item"; value: number };
      input: number;
    },
    context: ({ input }) => ({ id: input }),
    on: {
      item: {
        actions: [
          ({ event }) => report(event.value),
          sendTo(
            toBuffer,
            ({ context }) => ({ type: "free", from: context.id }),
          ),
        ],
      },
    },
  });
  system.define("buffer", bounded, [0]);
  system.define("producer", producer, ids);
  system.define("consumer", consumer, ids);
  return async () => {
    for (const id of ids) system.ref("producer", id).send({ type: "go" });
    assert.equal(await sum, ids.length * itemsEach * (itemsEach + 1) / 2);
  };
}

/** Each actor of a tree creates ten children, and adds up their results. `leaves` is a power of ten. */
function skynet(system: System, leaves: number): Run {
  const { sum, report } = reports(1);
  function branch(parent: number, first: number, size: number): void {
    for (const place of range(10)) {
      const id = parent * 10 + 1 + place;
      system.create("sky", id);
      system.ref("sky", id).send({
        type: "go",
        first: first + place * size,
        size,
      });
    }
  }
  const sky = createMachine({
    types: {} as {
      context: { id: number; sum: number; left: number };
      events: { type: "go"; first: number; size: number } | {
        type: "sum";
        sum: number;
      };
      input: number;
    },
    context: ({ input }) => ({ id: input, sum: 0, left: 10 }),
    initial: "adding",
    states: {
      adding: {
        always: { guard: ({ context }) => context.left === 0, target: "done" },
        on: {
          go: {
            actions: enqueueActions(({ context, event, enqueue }) => {
              const { first, size } = event;
              if (size === 1) enqueue.assign({ sum: first, left: 0 });
              else enqueue(() => branch(context.id, first, size / 10));
            }),
          },
          sum: {
            actions: assign(({ context, event }) => ({
              sum: context.sum + event.sum,
              left: context.left - 1,
            })),
          },
        },
      },
      done: {
        type: "final",
        entry: enqueueActions(({ context: { id, sum }, enqueue }) => {
          if (id === 0) return enqueue(() => report(sum));
          const parent = system.ref("sky", Math.floor((id - 1) / 10));
          enqueue.sendTo(parent, { type: "sum", sum });
        }),
      },
    },
  });
  system.define("sky", sky, [0]);
  return async () => {
    system.ref("sky", 0).send({ type: "go", first: 0, size: leaves });
    assert.equal(await sum, leaves * (leaves - 1) / 2);
  };
}

/** `sum` resolves after `count` calls of `report`. */
function reports(
  count: number,
): { sum: Promise<number>; report(value: number): void } {
  const { promise, resolve } = Promise.withResolvers<number>();
  let sum = 0, left = count;
  function report(value: number): void {
    sum += value;
    if (--left === 0) resolve(sum);
  }
  return { sum: promise, report };
}

/** Adds up the numbers that these actors keep. */
async function total(
  system: System,
  type: string,
  ids: readonly number[],
): Promise<number> {
  const asks = ids.map((id) => system.ask(type, id, { type: "get" }));
  return (await Promise.all(asks)).map(Number).reduce((a, b) => a + b);
}

function range(length: number): readonly number[] {
  return Array.from({ length }, (_, index) => index);
}

/** The generator of Park and Miller, as in `savina.erl`. */
function nextRandom(seed: number): number {
  return seed * 48_271 % 2_147_483_647;
}
