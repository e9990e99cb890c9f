/**
 * The operations that the meter counts. Each checks its result.
 *
 * @module
 */
import assert from "node:assert/strict";
import process from "node:process";
import { assign, createMachine, fromPromise, setup } from "xstate";
import {
  type Node,
  type NodeSettings,
  type Reply,
  reply,
  startNode,
} from "../../../mod.ts";
import { MemoryStore } from "../../../src/durable/mod.ts";

/** Runs operation number `n`. */
export type Operation = (n: number) => Promise<void>;

interface Load {
  /** What `start` gets: the URL of an empty database, or a free port for EPMD. */
  readonly needs: "database" | "port";
  /** Operations that are counted. Ten times as many precede them, while V8 compiles. */
  readonly window: number;
  /** The time that an operation stands for, in ms. */
  readonly ms: number;
  start(place: string): Promise<Operation>;
}

const common = {
  topologies: {},
  warnings: false,
  ...process.env["RECENT"] === "1" && { recent_events: true },
  ...process.env["RECENT"] === "details" && { recent_details: true },
};

/** Those that the load has started. */
export const nodes: Node[] = [];

async function newNode(settings: NodeSettings): Promise<Node> {
  const node = await startNode(settings);
  nodes.push(node);
  return node;
}

export const loads: Readonly<Record<string, Load>> = {
  /** Starts a durable machine with three steps, and waits for its result. */
  workflow: {
    needs: "database",
    window: 448,
    ms: 0.5,
    async start(store) {
      const node = await newNode({ ...common, durable: { store } });
      node.host("flow", flow);
      return async (n) => {
        const actor = node.actor("flow", `w${n}`);
        await actor.ask({ type: "start", value: n });
        const { context } = await actor.waitFor(({ status }) =>
          status === "done"
        );
        assert.equal(context.value, (n + 1) * 3 - 7);
      };
    },
  },
  /** Asks one of 1,000 durable counters. */
  counter: {
    needs: "database",
    window: 2_240,
    ms: 0.1,
    async start(store) {
      const node = await newNode({ ...common, durable: { store } });
      node.host("counter", counter);
      return counting(
        1_000,
        (key) => node.actor("counter", `k${key}`).ask(add),
      );
    },
  },
  /** Asks one of 100 counters on another node. Both nodes are counted. */
  named: {
    needs: "port",
    window: 6_400,
    ms: 0.02,
    start: (port) => named(port, add),
  },
  /** The same with an event that has seven values. */
  fields: {
    needs: "port",
    window: 6_400,
    ms: 0.02,
    start: (port) => named(port, order),
  },
  /** Like `named`, with an event that the counters ignore. */
  ignored: {
    needs: "port",
    window: 6_400,
    ms: 0.02,
    async start(port) {
      const [caller, callee] = await pair(port);
      callee.spawn("counter", counter);
      const actor = caller.actor("counter");
      return () =>
        assert.rejects(actor.ask({ type: "other" }), { code: "unhandled" });
    },
  },
  /** Like `named`, with keyed actors that have no store. */
  keyed: {
    needs: "port",
    window: 6_400,
    ms: 0.02,
    async start(port) {
      const [caller, callee] = await pair(port);
      callee.host("counter", counter, { store: false });
      const actors = Array.from(
        { length: 100 },
        (_, key) => caller.actor("counter", `k${key}`),
      );
      await actors[0]!.snapshot();
      return counting(actors.length, (key) => actors[key]!.ask(add));
    },
  },
  /** Asks one of 100 named counters on the caller's own node. */
  local: {
    needs: "port",
    window: 6_400,
    ms: 0.02,
    async start() {
      const node = await newNode(common);
      const actors = Array.from({ length: 100 }, (_, key) => {
        node.spawn(`k${key}`, counter);
        return node.actor(`k${key}`);
      });
      return counting(actors.length, (key) => actors[key]!.ask(add));
    },
  },
  /** Asks one of 100 saved counters on the caller's own node, where the step is the largest part of a call. */
  saved: {
    needs: "port",
    window: 6_400,
    ms: 0.02,
    async start() {
      const durable = { store: new MemoryStore() };
      const node = await newNode({ ...common, durable });
      node.host("counter", counter, { store: { everyMs: 1_000 } });
      const actors = Array.from(
        { length: 100 },
        (_, key) => node.actor("counter", `k${key}`),
      );
      const operation = counting(actors.length, (key) => actors[key]!.ask(add));
      // First events wait for their rows, which needs the time to pass.
      await Promise.all(actors.map((_, n) => operation(n)));
      return operation;
    },
  },
  /** Spawns a named counter, asks it once, and stops it. */
  spawn: {
    needs: "port",
    window: 640,
    ms: 0.2,
    async start() {
      const node = await newNode(common);
      return async (n) => {
        const actor = node.spawn(`k${n}`, counter);
        assert.equal(await actor.ask(add), 1);
        actor.stop();
      };
    },
  },
};

const add = { type: "add" } as const;

const order = {
  ...add,
  id: "order-48213",
  customer: "ada@example.com",
  cents: 12_950,
  isGift: false,
  address: { street: "12 Rook Lane", town: "Rookham", floor: 3 },
};

const counter = createMachine({
  types: { events: {} as { type: "add"; reply: Reply<number> } },
  context: { n: 0 },
  on: {
    add: {
      actions: [
        assign({ n: ({ context }) => context.n + 1 }),
        reply(({ context }) => context.n),
      ],
    },
  },
});

const steps: readonly ((value: number) => number)[] = [
  (n) => n + 1,
  (n) => n * 3,
  (n) => n - 7,
];

const flowSetup = setup({
  types: { context: {} as { value: number } },
  actors: {
    step: fromPromise<number, readonly [number, number]>((
      { input: [index, value] },
    ) => Promise.resolve(steps[index]!(value))),
  },
});

function step(index: number, target: string) {
  return flowSetup.createStateConfig({
    invoke: {
      src: "step",
      input: ({ context }) => [index, context.value],
      onDone: {
        target,
        actions: assign({ value: ({ event }) => event.output }),
      },
    },
  });
}

const flow = flowSetup.createMachine({
  context: { value: 0 },
  initial: "new",
  states: {
    new: {
      on: {
        start: {
          target: "first",
          actions: assign({ value: ({ event }) => event.value }),
        },
      },
    },
    first: step(0, "second"),
    second: step(1, "third"),
    third: step(2, "done"),
    done: { type: "final" },
  },
});

async function named(port: string, event: typeof add): Promise<Operation> {
  const [caller, callee] = await pair(port);
  const actors = Array.from({ length: 100 }, (_, key) => {
    callee.spawn(`k${key}`, counter);
    return caller.actor(`k${key}`);
  });
  return counting(actors.length, (key) => actors[key]!.ask(event));
}

/** No counter has two callers at once, so each reply is known. */
function counting(
  keys: number,
  ask: (key: number) => Promise<unknown>,
): Operation {
  const counts = Array<number>(keys).fill(0);
  const free = [...counts.keys()];
  return async () => {
    const key = free.shift()!;
    assert.equal(await ask(key), ++counts[key]!);
    free.push(key);
  };
}

/** Two nodes that are connected over loopback. */
async function pair(port: string): Promise<readonly [Node, Node]> {
  const start = (name: string): Promise<Node> =>
    newNode({
      name: `${name}@127.0.0.1`,
      ...common,
      distribution: { cookie: "meter", epmd_port: Number(port) },
    });
  const nodes = [await start("caller"), await start("callee")] as const;
  await nodes[0].connect(nodes[1].name);
  return nodes;
}
