/**
 * Simulated hosts with one processor each, which share a store whose commits take time, and nodes that call them.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import { fromHandlers, type NodeEvent, startNode } from "rookery";
import { MemoryStore } from "rookery/durable";
import { SeededRandom, simulation } from "rookery/sim";
import { slowHost } from "../support/slow_host.ts";
import { type Fault, intercepted } from "../support/store_link.ts";
import { outcomeOf } from "./cluster.ts";

export class DurableCluster {
  readonly sim;
  readonly events: NodeEvent[] = [];
  /** How long each commit takes. */
  commitMs: number;
  commits = 0;
  /** Decides what happens to the next commit of the host at this address. */
  fault: (address: string) => Fault | undefined = () => undefined;
  readonly #store = new MemoryStore();
  readonly #random;
  #nodes = 0;

  constructor({ seed = 1, commitMs = 0, delayMs = 1 } = {}) {
    const conditions = { delayMsMin: delayMs / 2, delayMsMax: delayMs };
    this.sim = simulation({ seed, conditions });
    this.#random = new SeededRandom(seed);
    this.commitMs = commitMs;
  }

  now = () => this.sim.clock.nowMs();

  sleep = (ms: number) =>
    new Promise<void>((wake) => this.sim.clock.setTimeout(wake, ms));

  /** A random number between 0 and 1, without both. */
  chance = () => this.#random.next() || 0.5;

  async startHost() {
    const address = `10.0.0.${++this.#nodes}`;
    const { world, compute } = slowHost(this.sim, address, 0, true);
    const offsetMs = world.clock.nowMs() - this.now();
    const store = intercepted(this.#store, async (call, method, [appends]) => {
      if (method !== "append" || (appends as []).length === 0) return call();
      this.commits++;
      // The commit begins when the steps before it have ended.
      const ms = world.clock.nowMs() - offsetMs - this.now() + this.commitMs;
      if (this.commitMs > 0) await this.sleep(ms);
      return (this.fault(address) ?? ((call) => call()))(call);
    });
    const node = await this.#start({ durable: { store } }, world);
    return { node, compute, clock: world.clock, address };
  }

  /** Starts a node without the store. Its date is an hour ahead. */
  startFront() {
    const world = this.sim.host(`10.0.0.${++this.#nodes}`);
    world.clock.aheadMs = 3_600_000;
    return this.#start({}, world);
  }

  /** Starts a host of the type `shop` and a front. Returns the front's handle for the key `hot`, once that has answered. */
  async startShop(stepMs: number, options = {}) {
    const host = await this.startHost(), front = await this.startFront();
    host.node.host("shop", this.shop(host.compute, stepMs), options);
    return { host, front, hot: await this.reach(front) };
  }

  async reach(front: any, key = "hot") {
    await this.sim.advanceAsync(3_000);
    const handle = front.actor("shop", key);
    await this.sim.settle(handle.ask({ type: "look" }));
    return handle;
  }

  /** The event `cpu` computes for so long, and `work` awaits as long. Both add `n` to the context, and reply with its position. */
  shop(compute: (ms: number) => void, stepMs: number) {
    const sleep = this.sleep;
    return fromHandlers({
      context: { sold: "", count: 0 },
      handlers: {
        look: ({ context }) => context.sold.split(" ").slice(1).map(Number),
        cpu({ context }, { n }: { n: number }) {
          compute(stepMs);
          context.sold += ` ${n}`;
          return context.count++;
        },
      },
      work: {
        async work({ context }, { n }: { n: number }) {
          await sleep(stepMs);
          context.sold += ` ${n}`;
          return context.count++;
        },
      },
    });
  }

  /** Calls `ask` at random times. Resolves once all calls have ended. */
  async rush(
    perSecond: number,
    forMs: number,
    ask: (n: number) => Promise<unknown>,
  ) {
    const calls: Promise<Call>[] = [], startMs = this.now();
    for (
      let ms = 0;
      ms < forMs;
      ms += -Math.log(this.chance()) * 1e3 / perSecond
    ) {
      const n = calls.length, atMs = ms;
      calls.push(
        this.sleep(ms).then(async () => {
          const outcome = await outcomeOf(ask(n));
          return { n, atMs, outcome, tookMs: this.now() - startMs - atMs };
        }),
      );
    }
    await this.sim.advanceAsync(forMs);
    return await this.sim.settle(Promise.all(calls));
  }

  #start(more: object, world: any): Promise<any> {
    const settings = { distribution: { cookie: "test" }, warnings: false };
    const note = (event: NodeEvent) => void this.events.push(event);
    return this.sim.settle(startNode({ ...settings, ...more }, world, note));
  }
}

export interface Call {
  readonly n: number;
  readonly atMs: number;
  readonly outcome: string;
  readonly tookMs: number;
}
