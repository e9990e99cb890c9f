/**
 * The stage for tests of tenants: nodes with one machine that calls user code at every place, and a record of the
 * `AsyncLocalStorage` that each place has seen.
 *
 * `startNode` runs as "node", `host` and `spawn` as "host", and the clock advances as "stranger".
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any -- one machine serves as every kind of actor
import { AsyncResource } from "node:async_hooks";
import { setTimeout as pause } from "node:timers/promises";
import {
  type AnyStateMachine,
  assign,
  createMachine,
  emit,
  enqueueActions,
  fromCallback,
  fromPromise,
  sendTo,
  stopChild,
} from "xstate";
import { postpone, reply, startNode } from "../../mod.ts";
import { fromSteps, MemoryStore } from "../../src/durable/mod.ts";
import { simulation } from "../../src/sim/mod.ts";
import { intercepted } from "../support/store_link.ts";
import { type Kind, tenant } from "./tenants.ts";

export const tenants: readonly string[] = ["ann", "bob", "cy"];

/** Whose values a place has seen: those of its own caller, of the start, of another caller, or none at all. */
export type Verdict = "own" | "start" | "foreign" | "none";

/** Makes a call for each tenant, in one turn of the event loop. */
export function asEach(call: (by: string) => unknown): Promise<any[]> {
  return Promise.all(tenants.map((by) => tenant.run(by, call, by)));
}

/** A simulation whose timers keep the async context in which they were set, as real timers do. */
export function simulationWithContexts(): ReturnType<typeof simulation> {
  const sim = simulation({ seed: 1 }),
    set = sim.clock.setTimeout.bind(sim.clock);
  sim.clock.setTimeout = (fire, ms) => set(AsyncResource.bind(fire), ms);
  return sim;
}

export class Stage {
  readonly kind: Kind;
  readonly memory: MemoryStore = new MemoryStore();
  /** By place. */
  readonly verdicts: Map<string, Set<Verdict>> = new Map();
  /** Places count only while this is set. */
  isWatching = false;
  /** Who causes what has no event of its own, such as a load. Default: the tenant that has the key's name. */
  cause: string | undefined;
  /** These places then set their tenant with `enterWith`, as a job does that takes its tenant from its input. */
  entering: readonly string[] = [];
  /** Undefined on the real clock and network. */
  readonly #sim: ReturnType<typeof simulation> | undefined;
  readonly #nodes: any[] = [];
  readonly #failed = new Set<string>();
  /** The sleeps on the real clock, whose timers must have fired when the test ends. */
  readonly #sleeps: Promise<void>[] = [];

  constructor(kind: Kind, isReal: boolean) {
    this.kind = kind;
    if (!isReal) this.#sim = simulationWithContexts();
  }

  /** Notes what a place sees now. The values of any of the `owners` count as its own. */
  note(place: string, ...owners: (string | undefined)[]): true {
    if (!this.isWatching) return true;
    const saw = tenant.getStore(),
      verdicts = this.verdicts.get(place) ?? new Set();
    if (saw === undefined) verdicts.add("none");
    else if (saw === "node" || saw === "host") verdicts.add("start");
    else verdicts.add(owners.includes(saw) ? "own" : "foreign");
    this.verdicts.set(place, verdicts);
    if (this.entering.includes(place) && owners[0]) tenant.enterWith(owners[0]);
    return true;
  }

  async wait(ms: number): Promise<void> {
    await tenant.run(
      "stranger",
      () => this.#sim?.advanceAsync(ms) ?? pause(ms),
    );
  }

  settle(work: unknown): Promise<any> {
    const promise = Promise.resolve(work);
    return tenant.run("stranger", () => this.#sim?.settle(promise) ?? promise);
  }

  actor(node: any, key = "a"): any {
    return this.kind === "named" ? node.actor(key) : node.actor("shop", key);
  }

  /** Asks as the tenant `by`, and names that tenant in the event. */
  ask(node: any, by: string, event: object, key = "a"): Promise<unknown> {
    return this.settle(
      tenant.run(by, () => this.actor(node, key).ask({ ...event, by })),
    );
  }

  /** Lets another tenant keep the node busy for `ms`, on a key of its own. */
  async keepBusy(node: any, ms: number, everyMs: number): Promise<void> {
    const actor = this.actor(node, "dan"),
      method = this.kind === "durable" ? "enqueue" : "ask";
    for (let at = 0; at < ms; at += everyMs) {
      await this.settle(
        tenant.run("dan", () => actor[method]({ type: "noop", by: "dan" })),
      );
      await this.wait(everyMs);
    }
  }

  /** Starts a node that runs the machine, and begins to watch. */
  async ready(options?: object, settings?: object): Promise<any> {
    const node = await this.start(settings);
    this.host(node, options);
    await this.wait(this.#sim ? 3_000 : 0);
    this.isWatching = true;
    return node;
  }

  /** Starts a node. `setUp` runs in the same call of `run` as `startNode`. */
  async start(
    settings: object = {},
    setUp?: (node: any) => void,
  ): Promise<any> {
    const store = intercepted(this.memory, (call, key, given) => {
      const method = String(key);
      this.#noteStoreCall(method, given);
      return /^(append|load|read|find|addL)/.test(method)
        ? this.#sleep(2).then(call)
        : call();
    });
    const address = `10.0.0.${this.#nodes.length + 1}`;
    const all = {
      name: `n@${address}`,
      topologies: {},
      warnings: false,
      durable: { store },
      ...settings,
    };
    const world = this.#sim?.host(address);
    return await this.settle(tenant.run("node", async () => {
      const node = await startNode(all, world);
      this.#nodes.push(node);
      setUp?.(node);
      return node;
    }));
  }

  /** Hosts the machine as the type `shop`, or spawns it under each key that the scenes use. */
  host(node: any, options: object = {}, version = "1"): void {
    const machine = this.machine(version);
    const validate = (value: any) =>
      this.note("accepts", value.by) && { value };
    const accepts = { "~standard": { version: 1, vendor: "trial", validate } };
    const hooks = {
      accepts,
      input: (key: string) => this.note("input", this.cause ?? key) && { key },
      migrate: (state: any) =>
        this.note("migrate", this.cause ?? state.context.key) && state,
    };
    const ofKind = {
      keyed: { store: false },
      saved: { store: { everyMs: 50 }, idleMs: 60_000 },
      durable: this.#durableOptions(),
    };
    tenant.run("host", () => {
      if (this.kind !== "named") {
        return node.host("shop", machine, {
          ...hooks,
          ...ofKind[this.kind],
          ...options,
        });
      }
      for (const key of ["a", "dan", ...tenants]) {
        node.spawn(key, machine, { accepts, input: { key }, ...options });
      }
    });
  }

  machine(version: string): AnyStateMachine {
    const noting = (place: string) => ({ event }: any) =>
      this.note(place, event.by ?? event.output);
    const last = assign(({ event }: any) => ({
      last: event.by ?? event.output,
    }));
    const idOf = ({ event }: any) => event.id;
    return createMachine({
      version,
      context: ({ input }: any) => input,
      entry: ({ context }: any) =>
        this.note("entry", this.cause ?? context.key),
      initial: "open",
      states: {
        open: { on: { close: "closed" } },
        closed: {
          on: {
            open: "open",
            add: postpone,
            start: postpone,
            later: postpone,
            crash: postpone,
          },
        },
      },
      on: {
        add: {
          guard: noting("guard"),
          actions: [
            assign((given: any) =>
              noting("assign")(given) && { last: given.event.by }
            ),
            noting("action"),
            emit({ type: "added" }),
            (given: any) =>
              this.#sleep(1).then(() => noting("async action")(given)),
          ],
        },
        start: {
          actions: [
            last,
            enqueueActions(({ enqueue, event }: any) =>
              enqueue.spawnChild(event.src, {
                id: event.id ?? event.by,
                input: { by: event.by, ms: event.ms },
              })
            ),
          ],
        },
        cancel: { actions: stopChild(idOf) },
        ping: {
          actions: [
            last,
            sendTo(idOf, ({ event: { type, by } }: any) => ({ type, by })),
          ],
        },
        pong: { actions: [last, noting("answer of a callback")] },
        tick: { actions: [last, noting("event from a callback")] },
        later: {
          actions: enqueueActions((
            { enqueue, event: { by, ms, fails, loops, id } }: any,
          ) =>
            enqueue.raise({ type: "ring", by, ms, fails, loops }, {
              delay: ms,
              id,
            })
          ),
        },
        ring: {
          actions: enqueueActions(({ enqueue, event }: any) => {
            const { by } = event;
            this.note("timer", by);
            if (event.fails) this.#failOnce(by);
            enqueue(() => this.note("action", by));
            if (event.loops) enqueue.raise(event, { delay: event.ms });
            else {enqueue.spawnChild("work", {
                id: `after ${by}`,
                input: { by },
              });}
          }),
        },
        wait: {
          actions: assign(({ event }: any) => ({ waiter: event.reply })),
        },
        answer: {
          actions: [
            reply(noting("late answer"), {
              to: ({ context }: any) => context.waiter,
            }),
            assign({ waiter: undefined }),
          ],
        },
        "xstate.done.actor.*": { actions: [last, noting("result")] },
        "xstate.error.actor.*": {
          actions: ({ event }: any) => this.note("failure", event.actorId),
        },
        noop: { actions() {} },
        crash: { actions: assign(() => JSON.parse("{")) },
        crashNow: { actions: assign(() => JSON.parse("{")) },
      },
    } as any, { actors: this.#work() });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.isWatching = false;
    for (const node of this.#nodes) await this.settle(node.stop());
    for (const sleep of this.#sleeps) await sleep;
  }

  #work(): any {
    const job = (place: string) =>
      fromPromise(async ({ input: { by, ms = 10 }, signal }: any) => {
        this.note(place, by);
        signal.addEventListener(
          "abort",
          () => this.note(`abort of ${place}`, this.cause ?? by),
        );
        await this.#sleep(ms);
        return by;
      });
    return {
      work: job("promise"),
      limited: job("limited job"),
      timed: job("timed job"),
      flaky: fromPromise(async ({ input: { by } }: any) => {
        this.note("retried job", by);
        this.#failOnce(by);
        return await by;
      }),
      steps: fromSteps(async ({ step, input: { by, ms = 1 } }: any) => {
        for (const name of ["one", "two"]) {
          await step(
            name,
            () => this.note("workflow step", by) && this.#sleep(ms),
          );
        }
        return by;
      }),
      callback: fromCallback(({ input, receive, sendBack }: any) => {
        const by = this.cause ?? input.by;
        this.note("callback", by);
        receive((event: any) => {
          this.note("receive", event.by);
          sendBack({ type: "pong", by: event.by });
        });
        void this.#sleep(200).then(() => sendBack({ type: "tick", by }));
        return () => this.note("cleanup", this.cause ?? by);
      }),
    };
  }

  #durableOptions(): object {
    const retryIf = (error: Error) => this.note("retryIf", error.message);
    const priority = ({ input }: any) => this.note("priority", input.by) && 0;
    const last = ({ context }: any) =>
      this.note("index", context.last ?? this.cause ?? context.key) && 1;
    const work = {
      limited: { concurrency: 1, priority },
      flaky: { attempts: 2, pauseMs: 100_000, retryIf },
      timed: { timeoutMs: 50, attempts: 1 },
    };
    return { work, index: { last } };
  }

  /** A call that names one key belongs to the tenant of that key. A list belongs to its caller, and any other call to nobody. */
  #noteStoreCall(method: string, given: unknown[]): void {
    if (/^(list|count)/.test(method)) {
      return void this.note("store.list", this.cause);
    }
    const text = JSON.stringify(
      given,
      (_, value) => typeof value === "bigint" ? 0 : value,
    );
    const [key, ...others] = new Set(text.match(/(?<="shop\/)\w+/g));
    const place = /^(append|load)$/.test(method) ? method : "other";
    this.note(`store.${place}`, others.length === 0 ? key : undefined);
  }

  #failOnce(by: string): void {
    if (this.#failed.has(by)) return;
    this.#failed.add(by);
    throw new Error(by);
  }

  #sleep(ms: number): Promise<void> {
    const clock = this.#sim?.clock;
    if (clock) return new Promise((resolve) => clock.setTimeout(resolve, ms));
    const sleep = pause(ms);
    this.#sleeps.push(sleep);
    return sleep;
  }
}
