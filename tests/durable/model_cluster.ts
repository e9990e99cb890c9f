/**
 * The nodes of the model, and what goes wrong for them. They run the production code below `startNode`; a seed reproduces
 * every run.
 *
 * @module
 */
import type { AnyStateMachine } from "xstate";
import type { Batch, Outcome } from "../../src/durable/format/message.ts";
import { DataRefused } from "../../src/durable/store/append_rows.ts";
import type { MemoryStore } from "../../src/durable/store/memory/memory_store.ts";
import type { Append, DurableStore } from "../../src/ports/store.ts";
import type { Clock } from "../../src/ports/world.ts";
import { VirtualClock } from "../../src/sim/mod.ts";
import { RewindingStore, Rewound } from "./rewinding_store.ts";
import {
  intercepted,
  mortalClock,
  mortalStore,
  TestNode,
  type TypeOptions,
} from "./world.ts";

/** Breaks a safety rule in the store that a node sees, to check that the model notices. */
export interface Mutation {
  (store: MemoryStore, past?: RewindingStore): DurableStore;
  /** Changes the store once more, between its failures and the node. */
  readonly afterFailures?: (store: MemoryStore) => DurableStore;
}

/**
 * - `mild`: nodes join, stop, stall briefly and lack connections, and the store fails for all of them. No lease may be lost.
 * - `rough`: nodes also crash, stall for long and lose the store alone, and any call may be late, fail or lose its answer.
 */
export type Weather = "mild" | "rough";

export interface Process {
  node: TestNode;
  isUp: boolean;
  /** Whether it has stopped with enough time to finish its work. */
  isDrained?: boolean;
  stalledUntilMs: number;
  cutUntilMs: number;
}

const names = ["a", "b", "c"];
const LEASE_MS = 5_000;

export class ModelCluster {
  readonly clock = new VirtualClock();
  readonly past = new RewindingStore();
  readonly accepted: Append[] = [];
  readonly endedLeases = new Set<string>();
  /** Those of them whose process had the time to finish its work. */
  readonly drainedLeases = new Set<string>();
  readonly wrong: string[] = [];
  readonly weather: Weather;
  /** Called with each call that the store has performed. */
  onCall = (_method: unknown, _given: unknown[], _result: unknown): void => {};
  readonly #mutation: Mutation;
  readonly #options: () => TypeOptions;
  readonly #machineFor: (process: Process) => AnyStateMachine;
  readonly #processes = new Map<string, Process>();
  /** The nodes that each node believes to be connected. */
  readonly #views = new Map<string, readonly string[]>();
  readonly #renewals = new Map<string, { atMs: number; process: Process }>();
  #state: number;
  #started = 0;
  #outageUntilMs = 0;
  #constraintUntilMs = 0;
  /** Stalls and outages in a row would add up to more than a lease. */
  #quietUntilMs = 0;
  /** Whether nothing fails any more. */
  #isCalm = false;

  constructor(
    seed: number,
    weather: Weather,
    mutation: Mutation,
    machineFor: (process: Process) => AnyStateMachine,
    options: () => TypeOptions = () => ({}),
  ) {
    this.#options = options;
    this.#state = seed;
    this.weather = weather;
    this.#mutation = mutation;
    this.#machineFor = machineFor;
    this.#start("a");
    this.#start("b");
    void this.wait(this.below(10_000)).then(() => this.#start("c"));
  }

  get store(): MemoryStore {
    return this.past.present;
  }

  /** The fault "the store goes back": it loses its latest writes. The nodes must use a `connection` of `past`. */
  goBack(writes: number): void {
    this.past.goBack(writes);
    this.accepted.splice(0, Infinity, ...this.past.accepted);
  }

  get nodes(): readonly TestNode[] {
    return [...this.#processes.values()].map(({ node }) => node);
  }

  anyNode(): TestNode | undefined {
    return this.nodes[this.below(this.#processes.size)];
  }

  /** A random whole number (mulberry32). */
  below(limit: number): number {
    const state = this.#state = (this.#state + 0x6d2b79f5) | 0;
    let mixed = Math.imul(state ^ (state >>> 15), 1 | state);
    mixed = (mixed + Math.imul(mixed ^ (mixed >>> 7), 61 | mixed)) ^ mixed;
    return Math.floor(((mixed ^ (mixed >>> 14)) >>> 0) / 2 ** 32 * limit);
  }

  happens(probability: number): boolean {
    return !this.#isCalm && this.below(1_000) < probability * 1_000;
  }

  wait(ms: number): Promise<void> {
    return new Promise((resolve) => this.clock.setTimeout(resolve, ms));
  }

  disturb(): void {
    for (const name of names) {
      if (this.happens(0.1)) {
        this.#views.set(
          name,
          names.filter(() => this.happens(0.5)),
        );
      }
    }
    const name = names[this.below(names.length)]!;
    const process = this.#processes.get(name);
    const nowMs = this.clock.nowMs();
    if (!process) return;
    if (this.happens(0.06)) return void this.#replace(name, process);
    if (this.#fails(0.02)) process.stalledUntilMs = nowMs + this.below(12_000);
    if (this.#fails(0.02)) process.cutUntilMs = nowMs + this.below(12_000);
    if (nowMs < this.#quietUntilMs || !this.happens(0.04)) return;
    const untilMs = this.happens(0.4)
      ? this.#outageUntilMs = nowMs + this.below(9_000)
      : process.stalledUntilMs = nowMs + this.below(LEASE_MS - 200);
    this.#quietUntilMs = untilMs + 1_500;
  }

  /** Makes the store refuse a third of all states for a while. */
  constrain(): void {
    this.#constraintUntilMs = this.clock.nowMs() + this.below(4_000);
  }

  /** Ends all failures, and waits until nothing is left to do. Returns whether that happens. */
  async calmDown(): Promise<boolean> {
    const isLooping = this.weather === "rough" && this.happens(0.15);
    if (this.#fails(0.3)) this.crashAll();
    this.#isCalm = true;
    if (isLooping) await this.#crashLoop();
    for (const name of names) this.#start(name);
    for (let round = 0, idle = 0; round < 90; round++) {
      await this.clock.advanceAsync(2_000);
      const isIdle = (await this.store.findQueues()).length === 0 &&
        (await this.store.due(Infinity, 1)).length === 0 &&
        this.nodes.every(({ host, sender }) =>
          host.loaded.length === 0 && sender.isIdle
        );
      idle = isIdle ? idle + 1 : 0;
      if (idle === 2) return true;
    }
    return false;
  }

  crashAll(): void {
    const hasAlarm = this.nodes.some(({ published }) =>
      published.includes("store_rewound")
    );
    if (hasAlarm && this.past.life === 0) {
      this.wrong.push("a node reported a rewind without one");
    }
    for (const process of this.#processes.values()) process.isUp = false;
    this.#processes.clear();
  }

  /** One process at a time, and none lives as long as a lease. Together they must outlast those before them. */
  async #crashLoop(): Promise<void> {
    // Successors that are on their way would be alive for longer.
    await this.clock.advanceAsync(
      Math.max(3_000, this.#outageUntilMs - this.clock.nowMs()),
    );
    this.crashAll();
    const dead = await this.store.renewLease("", "");
    for (let left = 4; left > 0; left--) {
      this.#start("a");
      await this.clock.advanceAsync(LEASE_MS - 1_000);
      this.crashAll();
    }
    if (dead.some(({ id }) => !this.endedLeases.has(id))) {
      this.wrong.push("restarts never outlast a dead lease");
    }
  }

  #fails(probability: number): boolean {
    return this.weather !== "mild" && this.happens(probability);
  }

  async #replace(name: string, process: Process): Promise<void> {
    const { replica, sender } = process.node;
    this.#processes.delete(name);
    // The successor has the same name, and may start while this one drains.
    void this.wait(this.below(3_000)).then(() => this.#start(name));
    if (!this.#fails(0.7)) {
      process.isDrained = await Promise.race([
        replica.drain().then(() => true),
        this.wait(5_000).then(() => false),
      ]);
      sender.close();
      await Promise.race([replica.close(), this.wait(1_000)]);
    }
    process.isUp = false;
  }

  #start(name: string): void {
    if (this.#processes.has(name)) return;
    const process = { isUp: true, stalledUntilMs: 0, cutUntilMs: 0 } as Process;
    const flaky = this.#flakyStore(process);
    const store = mortalStore(
      this.#mutation.afterFailures?.(flaky as MemoryStore) ?? flaky,
      () => process.isUp,
    );
    process.node = new TestNode({
      name,
      process: `${name}${++this.#started}`,
      clock: this.#clockOf(process),
      store,
      machines: [this.#machineFor(process)],
      options: this.#options(),
      peers: () =>
        (this.#views.get(name) ?? [])
          .flatMap((other) =>
            other === name ? [] : this.#processes.get(other)?.node ?? []
          ),
      deliver: (to, batch) => this.#deliver(to.name[0]!, batch),
    });
    this.#processes.set(name, process);
  }

  /** Timers that are due during a stall fire at its end. */
  #clockOf(process: Process): Clock {
    const clock = mortalClock(this.clock, () => process.isUp);
    return {
      ...clock,
      clearTimeout: (timer) => clock.clearTimeout(timer?.armed),
      setTimeout: (fire, ms) => {
        const due = () => {
          const leftMs = process.stalledUntilMs - clock.nowMs();
          if (leftMs > 0) timer.armed = clock.setTimeout(due, leftMs);
          else fire();
        };
        const timer = { armed: clock.setTimeout(due, ms) };
        return timer;
      },
    };
  }

  async #delay(process?: Process): Promise<void> {
    if (this.happens(0.5)) {
      await this.wait(this.below(this.#fails(0.02) ? 8_000 : 20));
    }
    const leftMs = (process?.stalledUntilMs ?? 0) - this.clock.nowMs();
    if (leftMs > 0) await this.wait(leftMs);
  }

  async #deliver(to: string, batch: Batch): Promise<readonly Outcome[]> {
    await this.#delay(this.#processes.get(to));
    if (this.happens(0.05)) throw new Error("The request was lost");
    const found = this.#processes.get(to);
    if (!found) throw new Error("The node is down");
    const outcomes = await found.node.host.receive(batch);
    if (this.happens(0.1)) throw new Error("The answer was lost");
    return outcomes;
  }

  #flakyStore(process: Process): DurableStore {
    return intercepted(
      this.#mutation(this.store, this.past),
      async (call, method, given) => {
        const perform = async () => {
          if (method === "append") this.#checkConstraint(given[0] as Append[]);
          const result = await call();
          this.#note(process, method, given, result);
          this.onCall(method, given, result);
          return result;
        };
        const isCut = () =>
          this.clock.nowMs() <
          Math.max(this.#outageUntilMs, process.cutUntilMs);
        const risk = method === "append" ? 0.03 : 0.005;
        await this.#delay(process);
        if (isCut() || this.#fails(risk)) throw new Error("Not stored");
        if (this.#fails(risk)) {
          void this.wait(this.below(1_000)).then(perform).catch((error) => {
            if (!(error instanceof DataRefused || error instanceof Rewound)) {
              throw error;
            }
          });
          throw new Error("Timed out, and stored later");
        }
        const result = await perform();
        await this.#delay(process);
        if (isCut() || this.#fails(risk)) {
          throw new Error(
            "Stored, but the answer was lost",
          );
        }
        return result;
      },
    );
  }

  #checkConstraint(batch: readonly Append[]): void {
    const isRefused = this.clock.nowMs() < this.#constraintUntilMs &&
      batch.some(({ state }) => state.length % 3 === 0);
    if (isRefused) throw new DataRefused("It violates the constraint");
  }

  #note(
    process: Process,
    method: keyof DurableStore,
    [first, renewals]: unknown[],
    result: unknown,
  ): void {
    const atMs = this.clock.nowMs();
    const lease = first as string;
    if (method === "append") {
      this.accepted.push(
        ...(first as Append[]).filter((_, at) => (result as boolean[])[at]),
      );
    } else if (method === "renewLease") {
      this.#renewals.set(lease, { atMs, process });
    } else if (method === "endLease" && result) {
      this.endedLeases.add(lease);
      if (renewals === undefined && process.isDrained) {
        this.drainedLeases.add(lease);
      }
      const last = this.#renewals.get(lease);
      if (renewals === undefined || !last?.process.isUp) return;
      if (
        this.weather === "mild" && this.nodes.includes(last.process.node) ||
        atMs - last.atMs < LEASE_MS
      ) {
        this.wrong.push(`the lease ${lease} was revoked without a cause`);
      }
    }
  }
}
