/**
 * Creates, retries, limits, schedules and indexes on the nodes of `model_cluster.ts`, and checks what the guide promises.
 *
 * @module
 */
import { effectId, now } from "rookery/durable";
import {
  type AnyStateMachine,
  assign,
  enqueueActions,
  fromCallback,
  fromPromise,
  setup,
} from "xstate";
import {
  ModelCluster,
  type Mutation,
  type Process,
  type Weather,
} from "./model_cluster.ts";
import { turnChecker } from "./model_turns.ts";
import { sendBack } from "./send_back.ts";
import type { TestNode, TypeOptions } from "./world.ts";

interface Input {
  /** Unique to the call of `create`. */
  readonly call: number;
  readonly tenant: number;
  readonly failures: number;
  readonly listens: boolean;
}

interface Attempt extends Input {
  readonly id: string;
  readonly lease: string;
  readonly atMs: number;
  isOver: boolean;
}

const KEYS = 24, STEPS = 50, ATTEMPTS = 3, TICK_MS = 5_000;
const limits = { concurrency: 3, rate: { count: 4, perMs: 2_000 } };
const tenantLimits = { concurrency: 2, rate: { count: 2, perMs: 1_500 } };

/** The limit of `ship`, for which replicas reserve places, and the most runs of it that one event asks for. */
const SHIPS = 8, BURST = 4;

/** Returns what went wrong in the run of a seed. */
export function applicationViolationsOf(
  seed: number,
  mutation: Mutation = (store) => store,
  weather: Weather = seed % 3 === 0 ? "mild" : "rough",
): Promise<readonly string[]> {
  return new Run(seed, mutation, weather).violations();
}

class Run {
  readonly #cluster: ModelCluster;
  readonly #attempts: Attempt[] = [];
  readonly #ships: { readonly lease: string; isOver: boolean }[] = [];
  /** By call of `create`. */
  readonly #existed = new Map<number, boolean>();
  /** Whether nodes that start now have the index. */
  #isIndexed = false;

  constructor(seed: number, mutation: Mutation, weather: Weather) {
    this.#cluster = new ModelCluster(
      seed,
      weather,
      mutation,
      (process) => this.#newMachine(process),
      () => this.#options(),
    );
    this.#cluster.onCall = turnChecker(this.#cluster);
  }

  async violations(): Promise<readonly string[]> {
    const cluster = this.#cluster;
    for (let step = 0; step < STEPS; step++) {
      this.#isIndexed = step > 10;
      cluster.disturb();
      const node = cluster.anyNode();
      // Any call may time out, or find no actor.
      if (node) this.#act(node, step).catch(() => {});
      if (node) this.#ship(node, step).catch(() => {});
      await cluster.clock.advanceAsync(cluster.below(600));
    }
    if (cluster.nodes.some(({ host }) => !host.types.get("m")!.index)) {
      cluster.crashAll();
    }
    this.#expect(await cluster.calmDown(), "the nodes are never idle");
    cluster.crashAll();
    this.#checkHistory();
    await this.#checkActors();
    return cluster.wrong;
  }

  async #act(node: TestNode, call: number): Promise<void> {
    const cluster = this.#cluster, to = `m/${cluster.below(KEYS)}`;
    if (cluster.happens(0.15)) {
      return void await node.ask(to, { type: "TOUCH" });
    }
    const input: Input = {
      call,
      tenant: cluster.below(3),
      failures: cluster.below(ATTEMPTS + 1),
      listens: cluster.happens(0.3),
    };
    const answer = await node.call(to, {
      control: "create",
      input: JSON.stringify(input),
    });
    this.#existed.set(call, (answer as { existed: boolean }).existed);
    if (!cluster.happens(0.3)) return;
    // It ends after the first half minute of the simulation.
    const set = {
      name: "tick",
      cron: "0-30/5 0 0 1 1 * 2025",
      zone: "UTC",
      event: '{"type":"TICK"}',
    };
    await Promise.all(
      cluster.nodes.map((each) => each.call(to, { control: "schedules", set })),
    );
  }

  /** Calm stretches let replicas reserve places, and bursts exceed the limit. */
  async #ship(node: TestNode, step: number): Promise<void> {
    const cluster = this.#cluster, isBurst = step % 16 > 12;
    for (let left = 2; left > 0; left--) {
      const count = isBurst ? BURST : 1, ms = isBurst ? 900 : 100;
      const to = `m/${cluster.below(Math.min(KEYS, step + 1))}`;
      node.ask(to, { type: "SHIP", count, ms }).catch(() => {});
      await cluster.wait(cluster.below(200));
    }
  }

  #expect(holds: boolean, problem: string): void {
    if (!holds) this.#cluster.wrong.push(problem);
  }

  #started(attempt: Attempt): void {
    const { endedLeases } = this.#cluster;
    const own = this.#attempts.filter(({ call }) => call === attempt.call);
    this.#attempts.push(attempt);
    this.#expect(
      own.every(({ id }) => id === attempt.id),
      "attempts had different ids",
    );
    this.#expect(
      !endedLeases.has(attempt.lease),
      "work started under an ended lease",
    );
    const ofTenant = this.#attempts.filter(({ tenant }) =>
      tenant === attempt.tenant
    );
    for (
      const [all, { concurrency, rate }] of [
        [this.#attempts, limits],
        [ofTenant, tenantLimits],
      ] as const
    ) {
      const running = all.filter(({ isOver, lease }) =>
        !isOver && !endedLeases.has(lease)
      );
      const recent = all.filter(({ atMs }) => atMs > attempt.atMs - rate.perMs);
      this.#expect(running.length <= concurrency, "too much work ran at once");
      this.#expect(recent.length <= rate.count, "work started too often");
    }
  }

  /** Each stored move of a schedule is one occurrence. */
  #checkHistory(): void {
    for (
      const [id, appends] of Map.groupBy(this.#cluster.accepted, ({ id }) => id)
    ) {
      const records = appends.map(({ state }) => JSON.parse(state));
      const planned = [
        ...new Set<number>(
          records.flatMap(({ bookkeeping }) =>
            bookkeeping.schedules?.[0].nextAtMs ?? []
          ),
        ),
      ];
      const ticks: number[] = records.at(-1).machine?.snapshot.context.ticks ??
        [];
      this.#expect(
        ticks.length === planned.length,
        `${id}: ${planned.length} occurrences, ${ticks.length} events`,
      );
      this.#expect(
        planned.every((atMs, at) => atMs % TICK_MS === 0 && ticks[at]! >= atMs),
        `${id}: an occurrence was early`,
      );
    }
  }

  async #checkActors(): Promise<void> {
    const { store, endedLeases } = this.#cluster;
    const creators = new Set<number>();
    for (const { id, value, status } of await store.list({ limit: KEYS })) {
      const { call, failures, touches } =
        JSON.parse((await store.load(id))!.state).machine.snapshot.context;
      creators.add(call);
      const own = this.#attempts.filter((attempt) => attempt.call === call);
      const needed = Math.min(failures + 1, ATTEMPTS);
      const lost =
        new Set(own.map(({ lease }) => lease)).intersection(endedLeases).size;
      this.#expect(
        own.length >= needed && own.length <= needed + lost,
        `${id}: ${own.length} attempts`,
      );
      this.#expect(
        status === "active" &&
          value === (failures < ATTEMPTS ? "paid" : "failed"),
        `${id} is ${status} in ${value}`,
      );
      const found = await store.list({
        limit: KEYS,
        terms: { touches: `${touches}` },
      });
      this.#expect(
        found.some((row) => row.id === id),
        `${id} is missing in the index`,
      );
    }
    for (const [call, existed] of this.#existed) {
      this.#expect(
        creators.has(call) !== existed,
        `create ${call} got the wrong answer`,
      );
    }
  }

  #options(): TypeOptions {
    const perKey = {
      ...tenantLimits,
      key: ({ input }: { input: unknown }) => (input as Input).tenant,
    };
    return {
      requireCreate: true,
      work: {
        pay: { attempts: ATTEMPTS, pauseMs: 300, ...limits, perKey },
        ship: { concurrency: SHIPS, priority: ({ context }) => context.tenant },
      },
      ...(this.#isIndexed &&
        { index: { touches: ({ context }) => context.touches } }),
    };
  }

  #newMachine(process: Process): AnyStateMachine {
    const pay = fromPromise<void, Input>(async ({ input, self }) => {
      const cluster = this.#cluster, lease = process.node.replica.lease.id;
      const before =
        this.#attempts.filter(({ call }) => call === input.call).length;
      const attempt = {
        ...input,
        id: effectId(self),
        lease,
        atMs: now(self),
        isOver: false,
      };
      this.#started(attempt);
      // Neither event may clear the attempts, or start the work again.
      const type = input.call % 2 ? "TOUCH" : "BAD";
      sendBack(self, { type });
      await cluster.wait(cluster.below(2_000));
      attempt.isOver = true;
      if (
        before < input.failures || input.failures === ATTEMPTS
      ) throw new Error("504");
    });
    const ship = fromPromise<void, number>(async ({ input, signal }) => {
      const { endedLeases } = this.#cluster;
      const run = { lease: process.node.replica.lease.id, isOver: false };
      this.#ships.push(run);
      const running = this.#ships.filter(({ isOver, lease }) =>
        !isOver && !endedLeases.has(lease)
      );
      this.#expect(running.length <= SHIPS, "too many ships ran at once");
      signal.onabort = () => run.isOver = true;
      await this.#cluster.wait(input);
      run.isOver = true;
    });
    return setup({
      types: {
        input: {} as Input,
        context: {} as Input & { touches: number; ticks: number[] },
      },
      actors: { pay, ship, listen: fromCallback(() => {}) },
    }).createMachine({
      id: "m",
      context: ({ input }) => ({ ...input, touches: 0, ticks: [] }),
      on: {
        TOUCH: {
          actions: assign({ touches: ({ context }) => context.touches + 1 }),
        },
        SHIP: {
          actions: enqueueActions(({ event: { count, ms }, enqueue }) => {
            for (let at = 0; at < count; at++) {
              enqueue.spawnChild("ship", { input: ms });
            }
          }),
        },
        BAD: {
          actions: assign(() => {
            throw new Error("bad");
          }),
        },
        TICK: {
          actions: assign({
            ticks: ({ context }) => [...context.ticks, now()],
          }),
        },
      },
      initial: "paying",
      states: {
        paying: {
          invoke: {
            src: "pay",
            input: ({ context }) => context,
            onDone: "paid",
            onError: "failed",
          },
          initial: "free",
          states: {
            free: {
              always: {
                guard: ({ context }) => context.listens,
                target: "held",
              },
            },
            held: { invoke: { src: "listen" } },
          },
        },
        paid: {},
        failed: {},
      },
    });
  }
}
