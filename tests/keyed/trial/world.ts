/**
 * The simulated world of one run of the trial: its kind, clock, dice and network, and the rules that were broken in it.
 *
 * @module
 */
import { simulation } from "../../../src/sim/mod.ts";

/** What happens in each kind of world. */
export const worlds = {
  calm: "nodes join, stop and restart",
  busy: "nodes join while replies outlast drain_ms, and promises never end",
  change: "nodes come and go with two versions of the machines",
  loss: "nodes come and go while packets are lost",
  death: "nodes are also killed, or lose power",
  split: "the network also splits and heals",
  cut: "one link fails, while a third host sees both of its ends",
} as const;

export type Kind = keyof typeof worlds;

/** The specification. A fault names the rule that it breaks. */
export const rules = {
  "one copy": "A key runs on one node at a time, except during a split.",
  reset:
    "A key starts from its input again only if it was idle, crashed, or lost its state.",
  state: "A key continues where it was.",
  once:
    "No event is processed twice, also if a request with an id is repeated on another node.",
  order:
    "The events of one sender for one key arrive in order, also those of a key that moves.",
  lost: "Without a failure, every event arrives.",
  ask:
    "Without a failure, every ask is answered, and with the reply to its own event.",
  stall: "Keys that work, and long asks, hold no other call up.",
  work: "A join restarts no promise.",
  timer: "A timer fires once, never early, and soon after its time.",
  singleton: "A singleton runs without a caller.",
  watcher:
    "Subscribers and listeners follow a key. A listener hears each event once, or is told of the gap.",
  final: "A finished actor keeps its output, also when it moves.",
  crash: "A crash fails only the calls of its key, and is reported.",
  changed:
    "Another version of a machine continues with the migrated state, and starts what it has added.",
  report: "What is lost is reported, and nothing else is.",
  oldest:
    "Of several copies, the oldest that has processed an event stays, or else the oldest.",
  agree: "In the end, all nodes reach the same copy.",
  idle: "An idle key stops and leaves the memory, and no other key does.",
  stop: "A node stops soon, and leaves no key running.",
  settles: "Every promise settles, and nothing throws.",
} as const;

/** After a death or a heal, everything works again within this time, in ms. */
export const RECOVER_MS = 20_000;

export class World {
  readonly kind: Kind;
  readonly sim: ReturnType<typeof simulation>;
  readonly faults: string[] = [];
  /** How often things have happened, to show that a run has tested them. */
  readonly counts: Record<string, number> = {};
  readonly addresses = Array.from({ length: 40 }, (_, n) => `10.0.0.${n + 1}`);
  /** The delay of the slowest links, in ms. */
  readonly slowest: number;
  /** Until then, calls may fail. */
  troubleUntil = -1;
  /** Until then, a key may have several copies. */
  splitUntil = -1;
  isOver = false;
  readonly #dice;
  readonly #beganAt: number;
  readonly #tell: (line: string) => void;
  readonly #delays = new Map<string, number>();
  /** The pairs of addresses whose link has been cut at some time. */
  readonly #severed = new Set<string>();
  readonly #cuts: [string, string][] = [];

  constructor(kind: Kind, seed: number, tell: (line: string) => void) {
    this.kind = kind;
    this.sim = simulation({ seed });
    this.#dice = this.sim.random.fork("trial");
    this.#beganAt = this.sim.clock.nowMs();
    this.#tell = tell;
    // Links differ in speed, so that nodes learn of changes in any order.
    this.slowest = this.pick([1, 10, 40]);
    for (const [from, to] of this.#links()) {
      this.#delays.set(`${from}>${to}`, this.chance(0.3) ? this.slowest : 1);
    }
    this.setLoss(0);
  }

  /** Whether no node and no link fails, so that nothing may be lost. */
  get isSafe(): boolean {
    return ["calm", "busy", "change", "loss"].includes(this.kind);
  }

  get now(): number {
    return Math.round(this.sim.clock.nowMs() - this.#beganAt);
  }

  get maySplit(): boolean {
    return this.now <= this.splitUntil;
  }

  sleep(ms: number): Promise<void> {
    return new Promise((end) => this.sim.clock.setTimeout(end, ms));
  }

  /** A random number from 0 up to `limit`. */
  upTo(limit: number): number {
    return this.#dice.next() * limit;
  }

  below(limit: number): number {
    return Math.floor(this.upTo(limit));
  }

  chance(probability: number): boolean {
    return this.#dice.next() < probability;
  }

  pick<T>(all: readonly T[]): T {
    return all[this.below(all.length)]!;
  }

  say(line: string): void {
    this.#tell(`${this.now} ${line}`);
  }

  count(what: string): void {
    this.counts[what] = (this.counts[what] ?? 0) + 1;
  }

  fault(rule: keyof typeof rules, text: string): void {
    if (this.faults.length < 20) {
      this.faults.push(`${rule}: ${text} (${this.kind}, at ${this.now} ms)`);
    }
    this.say(`FAULT ${rule}: ${text}`);
  }

  setLoss(rate: number): void {
    for (const [from, to] of this.#links()) this.#setLink(from, to, rate);
  }

  cut(from: string, to: string): void {
    this.#cuts.push([from, to]);
    this.#severed.add(`${from} ${to}`).add(`${to} ${from}`);
    this.#setLink(from, to, 1);
  }

  wasCut(one: string, other: string | undefined): boolean {
    return this.#severed.has(`${one} ${other}`);
  }

  split(all: readonly string[]): void {
    const kind = this.pick(["full", "full", "partial", "one way"]);
    const side = all.filter((_, at) => at === 0 || at > 1 && this.chance(0.4));
    const rest = all.filter((each) => !side.includes(each));
    this.say(`${kind} split: ${side} | ${rest}`);
    this.count("splits");
    this.troubleUntil = this.splitUntil = Infinity;
    if (kind === "full") return this.sim.network.partition([side]);
    for (const one of side) {
      for (const other of rest) {
        if (kind === "partial" && this.chance(0.4)) continue;
        this.cut(one, other);
        if (kind === "partial") this.cut(other, one);
      }
    }
  }

  heal(): void {
    this.say("heal");
    this.sim.network.heal();
    for (const [from, to] of this.#cuts.splice(0)) this.#setLink(from, to, 0);
    if (this.troubleUntil === Infinity) {
      this.troubleUntil = this.now + RECOVER_MS;
    }
    if (this.splitUntil === Infinity) this.splitUntil = this.now + RECOVER_MS;
  }

  #links(): readonly (readonly [string, string])[] {
    return this.addresses.flatMap((from) =>
      this.addresses.filter((to) => to !== from).map((to) =>
        [from, to] as const
      )
    );
  }

  #setLink(from: string, to: string, lossRate: number): void {
    const delayMsMax = this.#delays.get(`${from}>${to}`)!;
    const conditions = { delayMsMin: delayMsMax / 2, delayMsMax, lossRate };
    this.sim.network.setLink(from, to, conditions);
  }
}
