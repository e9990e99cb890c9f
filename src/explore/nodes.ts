/**
 * Starts, restarts and stops the nodes of a run, as a service manager would.
 *
 * @module
 */
import { nodeWatchers } from "../api/node_watchers.ts";
import { MemoryStore } from "../durable/store/memory/memory_store.ts";
import { reasonOf } from "../protocol/general/reason.ts";
import { isAssertion } from "./errors.ts";
import type { Observer } from "./observer.ts";
import { type FaultSource, Process, type TestNode } from "./process.ts";
import type { Timeline } from "./timeline.ts";
import type { ExploreHost } from "./types.ts";

export type Starters = Record<string, (host: ExploreHost) => Promise<TestNode>>;

/** The pause after a failed start, in ms. */
const retryMs = 5_000;

export const worldAdvice =
  "Pass the host's world to startNode as the second argument, and return the node";

export class Nodes {
  /** The latest process of each node. */
  readonly processes: Process[] = [];
  /** The name of a node that the others can't connect to, because it has a loopback address. */
  unreachable: string | undefined;
  readonly #store = new MemoryStore();
  /** The original `stop` of each node so far. The test may replace that method. */
  readonly #stops: (() => Promise<void>)[] = [];
  /** What the test's functions have returned, until its `stop` is called. */
  readonly #unstopped = new Set<TestNode>();
  readonly #timeline: Timeline;
  readonly #observer: Observer;
  readonly #faults: FaultSource;
  #starters: Starters = {};

  constructor(timeline: Timeline, observer: Observer, faults: FaultSource) {
    this.#timeline = timeline;
    this.#observer = observer;
    this.#faults = faults;
  }

  get names(): readonly string[] {
    return Object.keys(this.#starters);
  }

  async start(starters: Starters): Promise<void> {
    if (this.names.length > 0) {
      throw this.#timeline.refuse("A test can call start only once");
    }
    const all = Object.values(Object(starters));
    if (all.length === 0 || all.some((it) => typeof it !== "function")) {
      throw this.#timeline.refuse(
        "start takes a function for each node, as in start({ a: shop, b: shop })",
      );
    }
    this.#starters = starters;
    await Promise.all(this.names.map((name) => this.#boot(name)));
  }

  /** Starts the node's next process after `afterMs`, and keeps trying, since a start can fail during an outage. */
  async restart(name: string, afterMs: number): Promise<void> {
    const timeline = this.#timeline;
    await timeline.sleep(afterMs);
    timeline.note(name, "restarts");
    try {
      await this.#boot(name);
      timeline.obstacles.delete(`start ${name}`);
    } catch (error) {
      timeline.note(name, `can't start: ${reasonOf(error)}`);
      timeline.obstacles.set(`start ${name}`, error);
      if (isAssertion(error)) timeline.fail(error);
      this.processes[this.names.indexOf(name)]!.end();
      await this.restart(name, retryMs);
    }
  }

  async stop(node: TestNode): Promise<void> {
    this.#unstopped.delete(node);
    await node.stop();
  }

  /** Returns a stored actor that has a timer or a retry ahead, even if no node has loaded it. */
  async dueActor(): Promise<string | undefined> {
    const nowMs = this.#timeline.sim.clock.wallMs();
    const all = await this.#store.due(Infinity, Infinity);
    // An actor whose work is under way has been due since that work began.
    return all.find(({ dueAtMs }) => dueAtMs > nowMs)?.id;
  }

  /** Kills all processes, and frees what they hold. */
  async end(): Promise<void> {
    for (const process of this.processes) process.end();
    // The test's own `stop` may free more. On a dead process it can hang or fail, which says nothing about the program.
    void Promise.allSettled([...this.#unstopped].map((it) => this.stop(it)));
    await Promise.all(this.#stops.map((stop) => stop()));
    // Lets pending promises settle without firing a timer, so that none of them outlasts the run.
    await this.#timeline.sim.clock.runUntilAsync(() => true, 0);
  }

  /** Calls the test's function for a node, and refuses a node that faults couldn't reach. */
  async #boot(name: string): Promise<void> {
    const timeline = this.#timeline, index = this.names.indexOf(name);
    const address = `10.0.0.${index + 1}`;
    const process = new Process(name, address, timeline, this.#faults);
    this.processes[index] = process;
    const host = process.host(this.#store), roots = new Set<unknown>();
    nodeWatchers.set(host.world, (node, settings) => {
      const { durable, distribution } = settings;
      const isLoopback = /@(127\.|localhost$)/.test(settings.name ?? "");
      if (distribution && isLoopback && this.names.length > 1) {
        this.unreachable ??= settings.name;
      }
      this.#stops.push(node.stop.bind(node));
      roots.add(node.root);
      this.#observer.follow(process, node);
      process.usesStore ||= Boolean(durable);
      if (!durable || durable.store === host.store) return;
      throw timeline.refuse(
        `The node ${name} has another store, which faults can't reach. Pass the host's store as durable.store`,
      );
    });
    const node = await this.#starters[name]!(host);
    if (!roots.has(node?.root)) {
      const error = timeline.refuse(
        `The function for ${name} returned no node of its host's world. ${worldAdvice}`,
      );
      await node?.stop?.();
      throw error;
    }
    this.#unstopped.add(node);
    process.node = node;
    if (!process.isDead) process.state = "up";
  }
}
