/**
 * Simulated nodes that run one machine as any of the four kinds of actor.
 *
 * @module
 */
import {
  type DurableAskOptions,
  type Node,
  type NodeEvent,
  type NodeSettings,
  startNode,
} from "rookery";
import { type DurableStore, MemoryStore } from "rookery/durable";
import { type Simulation, simulation } from "rookery/sim";
import { type AnyEventObject, type AnyStateMachine, fromPromise } from "xstate";
import { mortalStore } from "../support/store_link.ts";
import { someOf } from "../support/sim_scenario.ts";

export type Kind = "named" | "keyed" | "saved" | "durable";

export const kinds: readonly Kind[] = ["named", "keyed", "saved", "durable"];

/** The kinds whose actors move to another node when theirs stops. */
export const movingKinds: readonly Kind[] = ["keyed", "saved", "durable"];

/** The kinds whose actors survive a kill of their node. */
export const storedKinds: readonly Kind[] = ["saved", "durable"];

/** What the tests use of a handle. Named, keyed and saved actors lack `enqueue` and `waiting`. */
export interface Actor {
  send(event: AnyEventObject): boolean;
  // deno-lint-ignore no-explicit-any
  ask(event: AnyEventObject, options?: DurableAskOptions): Promise<any>;
  // deno-lint-ignore no-explicit-any
  snapshot(): Promise<any>;
  enqueue(event: AnyEventObject): Promise<unknown>;
  waiting(): Promise<{ readonly postponed?: number; readonly text: string }>;
}

/** A database whose calls take real time. The simulated clock stands still while it works. */
export interface RealDatabase {
  /** Returns the store of a further node. */
  connect(): DurableStore;
  readonly isBusy: boolean;
  idle(): Promise<void>;
}

export interface ClusterOptions {
  readonly seed?: number;
  /** Default: one `MemoryStore` for all nodes. */
  readonly database?: RealDatabase | undefined;
  /** Wraps the store of each node. */
  readonly link?: (store: DurableStore, sim: Simulation) => DurableStore;
  readonly settings?: NodeSettings;
  /** Whether each node is told the running ones, which is cheaper than discovery. Default: only with `testKinds`. */
  readonly connectsDirectly?: boolean;
}

/** The time that nodes need to find each other, and to learn what the others host. */
const meetingMs = 5_000;

/** The name of the actor, or of its type. */
export const name = "desk";

export class Cluster implements AsyncDisposable {
  readonly kind: Kind;
  readonly sim: Simulation;
  readonly store: MemoryStore = new MemoryStore();
  /** What all nodes have published. */
  readonly events: NodeEvent[] = [];
  readonly #options: ClusterOptions;
  /** The address of each node that is neither stopped nor killed. */
  readonly #running = new Map<Node, string>();
  readonly #killed = new Map<string, Node>();
  #started = 0;

  constructor(kind: Kind, options: ClusterOptions = {}) {
    this.kind = kind;
    this.#options = options;
    // A real database stamps enqueued events with the real time, which must not lie in the simulation's future.
    const start = options.database && { startMs: Date.now() + 3_600_000 };
    this.sim = simulation({ seed: options.seed ?? 1, ...start });
  }

  /** Starts a host and a caller, and waits until they have met. `options` are those of `spawn` or `host`. */
  async run(
    machine: AnyStateMachine,
    options: object = {},
  ): Promise<{ host: Node; caller: Node; actor: Actor }> {
    const caller = await this.startCaller();
    const host = await this.startHost(machine, options);
    return { host, caller, actor: this.actorAt(caller) };
  }

  /** Starts a node that has the store. */
  start(
    settings: NodeSettings = {},
  ): Promise<Node> {
    return this.#start((address) => ({
      ...settings,
      durable: { store: this.#storeAt(address), ...settings.durable },
    }));
  }

  /** Starts a node without a store. */
  startCaller(): Promise<Node> {
    return this.#start(() => ({}));
  }

  /** Starts a node that runs the machine, and waits until it has met the others. */
  async startHost(
    machine: AnyStateMachine,
    options: object = {},
  ): Promise<Node> {
    const node = await this.start();
    this.host(node, machine, options);
    await this.meet();
    return node;
  }

  /** Spawns or hosts the machine, as the cluster's kind requires. */
  host(node: Node, machine: AnyStateMachine, options: object = {}): void {
    if (this.kind === "named") return void node.spawn(name, machine, options);
    const store = {
      keyed: { store: false as const },
      saved: { store: { everyMs: 20 } },
      durable: {},
    }[this.kind];
    node.host(name, machine, { ...store, ...options });
  }

  actorAt(node: Node, key: string = "1"): Actor {
    const handle =
      (this.kind === "named"
        ? node.actor(name)
        : node.actor(name, key)) as unknown as Actor;
    return {
      send: (event) => handle.send(event),
      ask: (event, options) => {
        const asked = handle.ask(event, options);
        // A test that fails leaves its asks behind, whose unhandled rejection would end all tests of the process.
        asked.catch(() => {});
        return asked;
      },
      snapshot: () => handle.snapshot(),
      enqueue: (event) => handle.enqueue(event),
      waiting: () => handle.waiting(),
    };
  }

  meet(): Promise<void> {
    return this.advance(meetingMs);
  }

  /** Stops all these nodes at the same time. */
  async stop(...nodes: readonly Node[]): Promise<void> {
    for (const node of nodes) this.#running.delete(node);
    await this.settle(Promise.all(nodes.map((node) => node.stop())));
  }

  kill(node: Node): void {
    const address = this.#running.get(node)!;
    this.#running.delete(node);
    this.#killed.set(address, node);
    this.sim.network.host(address).kill();
  }

  async advance(ms: number): Promise<void> {
    await this.#advanceUntil(() => false, ms);
  }

  /** Advances the clock until the promise settles, by two minutes at most. */
  async settle<Value>(promise: Promise<Value>): Promise<Value> {
    let isSettled = false;
    const note = () => isSettled = true;
    promise.then(note, note);
    await this.#advanceUntil(() => isSettled, 120_000);
    if (!isSettled) throw new Error("The promise never settled");
    return await promise;
  }

  /** Settles all calls, and returns the reply or the error code of each. */
  outcomes(calls: readonly Promise<unknown>[]): Promise<unknown[]> {
    return this.settle(Promise.all(calls.map(outcomeOf)));
  }

  // deno-lint-ignore no-explicit-any
  async contextOf(actor: Actor): Promise<any> {
    return (await this.settle(actor.snapshot())).context;
  }

  sleep(ms: number): Promise<void> {
    return new Promise((wake) => this.sim.clock.setTimeout(wake, ms));
  }

  /** The logic of an `invoke` that takes so long. */
  work(ms: number): ReturnType<typeof fromPromise<void>> {
    return fromPromise(() => this.sleep(ms));
  }

  /** The reason of each message that a node has reported as dropped. */
  get dropped(): readonly string[] {
    return this.events.flatMap((event) =>
      event.type === "message_dropped"
        ? Array<string>(event.count).fill(event.reason)
        : []
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const stops = [...this.#running.keys()].map((node) => node.stop());
    await this.settle(Promise.all(stops));
  }

  async #advanceUntil(isDone: () => boolean, limitMs: number): Promise<void> {
    const { database } = this.#options, { clock } = this.sim;
    const endMs = clock.nowMs() + limitMs;
    const pauses = () => isDone() || database?.isBusy === true;
    while (await clock.runUntilAsync(pauses, endMs - clock.nowMs())) {
      if (isDone()) return;
      // A node that stops would otherwise take the clock for abandoned after 20 ms, and give up its handover.
      clock.isAdvancing = () => true;
      await database!.idle();
      Reflect.deleteProperty(clock, "isAdvancing");
    }
  }

  async #start(
    settingsAt: (address: string) => NodeSettings,
  ): Promise<Node> {
    const address = `10.0.0.${++this.#started}`;
    const settings = {
      distribution: { cookie: "test" },
      ...this.#options.connectsDirectly && {
        topologies: {},
        name: `node${this.#started}@${address}`,
        distribution: {
          cookie: "test",
          connect: [...this.#running.keys()].map(({ name }) => name),
        },
      },
      warnings: false,
      ...this.#options.settings,
      ...settingsAt(address),
    };
    const node = await this.settle(
      startNode(settings, this.sim.host(address)),
    );
    this.#running.set(node, address);
    node.events.subscribe((event) => {
      if (!this.#killed.has(address)) this.events.push(event);
    });
    return node;
  }

  #storeAt(address: string): DurableStore {
    const { database, link } = this.#options;
    const store = database?.connect() ?? this.store;
    return mortalStore(
      link?.(store, this.sim) ?? store,
      () => !this.#killed.has(address),
    );
  }
}

/** A `link` whose appends take so long. It changes the store itself, so it suits only one node with a store. */
export function slowAppends(ms: number): NonNullable<ClusterOptions["link"]> {
  return (store, { clock }) => {
    const append = store.append.bind(store);
    return Object.assign(store, {
      append: async (...given: Parameters<typeof append>) => {
        await new Promise<void>((end) => clock.setTimeout(end, ms));
        return await append(...given);
      },
    });
  };
}

/** Resolves to the reply of a call. If it fails, resolves to the error's code, or else to its name. */
export function outcomeOf(call: Promise<unknown>): Promise<unknown> {
  return call.catch((error) =>
    typeof error.code === "string" ? error.code : error.name
  );
}

/** Declares a test for each of these kinds, of which the gate takes one. Each test gets a cluster without nodes. */
export function testKinds(
  some: readonly Kind[],
  sentence: string,
  test: (cluster: Cluster) => Promise<void>,
  options?: ClusterOptions,
): void {
  for (const kind of someOf(sentence, some)) {
    Deno.test(`${sentence} (${kind})`, async () => {
      await using cluster = new Cluster(kind, {
        connectsDirectly: true,
        ...options,
      });
      await test(cluster);
    });
  }
}

/** The numbers from 1 to `last`. */
export function upTo(last: number): number[] {
  return Array.from({ length: last }, (_, at) => at + 1);
}
