/**
 * The simulated nodes of one story, and the first rule that they have broken.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import { startNode } from "rookery";
import { MemoryStore } from "rookery/durable";
import { simulation } from "rookery/sim";

/** As decision 31 numbers them. */
const rules = {
  invisible: "1 (a move is invisible)",
  answers: "2 (a key that must move keeps answering, and gets away)",
  kept: "3 (a key is given up only to a host that runs it)",
  connecting: "4 (a host that is connecting isn't alone)",
  drain: "5 (the default drain lasts while it makes progress)",
  local: "6 (local deliveries are queued)",
  copies: "7 (which of two copies stays)",
};

export type Rule = keyof typeof rules;

/** Set `log` to learn what happens. */
export const story: { log?: (line: string) => void } = {};

export class Cluster {
  readonly sim;
  /** The warnings, losses, crashes and dropped messages of all nodes. */
  readonly events: any[] = [];
  readonly nodes: any[] = [];
  /** When each node began to stop. */
  readonly stops = new Map<any, number>();
  /** Whether the story allows this loss, crash or dropped message. */
  mayLose = (_event: any): boolean => false;
  /** Only if the keys are saved. */
  readonly #store: MemoryStore | undefined;
  readonly #beganMs: number;
  #fault: string | undefined;
  #isOver = false;
  #count = 0;

  constructor(
    seed: number,
    isSaved: boolean,
    delayMsMin = 0.1,
    delayMsMax = 1,
  ) {
    this.#store = isSaved ? new MemoryStore() : undefined;
    this.sim = simulation({ seed, conditions: { delayMsMin, delayMsMax } });
    this.#beganMs = this.sim.clock.nowMs();
  }

  /** Since the story began, in ms. */
  get now(): number {
    return this.sim.clock.nowMs() - this.#beganMs;
  }

  get nextAddress(): string {
    return `10.0.0.${this.#count + 1}`;
  }

  /** For each node that has begun to stop, how long ago that was. */
  get stopAgesMs(): number[] {
    return [...this.stops.values()].map((atMs) => this.now - atMs);
  }

  say(text: string): void {
    if (!this.#isOver) story.log?.(`${this.now.toFixed(1)} ${text}`);
  }

  /** Notes a fault instead of throwing, since machines call this too. */
  expect(holds: unknown, rule: Rule, text: string): void {
    if (holds || this.#isOver || this.#fault) return;
    this.say(`FAULT ${text}`);
    this.#fault = `rule ${rules[rule]}: at ${Math.round(this.now)} ms, ${text}`;
  }

  sleep(ms: number): Promise<void> {
    return new Promise((end) => this.sim.clock.setTimeout(end, ms));
  }

  async until(holds: () => boolean, limitMs: number): Promise<boolean> {
    const endMs = this.now + limitMs;
    while (!holds() && this.now < endMs) await this.sleep(20);
    return holds();
  }

  async start(
    connect: string[],
    settings: object = {},
    distribution: object = {},
  ): Promise<any> {
    const address = `10.0.0.${++this.#count}`, name = `n@${address}`;
    const cookie = "a cookie for this trial";
    const all = {
      name,
      topologies: {},
      distribution: { cookie, connect, ...distribution },
      ...this.#store && { durable: { store: this.#store } },
      ...settings,
    };
    const node = await startNode(
      all as any,
      this.sim.host(address),
      (event) => this.#note(name, event),
    );
    const shown = { ...settings, ...distribution, durable: undefined };
    this.say(`${name} starts with ${JSON.stringify(shown)}`);
    this.nodes.push(node);
    return node;
  }

  /** Lets a node host a type in memory. */
  host(node: any, type: string, machine: any, options: object = {}): void {
    const store = this.#store ? { everyMs: 500 } : false;
    node.host(type, machine, { store, ...options });
  }

  async ready(node: any): Promise<void> {
    const isReady = await this.until(() => node.health().isReady, 20_000);
    this.expect(isReady, "connecting", `${node.name} never gets ready`);
  }

  /** Returns how long it took. */
  async stop(node: any): Promise<number> {
    this.say(`${node.name} stops`);
    this.stops.set(node, this.now);
    await node.stop();
    this.say(`${node.name} has stopped`);
    return this.now - this.stops.get(node)!;
  }

  /** Plays a story to its end or its first fault, and returns that fault. */
  async play(tell: () => Promise<void>): Promise<string | undefined> {
    let isDone = false;
    tell()
      .catch((error) =>
        this.expect(false, "invisible", `${error?.message ?? error}`)
      )
      .finally(() => isDone = true);
    const isOver = () => isDone || this.#fault !== undefined;
    await this.sim.clock.runUntilAsync(isOver, 400_000);
    this.expect(isDone, "answers", "the story doesn't end");
    this.#isOver = true;
    // The clock stands still, so they don't drain.
    await Promise.all(this.nodes.map((node) => node.stop()));
    return this.#fault;
  }

  #note(name: string, event: any): void {
    const isFault = /state_lost|crashed|dropped|listener_failed/.test(
      event.type,
    );
    if (!isFault && !/warning/.test(event.type)) return;
    const text = `${name} says ${JSON.stringify(event).slice(0, 260)}`;
    this.say(text);
    this.events.push(event);
    const byReason: Record<string, Rule> = {
      unfit: "kept",
      superseded: "connecting",
    };
    const rule = byReason[event.reason] ?? "invisible";
    this.expect(!isFault || this.mayLose(event), rule, text);
  }
}
