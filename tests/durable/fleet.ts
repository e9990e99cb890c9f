/**
 * Whole nodes on a simulated clock that share a store, with jobs that count their runs.
 *
 * @module
 */
import { type NodeEvent, type NodeSettings, reply, startNode } from "rookery";
import { type DurableStore, MemoryStore } from "rookery/durable";
import { simulation } from "rookery/sim";
import {
  type AnyEventObject,
  assign,
  createMachine,
  enqueueActions,
  fromCallback,
  fromPromise,
} from "xstate";
import { connecting } from "../support/sim_distribution.ts";
import { intercepted, mortalStore } from "../support/store_link.ts";

export const counter = createMachine({
  context: { n: 0, text: "" },
  on: {
    add: {
      actions: [
        assign({ n: ({ context }) => context.n + 1 }),
        reply(({ context }) => context.n as never),
      ],
    },
    echo: {
      actions: reply(({ event }) => (event as AnyEventObject).text as never),
    },
    keep: { actions: assign({ text: ({ event }) => event.text }) },
    tell: {
      actions: enqueueActions(({ event, enqueue }) => {
        const { to, event: sent } = event as AnyEventObject;
        for (const ref of to) enqueue.sendTo(ref, sent);
      }),
    },
  },
});

export function keysUpTo(count: number): string[] {
  return Array.from({ length: count }, (_, key) => `${key}`);
}

export type FleetNode = Awaited<ReturnType<Fleet["start"]>>;

export class Fleet {
  readonly sim = simulation({ seed: 1 });
  readonly store: DurableStore;
  /** The keys of the jobs, once for each start. */
  readonly runs: string[] = [];
  /** Calls of the store, by method. */
  calls: Record<string | symbol, number> = {};
  /** Callbacks that run now. */
  listening = 0;
  /** Called when a job starts, with a function that ends its process. */
  onStart = (_key: string, _kill: () => void): void => {};
  readonly #isConnected: boolean;
  #started = 0;

  constructor(isConnected = false, store: DurableStore = new MemoryStore()) {
    this.#isConnected = isConnected;
    this.store = store;
  }

  async start(
    { hosts = true, lease_ms = 5_000, ...settings }: NodeSettings & {
      hosts?: boolean;
      lease_ms?: number;
    } = {},
  ) {
    const { sim } = this;
    const address = `10.0.0.${++this.#started}`;
    const world = sim.host(address);
    const events: NodeEvent[] = [];
    const link = {
      isUp: true,
      fails: (_method: unknown, _given: unknown[]): boolean => false,
    };
    const failing = intercepted(this.store, (call, method, given) => {
      this.calls[method] = (this.calls[method] ?? 0) + 1;
      return link.fails(method, given)
        ? Promise.reject(new Error("disk full"))
        : call();
    });
    const node = await sim.settle(startNode(
      {
        ...this.#isConnected
          ? { ...connecting(), name: `n@${address}` }
          : { topologies: {}, name: "same@name" },
        durable: { store: mortalStore(failing, () => link.isUp), lease_ms },
        ...settings,
      },
      world,
      (event) => events.push(event),
    ));
    const kill = () => {
      link.isUp = false;
      sim.network.host(address).kill();
    };
    const work = fromPromise<void, { key: string; ms: number }>(
      ({ input: { key, ms } }) => {
        if (link.isUp) {
          this.runs.push(key);
          this.onStart(key, kill);
        }
        return new Promise((resolve) => world.clock.setTimeout(resolve, ms));
      },
    );
    const listen = fromCallback(() => {
      this.listening++;
      return () => this.listening--;
    });
    const step = (onDone: string) => ({
      invoke: {
        src: work,
        input: ({ context }: { context: unknown }) => context,
        onDone,
      },
    });
    const job = createMachine({
      context: ({ input }) => ({ key: input, ms: 0, notes: 0 }),
      initial: "idle",
      on: {
        note: {
          actions: assign({ notes: ({ context }) => context.notes + 1 }),
        },
      },
      states: {
        idle: {
          exit: assign({ ms: ({ event }) => event.ms ?? 0 }),
          on: {
            go: "working",
            twice: "preparing",
            later: "waiting",
            listen: "listening",
          },
        },
        waiting: { after: { 60_000: "working" } },
        preparing: step("working"),
        working: step("finished"),
        listening: { invoke: { src: listen } },
        finished: {},
      },
    });
    if (hosts) {
      node.host("job", job, { input: (key) => key });
      node.host("counter", counter);
    }
    return {
      node,
      link,
      kill,
      clock: world.clock,
      reported: (type: NodeEvent["type"]) =>
        events.filter((event) => event.type === type),
      /** Sends an event to so many jobs. */
      jobs: (count: number, ms: number, type = "go") =>
        sim.settle(
          Promise.all(
            keysUpTo(count).map((key) =>
              node.actor("job", key).ask({ type, ms })
            ),
          ),
        ),
    };
  }

  /** Starts nodes, and lets them find each other. */
  async several(count: number, settings?: { lease_ms: number }) {
    const all = [];
    while (all.length < count) all.push(await this.start(settings));
    await this.pass(6_000);
    return all as [typeof all[0], typeof all[0], ...typeof all];
  }

  pass(ms: number): Promise<void> {
    return this.sim.advanceAsync(ms);
  }

  /** Simulated time until a condition holds, in ms. */
  async until(holds: () => boolean, limitMs = 60_000): Promise<number> {
    const startMs = this.sim.clock.nowMs();
    if (!await this.sim.clock.runUntilAsync(holds, limitMs)) {
      throw new Error(`Never: ${holds}`);
    }
    return this.sim.clock.nowMs() - startMs;
  }

  /** Simulated time until a promise resolves, in ms. */
  async time(work: Promise<unknown>): Promise<number> {
    const startMs = this.sim.clock.nowMs();
    await this.sim.settle(work);
    return this.sim.clock.nowMs() - startMs;
  }

  async finished(): Promise<number> {
    return (await this.store.counts("job")).find(({ value }) =>
      value === "finished"
    )?.count ?? 0;
  }
}
