/**
 * An XState program for browser tests: one actor of each kind, and a pool of any size.
 *
 * @module
 */
import {
  createMachine,
  fromCallback,
  fromObservable,
  fromPromise,
  fromTransition,
} from "xstate";
import {
  type InspectOptions,
  inspectSystem,
} from "../../../src/inspector/mod.ts";
import {
  type AnyRef,
  childOf,
  type ChildSpec,
  fromPort,
  type Logic,
  membersOf,
  pool,
  type PoolEvent,
  startTree,
  supervisor,
  type Tree,
} from "../../../src/otp/mod.ts";
import type { TreeClock } from "../../../src/otp/tree.ts";

/** A lamp that crashes on the event `hit`. */
const lamp: Logic = createMachine({
  id: "lamp",
  initial: "off",
  context: { presses: 0 },
  states: {
    off: { tags: "waiting", on: { press: "on" } },
    on: { tags: "healthy", on: { press: "off" } },
  },
  on: {
    hit: {
      actions: () => {
        const cause = new Error("glass is brittle");
        throw new Error("the bulb broke", { cause });
      },
    },
  },
});

/** A radio with nested and parallel states, a history state, a delay and a final state. */
const radio: Logic = createMachine({
  id: "radio",
  initial: "off",
  states: {
    off: { on: { power: "on.last", scrap: "scrapped" } },
    on: {
      type: "parallel",
      on: { power: "off" },
      states: {
        band: {
          initial: "fm",
          states: {
            fm: {
              initial: "mono",
              on: { band: "am" },
              states: {
                mono: { on: { better: "stereo" } },
                stereo: { on: { worse: "mono" } },
              },
            },
            am: { on: { band: "fm" } },
          },
        },
        alarm: {
          initial: "unset",
          states: {
            unset: { on: { alarm: "set" } },
            set: { tags: "waiting", after: { 3_600_000: "ringing" } },
            ringing: { on: { alarm: "unset" } },
          },
        },
        last: { type: "history", history: "deep" },
      },
    },
    scrapped: { type: "final" },
  },
});

/** The children of the program besides the pool, one of each kind. */
const commonChildren: readonly ChildSpec[] = [
  { id: "lamp", logic: lamp },
  { id: "radio", logic: radio, restart: "transient" },
  {
    id: "rooms",
    logic: supervisor({
      id: "rooms",
      strategy: "rest_for_one",
      children: [{ id: "kitchen", logic: lamp }, { id: "cellar", logic: lamp }],
    }),
  },
  {
    id: "socket",
    logic: fromPort(() => ({ receive() {}, [Symbol.dispose]() {} })),
  },
  {
    id: "download",
    logic: fromPromise(() => new Promise<never>(() => {})),
    restart: "temporary",
  },
  { id: "bell", logic: fromCallback(() => () => {}) },
  {
    id: "weather",
    logic: fromObservable(() => ({
      subscribe: () => ({ unsubscribe() {} }),
    })),
  },
  { id: "sum", logic: fromTransition((sum: number) => sum + 1, 0) },
];

interface ProgramOptions extends Partial<InspectOptions> {
  /** Number of lamps in the pool. Default: 0, without a pool. */
  readonly poolSize?: number;
  /** Further actors. */
  readonly actors?: readonly ChildSpec[];
  /** Port. Default: a free one. */
  readonly port?: number;
  /** Clock of its actors. */
  readonly treeClock?: TreeClock;
}

/** A running program with an inspector. */
export class Program implements AsyncDisposable {
  readonly tree: Tree;
  readonly port: number;
  /** Address of its page, ending in `/`. */
  readonly address: string;
  readonly #server: Deno.HttpServer<Deno.NetAddr>;
  readonly #handler: ReturnType<typeof inspectSystem>;

  constructor(options: ProgramOptions = {}) {
    const { poolSize = 0, actors = [], port = 0, treeClock, ...more } = options;
    const children = poolSize === 0 ? [...commonChildren, ...actors] : [
      ...commonChildren,
      ...actors,
      { id: "lamps", logic: pool({ logic: lamp, restart: "permanent" }) },
    ];
    const logic = supervisor({
      id: "house",
      strategy: "one_for_one",
      intensity: { restarts: 100, withinMs: 1_000 },
      children,
    });
    this.tree = startTree(logic, treeClock && { clock: treeClock });
    for (let number = 0; number < poolSize; number++) {
      const id = `lamp${number}`;
      this.sendToPool({ type: "pool.start", id, input: undefined });
    }
    this.#handler = inspectSystem(this.tree.root, {
      title: "house",
      token: false,
      ...more,
    });
    this.#server = Deno.serve(
      { hostname: "127.0.0.1", port, onListen() {} },
      this.#handler,
    );
    this.port = this.#server.addr.port;
    this.address = `http://127.0.0.1:${this.port}/`;
  }

  /** The actor at this path. */
  at(path: string): AnyRef {
    let ref: AnyRef | undefined = this.tree.root;
    for (const id of path.split("/")) {
      const here: AnyRef = ref!;
      ref = childOf(here, id) ?? membersOf(here)?.get(id);
      if (!ref) throw new Error(`There is no actor at ${path}`);
    }
    return ref;
  }

  /** Sends an event to the pool. */
  sendToPool(event: PoolEvent<unknown, unknown>): void {
    childOf(this.tree.root, "lamps")!.send(event);
  }

  /** Sends an event to a member of the pool. */
  sendToMember(number: number, event: { readonly type: string }): void {
    this.sendToPool({ type: "pool.send", id: `lamp${number}`, event });
  }

  /** Stops the program and its server. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#handler.close();
    await this.#server.shutdown();
    this.tree.stop();
  }
}
