/**
 * A shop whose callers keep their tenant in an `AsyncLocalStorage`. Each event also names its tenant, and each part of a step notes
 * which one it sees.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any -- one machine serves as every kind of actor
import { AsyncLocalStorage } from "node:async_hooks";
import {
  type AnyStateMachine,
  createMachine,
  enqueueActions,
  fromCallback,
  fromPromise,
  sendTo,
} from "xstate";
import { type Node, nodeOf, startNode } from "../../mod.ts";
import { fromDurable, MemoryStore } from "../../src/durable/mod.ts";
import { simulation } from "../../src/sim/mod.ts";
import { delayBy, intercepted } from "../support/store_link.ts";

export const kinds = ["named", "keyed", "saved", "durable"] as const;
export type Kind = typeof kinds[number];

export const tenant: AsyncLocalStorage<string> = new AsyncLocalStorage();

export interface Sighting {
  readonly part: string;
  readonly by: string;
  readonly saw: string | undefined;
  readonly node: string;
}

export class Shop {
  readonly sim: ReturnType<typeof simulation>;
  readonly seen: Sighting[] = [];
  /** How long each call of the store takes. */
  storeMs = 3;
  workMs = 10;
  readonly #store = new MemoryStore();
  readonly #nodes: Node[] = [];

  constructor(seed: number) {
    this.sim = simulation({ seed });
  }

  /** The parts of steps that haven't seen their own tenant. */
  get wrong(): readonly Sighting[] {
    return this.seen.filter(({ by, saw }) => saw !== by);
  }

  count(part: string): number {
    return this.seen.filter((each) => each.part === part).length;
  }

  async start(settings: object = { topologies: {} }): Promise<Node> {
    const { sim } = this;
    const store = intercepted(
      this.#store,
      (call) => delayBy(sim.clock, this.storeMs)(call),
    );
    const host = sim.host(`10.0.0.${this.#nodes.length + 1}`);
    const node = await sim.settle(
      startNode({ ...settings, warnings: false, durable: { store } }, host),
    );
    this.#nodes.push(node);
    return node;
  }

  /** Simulated timers run in the context of the code that advances the clock. So anything that a timer continues sees a stranger. */
  advance(ms: number): Promise<unknown> {
    return tenant.run("stranger", () => this.sim.advanceAsync(ms));
  }

  /** Runs the actors of a kind, with the keys `a` and `b` if they are named. */
  host(node: Node, kind: Kind): void {
    const machine = this.#machine(node);
    tenant.run("host", () => {
      if (kind === "named") {
        const intensity = { restarts: 1, withinMs: 100 };
        for (const name of ["a", "b"]) {
          node.spawn(name, machine, { groups: ["all"], intensity });
        }
      } else if (kind === "keyed") node.host(kind, machine, { store: false });
      else if (kind === "saved") {
        node.host(kind, machine, { store: { everyMs: 50 }, idleMs: 1_000 });
      } else {
        const work = {
          limited: { concurrency: 1 },
          flaky: { attempts: 2, pauseMs: 20 },
        };
        node.host(kind, machine, { work });
        node.host("parcel", this.#parcel(node));
      }
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const node of this.#nodes) await this.sim.settle(node.stop());
  }

  #note({ name }: Node, part: string, by: string): true {
    this.seen.push({ part, by, saw: tenant.getStore(), node: name });
    return true;
  }

  #parcel(node: Node): AnyStateMachine {
    return createMachine({
      context: ({ input }: any) => ({ by: input }),
      entry: ({ context }: any) => this.#note(node, "child", context.by),
      initial: "sent",
      states: { sent: { type: "final" } },
      output: ({ context }: any) => context.by,
    });
  }

  #machine(node: Node): AnyStateMachine {
    const noting = (part: string) => ({ event }: any) =>
      this.#note(node, part, event.by ?? event.output);
    const work = async ({ input }: any): Promise<string> => {
      this.#note(node, "work", input);
      await delayBy(this.sim.clock, this.workMs)(() => Promise.resolve());
      return input;
    };
    const failed = new Set<string>();
    const flaky = (given: any): Promise<string> => {
      if (failed.has(given.input)) return work(given);
      failed.add(given.input);
      return Promise.reject(new Error("try again"));
    };
    const echo = fromCallback(({ receive, sendBack }) =>
      receive((event) => sendBack({ ...event, type: "add" }))
    );
    const next = ({ self, event }: any) =>
      actorOf(nodeOf(self), event.kind, event.key);
    return createMachine({
      invoke: { id: "echo", src: "echo" },
      on: {
        add: { guard: noting("guard"), actions: noting("action") },
        echo: {
          actions: sendTo(
            "echo",
            ({ event }: any) => ({ type: "ping", by: event.by }),
          ),
        },
        start: {
          actions: enqueueActions(({ enqueue, event: { src, by } }: any) =>
            enqueue.spawnChild(src, { id: by, input: by })
          ),
        },
        "xstate.done.actor.*": { actions: noting("result") },
        forward: {
          actions: sendTo(
            (given) => next(given).ref,
            ({ event }: any) => ({ type: "add", by: event.by }),
          ),
        },
        // As a scheduler does, which starts a job for each of its tenants.
        impersonate: {
          actions: (given) => {
            const by = `${given.event.by}'s customer`;
            tenant.run(by, () => next(given).send({ type: "echo", by }));
          },
        },
        crash: { actions: () => JSON.parse("{") },
      },
    }, {
      actors: {
        echo,
        work: fromPromise(work),
        limited: fromPromise(work),
        flaky: fromPromise(flaky),
        parcel: fromDurable("parcel"),
      },
    });
  }
}

export function actorOf(
  node: Pick<Node, "actor">,
  kind: Kind,
  key: string,
): any {
  return kind === "named" ? node.actor(key) : node.actor(kind, key);
}
