/**
 * Small applications whose users arrive at random times.
 *
 * @module
 */
import {
  type AnyActorLogic,
  type AnyStateMachine,
  assign,
  createMachine,
  fromPromise,
  setup,
} from "xstate";
import { reply } from "rookery";
import { MemoryStore, type WorkPolicy } from "rookery/durable";
import { serve } from "rookery/serve";
import { intercepted } from "../support/store_link.ts";
import { A, durable, hosting, ignore, room, Scene } from "./scene.ts";

/** What happens when an incident begins, before each scrape, and at the repair. */
export interface Script {
  begin?(): unknown;
  each?(scrape: number): unknown;
  repair?(): unknown;
}

export type Build = (s: Traffic) => Promise<Script | void>;

export class Traffic extends Scene {
  readonly repaired: PromiseWithResolvers<void> = Promise.withResolvers();
  visits = 0;
  #state: number;

  constructor(seed = 1) {
    super(seed);
    this.#state = seed * 7_919 + 104_729;
  }

  /** Apart from the simulation's randomness, so that a change of Rookery doesn't move the users. */
  random(): number {
    this.#state = this.#state * 48_271 % 2_147_483_647;
    return this.#state / 2_147_483_647;
  }

  /** A visit may fail. */
  async users(perMinute: number, visit: (n: number) => unknown): Promise<void> {
    for (let n = 0; n < 100_000; n++) {
      await this.pause(
        Math.ceil(-Math.log(this.random()) * 60_000 / perMinute),
      );
      this.visits++;
      Promise.resolve(visit(n)).catch(ignore);
    }
  }

  /** A call that hangs during the incident. */
  async hang(): Promise<void> {
    if (this.isBroken) await this.repaired.promise;
  }
}

export const add = { type: "add" } as const;

export function bug(): never {
  throw new TypeError("Cannot read properties of undefined (reading 'price')");
}

/** Calls `check` in the step for `add`, and answers `get`. */
export function onAdd(
  check: (event: { n?: number }) => unknown,
): AnyStateMachine {
  return createMachine({
    on: {
      add: { actions: assign(({ event }) => ({ last: check(Object(event)) })) },
      get: { actions: reply(() => 1 as never) as never },
    },
  });
}

export function buggy(s: Scene): AnyStateMachine {
  return onAdd(() => s.isBroken && bug());
}

/** As in the guides, the last failure goes to `onError`. */
export function payment(charge: AnyActorLogic): AnyStateMachine {
  return setup({ actors: { charge } }).createMachine({
    context: ({ input }) => ({ n: input }),
    initial: "paying",
    states: {
      paying: {
        invoke: {
          src: "charge",
          input: ({ context }: { context: { n?: unknown } }) => context.n,
          onDone: "paid",
          onError: "failed",
        },
      },
      paid: { type: "final" },
      failed: { type: "final" },
    },
  });
}

export type Bank = (s: Traffic, order: number) => unknown;

export function shop(
  perMinute: number,
  bank: Bank,
  policy?: WorkPolicy,
): Build {
  return async (s) => {
    const node = await s.start(A, durable());
    const charge = fromPromise<unknown, number>(({ input }) =>
      s.pause(200).then(() => bank(s, input))
    );
    node.host(
      "order",
      payment(charge),
      policy ? { work: { charge: policy } } : {},
    );
    s.users(perMinute, (n) => node.actor("order", `${n}`).create(n));
  };
}

/** A shop with any logic as its work, which also suits saved actors. */
export function working(
  logic: (s: Traffic) => AnyActorLogic,
  options: object = {},
): Build {
  return async (s) => {
    const node = await s.start(A, durable());
    node.host("order", payment(logic(s)), options);
    s.users(10, (n) => node.actor("order", `${n}`).ask({ type: "begin" }));
  };
}

/** Users call `method` with `add`, on so many durable carts. */
export function carts(
  method: "ask" | "enqueue",
  machine: (s: Traffic) => AnyStateMachine,
  keys: number = Infinity,
): Build {
  return async (s) => {
    const node = await s.start(A, durable());
    node.host("cart", machine(s));
    s.users(
      10,
      (n) => node.actor("cart", `${n % keys}`)[method]({ ...add, n }),
    );
  };
}

interface Site {
  readonly machine?: AnyStateMachine;
  readonly identify?: () => string | undefined;
  readonly authorize?: () => Promise<boolean>;
  readonly view?: () => object;
}

/** Browsers post to saved boards. */
export function site(given: (s: Traffic) => Site, perMinute = 20): Build {
  return async (s) => {
    const node = await s.start(A, durable());
    const {
      identify = ({ headers }: Request) => headers.get("x-user"),
      machine = room,
      ...hooks
    } = given(s);
    node.host("board", machine, hosting.saved);
    const board = {
      events: ["add"],
      authorize: () => true,
      view: () => ({}),
      ...hooks,
    };
    const api = serve(node, { board } as never, {
      identify,
      clock: s.sim.host(A).clock,
    });
    s.users(perMinute, (n) =>
      api(
        new Request("http://localhost/api/ask", {
          method: "POST",
          headers: {
            "content-type": "application/json",
            "x-user": `user${n % 25}`,
          },
          body: JSON.stringify({ type: "board", key: `${n % 10}`, event: add }),
        }),
      ));
  };
}

/** During the incident, each call of the store first waits for `before`. */
export function database(
  before: (s: Traffic, method: string) => unknown,
): Build {
  return async (s) => {
    const store = intercepted(new MemoryStore(), (call, method) => {
      const name = String(method);
      if (!s.isBroken || /^(watch|listen|on)/.test(name)) return call();
      return Promise.resolve().then(() => before(s, name)).then(call);
    });
    const node = await s.start(A, durable(store));
    node.host("cart", room);
    s.users(20, (n) => node.actor("cart", `${n}`).ask(add));
  };
}

export const town = {
  overlays: { town: { symmetric_key: "32 random characters, not a word" } },
} as const;
