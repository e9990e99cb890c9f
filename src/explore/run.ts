/**
 * One run of a test in a fresh simulation, with the faults of a plan.
 *
 * @module
 */
import { MemoryStore } from "../durable/store/memory/memory_store.ts";
import { reasonOf } from "../protocol/general/reason.ts";
import { type Simulation, simulation } from "../sim/world.ts";
import type { Fault, Plan, Step } from "./plan.ts";
import { Process, SimulatedFault } from "./process.ts";
import { follow, type Line } from "./story.ts";
import type {
  ExploredCluster,
  ExploredHost,
  ExploredNode,
  FaultKind,
  StartCluster,
} from "./types.ts";

export type Test = (start: StartCluster) => Promise<unknown>;

/** The time for nodes to meet, for a restart, and between the attempts of a client, in ms. */
const momentMs = 1_000;

/** The calm before a check, in ms. A failover takes up to 8 s. */
const recoverMs = 10_000;

/** The codes of an `ActorError` after which a client can't know the outcome. */
const unanswered = ["timeout", "noconnection", "noproc", "stopped", "busy"];

export class Run {
  readonly sim: Simulation;
  readonly steps: Step[] = [];
  readonly lines: Line[] = [];
  /** The faults that have struck, and the number of steps up to the last of them. */
  readonly faults: Fault[] = [];
  stepsPassed = 0;
  failure: { readonly error: unknown } | undefined;
  /** The latest process of each host. */
  readonly processes: Process[] = [];
  readonly #plan: Plan;
  readonly #store = new MemoryStore();
  readonly #nodes: ExploredNode[] = [];
  readonly #counts = new Map<string, number>();
  /** The faults that haven't ended. */
  readonly #active = new Set<
    { kind: FaultKind; address: string; service: string }
  >();
  #start!: (host: ExploredHost) => Promise<ExploredNode>;
  #struck = Promise.withResolvers<void>();
  #zeroMs: number | undefined;
  #calmAtMs = 0;
  #requests = 0;
  #usesStore = false;
  #isChecked = false;
  /** Why the test hasn't ended yet. */
  #obstacle: unknown;

  constructor(plan: Plan) {
    this.#plan = plan;
    this.sim = simulation({ seed: plan.seed });
  }

  /** Counts from the end of the cluster's start. */
  get nowMs(): number {
    return this.#zeroMs ? this.sim.clock.nowMs() - this.#zeroMs : 0;
  }

  async play(test: Test, limitMs: number): Promise<this> {
    let isOver = false;
    const tested = test(this.#startCluster.bind(this) as StartCluster);
    tested.catch(() => {}).then(() => isOver = true);
    const allMs = this.#plan.faults.reduce((sum, { ms }) => sum + ms, limitMs);
    try {
      if (!await this.sim.clock.runUntilAsync(() => isOver, allMs)) {
        this.note("", "gave up. If the program needs more time, raise limitMs");
        throw this.#obstacle ?? new Error("The test still waits");
      }
      await tested;
      if (!this.#isChecked) throw new Error("The test must await check()");
    } catch (error) {
      this.failure = { error };
    }
    for (const process of this.processes) process.end();
    await Promise.all(this.#nodes.splice(0).map((node) => node.stop()));
    return this;
  }

  sleep(ms: number): Promise<void> {
    return new Promise((end) => this.sim.clock.setTimeout(end, ms));
  }

  note(who: string, what: Line["what"]): void {
    this.lines.push({ atMs: this.nowMs, who, what });
  }

  tell(process: Process, what: Line["what"]): void {
    if (process.state !== "dead") this.note(`n${process.number}`, what);
  }

  isDown(service: string, { address }: Process): boolean {
    this.#usesStore ||= service === "store";
    return this.#active.values().some((it) =>
      it.kind === "outage" && it.service === service && it.address === address
    );
  }

  /** Lets the planned fault strike, and returns it. Only the caller can carry out `drop` and `delay`. */
  step(process: Process, label: string, service?: string): Fault | undefined {
    if (!this.#zeroMs || process.state === "dead") return;
    this.#counts.set(label, (this.#counts.get(label) ?? 0) + 1);
    const name = `${label} #${this.#counts.get(label)}`;
    const kinds: FaultKind[] = ["kill", "redeploy", "pause"];
    if (
      this.processes.length > 1 && this.sim.network.openSockets().length > 0
    ) kinds.push("partition");
    // A call leaves after its node's turn, so these faults would do the same as at the turn's previous step.
    const last = this.steps.at(-1);
    const isSameTurn = last?.atMs === this.nowMs &&
      last.node === process.number;
    if (isSameTurn && label.startsWith("before")) kinds.length = 0;
    if (service === "client") kinds.push("drop");
    else if (service) kinds.push("outage", "drop", "delay");
    else if (this.#usesStore) kinds.push("outage");
    this.steps.push({
      name,
      label,
      atMs: this.nowMs,
      node: process.number,
      kinds,
    });
    const fault = this.#plan.faults.find(({ step }) => step === name);
    if (!fault) return;
    return this.strike(fault, process, service ?? "store") ? fault : undefined;
  }

  /** Returns false if no victim is up. */
  strike(fault: Fault, own: Process, service: string): boolean {
    const { kind, victim, ms, step } = fault;
    const victims = this.processes.filter((it) =>
      (victim === "this"
        ? it === own
        : victim === "all" || victim === `n${it.number}`) &&
      (it.state === "up" ||
        it.state === "stopping" && kind !== "pause" && kind !== "redeploy")
    );
    if (victims.length === 0) return false;
    this.faults.push(fault);
    this.stepsPassed = this.steps.length;
    const lasts = kind === "drop" || kind === "redeploy"
      ? ""
      : ` for ${ms / 1_000} s`;
    const what = kind === "outage" ? `outage of ${service}` : kind;
    this.note(
      "FAULT",
      `${what} on ${victims.map((it) => `n${it.number}`)}${lasts}, ${step}`,
    );
    for (const process of victims) void this.#suffer(process, fault, service);
    this.#struck.resolve();
    return true;
  }

  async #suffer(
    process: Process,
    { kind, ms }: Fault,
    service: string,
  ): Promise<void> {
    const active = { kind, service, address: process.address };
    this.#active.add(active);
    this.#divide();
    if (kind === "kill") {
      process.end();
      await this.#restart(process, ms);
    } else if (kind === "redeploy") {
      process.state = "stopping";
      await Promise.race([
        process.wait(0).then(() => process.node!.stop()),
        process.ended.promise,
      ]);
      // After a kill in between, that fault restarts the node.
      if (process.state === "stopping") {
        this.tell(process, "has stopped");
        process.end();
        await this.#restart(process, momentMs);
      }
    } else if (kind === "pause") {
      process.state = "paused";
      process.world.clock.sleep();
      await this.sleep(ms);
      process.state = "up";
      process.world.clock.wake();
    } else if (kind !== "drop") await this.sleep(ms);
    if (kind !== "drop") this.tell(process, `the ${kind} ends`);
    this.#active.delete(active);
    this.#divide();
    this.#calmAtMs = this.nowMs + recoverMs;
  }

  #divide(): void {
    const cut = [...this.#active].filter(({ kind }) => kind === "partition");
    this.sim.network.partition(cut.map(({ address }) => [address]));
  }

  async #boot(number: number): Promise<void> {
    const process = this.processes[number - 1] = new Process(this, number);
    const node = process.node = await this.#start(process.host(this.#store));
    follow(
      node?.root,
      process.world.clock,
      (what) => this.tell(process, what),
      (label) => this.step(process, label),
    );
    this.#nodes.push(node);
    process.state = "up";
  }

  /** Tries until the start succeeds, as a service manager does. */
  async #restart({ number }: Process, afterMs: number): Promise<void> {
    await this.sleep(afterMs);
    this.note(`n${number}`, "starts again");
    await this.#boot(number).catch((error) => {
      const failed = this.processes[number - 1]!;
      this.tell(failed, `can't start: ${reasonOf(this.#obstacle = error)}`);
      failed.end();
      return this.#restart(failed, 5 * momentMs);
    });
  }

  async #startCluster(
    count: number,
    start: (host: ExploredHost) => Promise<ExploredNode>,
  ): Promise<ExploredCluster<ExploredNode>> {
    if (this.processes.length > 0 || !(count >= 1)) {
      throw new TypeError("A test starts one cluster, with at least one node");
    }
    this.#start = start;
    await Promise.all(
      Array.from({ length: count }, (_, at) => this.#boot(at + 1)),
    );
    await this.sleep(3 * momentMs);
    this.#zeroMs = this.sim.clock.nowMs();
    return {
      request: (handle, options) => this.#request(handle, options),
      sleep: (ms) => this.sleep(ms),
      check: (check) => this.#check(check),
    };
  }

  async #request<Result>(
    handle: (node: ExploredNode) => Result,
    { on, retry = true }: { on?: number; retry?: boolean } = {},
  ): Promise<Awaited<Result>> {
    if (on !== undefined && !this.processes[on - 1]) {
      throw new RangeError(`There is no node ${on}`);
    }
    const label = `request ${++this.#requests}`;
    for (let turn = this.#requests - 1;; turn++, await this.sleep(momentMs)) {
      const up = this.processes.filter((it) =>
        it.state === "up" && it.number === (on ?? it.number)
      );
      const process = up[turn % up.length];
      if (!process) continue;
      this.tell(process, label);
      try {
        const result = await Promise.race([
          handle(process.node!),
          process.ended.promise,
        ]);
        if (
          process.state === "dead" ||
          this.step(process, `after ${label}`, "client")?.kind === "drop"
        ) {
          throw new SimulatedFault("No answer from the node");
        }
        this.note(`n${process.number}`, `${label}: answered`);
        this.#obstacle = undefined;
        return result as Awaited<Result>;
      } catch (error) {
        this.note(`n${process.number}`, `${label}: ${reasonOf(error)}`);
        if (!retry || this.faults.length === 0 || !isUnanswered(error)) {
          throw error;
        }
        this.#obstacle = error;
      }
    }
  }

  async #check(check: (...nodes: ExploredNode[]) => unknown): Promise<void> {
    for (let pauseMs = recoverMs;; pauseMs *= 1.1) {
      await this.sleep(pauseMs);
      while (this.#active.size > 0 || this.nowMs < this.#calmAtMs) {
        await this.sleep(momentMs);
      }
      // Timers take steps while the check waits. If a fault strikes there, the check doesn't count.
      const before = this.faults.length;
      this.#struck = Promise.withResolvers();
      try {
        await Promise.race([
          check(...this.processes.map(({ node }) => node!)),
          this.#struck.promise,
        ]);
        this.#obstacle = undefined;
        this.#isChecked = this.faults.length === before;
        if (this.#isChecked) return;
      } catch (error) {
        this.#obstacle = error;
      }
    }
  }
}

function isUnanswered(error: unknown): boolean {
  return error instanceof SimulatedFault || error instanceof Error &&
      (unanswered.includes(Object(error).code) || isUnanswered(error.cause));
}
