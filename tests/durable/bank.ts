/**
 * An account, orders whose work deposits into it with an id, and simulated nodes on one store to run them.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import { nodeOf, postpone, reply, startNode } from "rookery";
import { effectId, fromSteps, MemoryStore } from "rookery/durable";
import { simulation } from "rookery/sim";
import { assign, createMachine, fromPromise } from "xstate";
import { mortalStore } from "../support/store_link.ts";

export const DAY_MS = 24 * 3_600_000;

const book = assign(({ context, event }: any) => ({
  cents: context.cents + event.cents,
}));
const balance = ({ context }: any) => context.cents;
const keepCaller = assign(({ event }: any) => ({ caller: event.reply }));
const answerCaller = (reply as any)(balance, {
  to: ({ context }: any) => context.caller,
});

/** Each answers a deposit with the new balance. `notes` only makes the state larger. */
export const accounts = {
  "answers at once": createMachine({
    context: ({ input }: any) => ({ cents: 0, notes: input }),
    on: { deposit: { actions: [book, reply(balance)] } },
  } as any),
  "postpones deposits": createMachine({
    context: ({ input }: any) => ({ cents: 0, notes: input }),
    initial: "idle",
    states: {
      idle: {
        on: { deposit: { target: "resting", actions: [book, reply(balance)] } },
      },
      resting: { after: { 5: "idle" }, on: { deposit: postpone } },
    },
  } as any),
  "postpones deposits and answers late": createMachine({
    context: ({ input }: any) => ({ cents: 0, notes: input }),
    initial: "idle",
    states: {
      idle: {
        on: { deposit: { target: "booking", actions: [book, keepCaller] } },
      },
      booking: {
        after: { 5: { target: "idle", actions: answerCaller } },
        on: { deposit: postpone },
      },
    },
  } as any),
};

/** `deposited` gets the account's answer, before the order has stored that its work is done. */
export function orders(deposited: (order: any, answer: number) => unknown) {
  async function deposit(self: any, order: any, id: string): Promise<void> {
    const event = { type: "deposit", cents: order.cents };
    const account: any = nodeOf(self).actor("account", "shop");
    await deposited(order, await account.ask(event, { id }));
  }
  const orderWith = (src: any) =>
    createMachine({
      context: ({ input }: any) => input,
      initial: "paying",
      states: {
        paying: {
          invoke: { src, input: ({ context }: any) => context, onDone: "paid" },
        },
        paid: { type: "final" },
      },
    } as any);
  const stepWith = (idOf: (id: string) => string) =>
    orderWith(
      fromSteps(({ self, input, step }) =>
        step("deposit", ({ id }) => deposit(self, input, idOf(id)))
      ),
    );
  const promiseWith = (idOf: (id: string) => string) =>
    orderWith(
      fromPromise(({ self, input }) =>
        deposit(self, input, idOf(effectId(self)))
      ),
    );
  return {
    "its effectId": promiseWith((id) => id),
    "a text with its effectId": promiseWith((id) => `${id} deposit`),
    "the id of its step": stepWith((id) => id),
    // The word ends with a letter that is a hex digit too.
    "a text with the id of its step": stepWith((id) => `charge${id}`),
  };
}

export class Bank implements AsyncDisposable {
  readonly sim: ReturnType<typeof simulation>;
  readonly store = new MemoryStore();
  /** The nodes that run, by their number. */
  readonly #nodes = new Map<number, { node: any; isUp: boolean }>();

  constructor(seed = 1) {
    this.sim = simulation({ seed });
  }

  /** Starts a node on the host with this number. `link` can make its store slow. */
  async start(
    n: number,
    settings: object = {},
    link: (store: any) => any = (store) => store,
  ): Promise<any> {
    const own = { node: undefined as any, isUp: true };
    const store = mortalStore(link(this.store), () => own.isUp);
    const all = { topologies: {}, warnings: false, ...settings };
    own.node = await this.sim.settle(
      startNode({ ...all, durable: { store } }, this.sim.host(`10.0.0.${n}`)),
    );
    this.#nodes.set(n, own);
    return own.node;
  }

  kill(n: number): void {
    this.#nodes.get(n)!.isUp = false;
    this.#nodes.delete(n);
    this.sim.network.host(`10.0.0.${n}`).kill();
  }

  async stop(n: number): Promise<void> {
    await this.sim.settle(this.#nodes.get(n)!.node.stop());
    this.#nodes.delete(n);
  }

  /** Makes an account forget all ids that only its latest 256 would keep. */
  async crowd(account: any, name = "other"): Promise<void> {
    for (let round = 0; round < 8; round++) {
      await this.sim.settle(Promise.all(Array.from(
        { length: 50 },
        (_, n) =>
          account.ask(
            { type: "deposit", cents: 0 },
            { id: `${name} ${round} ${n}` },
          ),
      )));
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const n of [...this.#nodes.keys()]) await this.stop(n);
  }
}
