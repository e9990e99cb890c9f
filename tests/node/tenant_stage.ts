/**
 * The stage for tests of tenants: nodes with one machine that calls user code at every place, and a record of the
 * `AsyncLocalStorage` that each place has seen.
 *
 * `startNode` runs as "node", `host` and `spawn` as "host", and the clock advances as "stranger".
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any -- one machine serves as every kind of actor
import assert from "node:assert/strict";
import { AsyncLocalStorage, AsyncResource } from "node:async_hooks";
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
import { nodeOf, postpone, reply, startNode } from "../../mod.ts";
import { fromSteps, MemoryStore } from "../../src/durable/mod.ts";
import { simulation } from "../../src/sim/mod.ts";
import { intercepted } from "../support/store_link.ts";
import { migrating } from "../support/migrations.ts";

export const kinds = ["named", "keyed", "saved", "durable"] as const;
export type Kind = typeof kinds[number];

export const tenant: AsyncLocalStorage<string> = new AsyncLocalStorage();
export const tenants: readonly string[] = ["ann", "bob", "cy"];

/** The keys, or the names, of the actors. */
export const keys: readonly string[] = ["a", "b", "c", "dan"];

/** Makes a call for each tenant, in one turn of the event loop. */
export function asEach(call: (by: string) => unknown): Promise<any[]> {
  return Promise.all(tenants.map((by) => tenant.run(by, call, by)));
}

/** A simulation whose timers keep the async context in which they were set, as real timers do. */
export function simulationWithContexts(
  seed = 1,
): ReturnType<typeof simulation> {
  const sim = simulation({ seed }),
    set = sim.clock.setTimeout.bind(sim.clock);
  sim.clock.setTimeout = (fire, ms) => set(AsyncResource.bind(fire), ms);
  return sim;
}

export class Stage {
  readonly kind: Kind;
  readonly #memory = new MemoryStore();
  /** The values that each place has seen. */
  readonly seen: Map<string, Set<unknown>> = new Map();
  /** The `sendBack` of each running callback. */
  readonly emitters: Set<(event: any) => void> = new Set();
  /** Undefined on the real clock and network. */
  readonly #sim: ReturnType<typeof simulation> | undefined;
  readonly #nodes: any[] = [];
  readonly #index = { one: () => this.note("index") && 1 };
  readonly #failed = new Set<string>();
  /** The sleeps on the real clock, whose timers must have fired when the test ends. */
  readonly #sleeps: Promise<void>[] = [];

  /** Without a seed, it uses the real clock and network. */
  constructor(kind: Kind, seed?: number) {
    this.kind = kind;
    if (seed !== undefined) this.#sim = simulationWithContexts(seed);
  }

  /** Notes what a place sees now. */
  note(place: string): true {
    this.seen.set(
      place,
      (this.seen.get(place) ?? new Set()).add(tenant.getStore()),
    );
    return true;
  }

  /** Asserts that each of these places, separated by commas, was reached. No place may have seen anything but the host's value. */
  expect(places: string): void {
    const value = this.kind === "named" ? "node" : "host";
    const all = new Set([...places.split(", "), ...this.seen.keys()]);
    assert.deepEqual(
      Object.fromEntries(
        [...all].map((it) => [it, [...this.seen.get(it) ?? []]]),
      ),
      Object.fromEntries([...all].map((it) => [it, [value]])),
    );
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

  /** Starts a node that runs the machine. */
  async ready(options?: object, settings?: object): Promise<any> {
    const node = await this.start(settings);
    this.host(node, options);
    await this.wait(this.#sim ? 3_000 : 0);
    return node;
  }

  /** Starts a node.  */
  async start(
    settings: object = {},
  ): Promise<any> {
    const store = intercepted(this.#memory, (call, key) => {
      return /^(append|load|read|find|addL)/.test(String(key))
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
      return node;
    }));
  }

  /** Hosts the machine as the type `shop`, or spawns it under each key. */
  host(node: any, options: object = {}, version = "1"): void {
    const machine = this.machine(version);
    const validate = (value: any) => this.note("accepts") && { value };
    const accepts = { "~standard": { version: 1, vendor: "trial", validate } };
    const hooks = {
      accepts,
      input: (key: string) => this.note("input") && { key },
      migrate: migrating((state: any) => this.note("migrate") && state),
    };
    const intensity = { restarts: 1_000, withinMs: 1 };
    const ofKind = {
      keyed: { store: false, intensity },
      saved: {
        store: { everyMs: 50 },
        idleMs: 2_000,
        keysMax: 3,
        index: this.#index,
      },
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
      for (const key of keys) {
        node.spawn(key, machine, {
          accepts,
          input: { key },
          intensity,
          ...options,
        });
      }
    });
  }

  machine(version: string): AnyStateMachine {
    const noting = (place: string) => (_?: unknown) => this.note(place);
    const last = assign(({ event }: any) => ({
      last: event.by ?? event.output,
    }));
    const idOf = ({ event }: any) => event.id;
    return createMachine({
      version,
      context: ({ input }: any) => input,
      entry: noting("entry"),
      initial: "open",
      states: {
        open: { on: { close: "closed" } },
        closed: {
          on: {
            open: "open",
            add: { ...postpone, guard: noting("guard of a postponed event") },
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
            enqueue.raise(
              { type: "ring", by, ms, fails, loops },
              { delay: ms, id },
            )
          ),
        },
        ring: {
          actions: enqueueActions(({ enqueue, event }: any) => {
            const { by } = event;
            this.note("timer");
            if (event.fails) this.#failOnce(by);
            enqueue(() => this.note("action"));
            if (event.loops) enqueue.raise(event, { delay: event.ms });
            else {
              enqueue.spawnChild("work", {
                id: `after ${by}`,
                input: { by },
              });
            }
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
          actions: noting("failure"),
        },
        noop: { actions() {} },
        // As a job does that takes its tenant from its input.
        enter: { actions: ({ event }: any) => tenant.enterWith(event.by) },
        // As a scheduler does, which starts a job for each of its tenants.
        impersonate: {
          actions: ({ self, event: { by } }: any) =>
            tenant.run(by, () => {
              const node = nodeOf(self);
              this.actor(node, "dan").send({ type: "add", by });
            }),
        },
        crash: { actions: assign(() => JSON.parse("{")) },
      },
    } as any, { actors: this.#work() });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const node of this.#nodes) await this.settle(node.stop());
    for (const sleep of this.#sleeps) await sleep;
  }

  #work(): any {
    const job = (place: string) =>
      fromPromise(async ({ input: { by, ms = 10 }, signal }: any) => {
        this.note(place);
        signal.addEventListener(
          "abort",
          () => this.note(`abort of ${place}`),
        );
        tenant.enterWith(by);
        await this.#sleep(ms);
        return by;
      });
    return {
      work: job("promise"),
      limited: job("limited job"),
      timed: job("timed job"),
      flaky: fromPromise(async ({ input: { by } }: any) => {
        this.note("retried job");
        this.#failOnce(by);
        return await by;
      }),
      steps: fromSteps(async ({ step, input: { by, ms = 1 } }: any) => {
        for (const name of ["one", "two"]) {
          await step(
            name,
            () => this.note("workflow step") && this.#sleep(ms),
          );
        }
        return by;
      }),
      callback: fromCallback(({ input, receive, sendBack }: any) => {
        const { by } = input;
        this.note("callback");
        // As an emitter does that all requests share.
        this.emitters.add(sendBack);
        receive((event: any) => {
          this.note("receive");
          sendBack({ type: "pong", by: event.by });
        });
        void this.#sleep(200).then(() => sendBack({ type: "tick", by }));
        return () => this.note("cleanup") && this.emitters.delete(sendBack);
      }),
    };
  }

  #durableOptions(): object {
    const retryIf = () => this.note("retryIf");
    const priority = () => this.note("priority") && 0;
    const work = {
      limited: { concurrency: 1, priority },
      flaky: { attempts: 2, pauseMs: 100, retryIf },
      timed: { timeoutMs: 50, attempts: 1 },
    };
    return { work, index: this.#index };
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
