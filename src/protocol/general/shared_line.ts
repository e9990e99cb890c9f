/**
 * A line of messages for several actors, which are delivered in the order of their arrival: the backlog of a connection, or the
 * queue between the actors of a node.
 *
 * All messages wait for the slowest actor, so a late ask doesn't show who is overloaded. The line therefore measures who takes
 * its time. Each hot actor has a `LoadShedder` of its own, and all others share one. Only the heaviest of these groups refuse
 * asks.
 *
 * A refused ask keeps its place, since only its actor knows whether it repeats an earlier request.
 *
 * @module
 */
import {
  type AskTime,
  type Deadline,
  deadlineAt,
  later,
  type LoadShedder,
} from "./load_shedder.ts";

/** An actor is hot from this part of the line's time on, and until it has less than half of that. */
const HOT_SHARE = 1 / 8;

/** A group may begin to refuse asks if it takes this part of the time that the heaviest one takes. */
const HEAVY_SHARE = 1 / 2;

/** The measured times are halved once so many ms and so many deliveries have passed. */
const HALF_LIFE_MS = 1_000, HALF_LIFE_TURNS = 32;

/** Time between two searches for late asks: at least so many ms, and one more for so many messages. */
const SEARCH_MS = 20, SEARCHED_PER_MS = 1_000;

/** If the first message has waited for so many ms, other lines keep the node busy, and this one needs no asks in reserve. */
const CROWDED_MS = 100;

/** What its wait has made of an ask that may be refused. */
export interface Delay {
  readonly time: AskTime;
  /** If set, the ask fails as `busy`, unless it repeats an earlier request. */
  readonly shedBy: LoadShedder | undefined;
}

export interface SharedLineHost {
  /** Stands for the actors that aren't hot. */
  readonly node: string;
  nowMs(): number;
  newShedder(actor: string): LoadShedder;
}

interface Entry<Item> {
  readonly item: Item;
  /** Undefined if the message causes no step. */
  readonly actor: string | undefined;
  readonly sinceMs: number;
  readonly time: AskTime | undefined;
  readonly deadline: Deadline | undefined;
  shedBy: LoadShedder | undefined;
}

const deadlineOf = ({ deadline }: Entry<unknown>): Deadline | undefined =>
  deadline;

export class SharedLine<Item> {
  readonly #host: SharedLineHost;
  readonly #leader: (() => LoadShedder | undefined) | undefined;
  #entries: (Entry<Item> | undefined)[] = [];
  /** The index of the next entry. `shift` would move a long list each time. */
  #at = 0;
  /** The number of waiting asks that may be refused. */
  #asks = 0;
  /** Undefined unless such an ask waits or a flood lasts, so that other messages read no clock. */
  #loads: Loads | undefined;
  #searchAtMs = -Infinity;
  /** When the latest delivery has ended. */
  #endMs = -Infinity;

  /** `leader` returns the shedder of another line that waits for the same processor. This one takes part in its flood. */
  constructor(host: SharedLineHost, leader?: () => LoadShedder | undefined) {
    this.#leader = leader;
    this.#host = host;
  }

  get size(): number {
    return this.#entries.length - this.#at;
  }

  get isFlooded(): boolean {
    return this.#loads?.isFlooded(this.#host.nowMs()) ?? false;
  }

  /** `time` is given for an ask that may be refused. It is as of `arrivedAtMs`, whose default is now. */
  add(item: Item, actor?: string, time?: AskTime, arrivedAtMs?: number): void {
    if (time) {
      this.#asks++;
      this.#loads ??= new Loads(this.#host);
    }
    const nowMs = this.#loads ? this.#host.nowMs() : -Infinity;
    const sinceMs = arrivedAtMs ?? nowMs, deadline = deadlineAt(sinceMs, time);
    if (this.#loads && actor !== undefined) {
      const shedder = this.#loads.shedderOf(actor), overflow = time?.overflow;
      shedder.offered(nowMs, 1 + (overflow ?? 0));
      if (overflow) shedder.overflowed(this.size, deadline, nowMs);
    }
    const shedBy = undefined;
    this.#entries.push({ item, actor, sinceMs, time, deadline, shedBy });
  }

  /** Passes the first message to `deliver`, which may add further ones. The line must not be empty. */
  step(deliver: (item: Item, delay?: Delay) => void): void {
    const loads = this.#loads, entry = this.#entries[this.#at]!;
    const { item, actor, sinceMs, time } = entry;
    if (!loads || actor === undefined) {
      this.#shift();
      return deliver(item);
    }
    const nowMs = this.#host.nowMs();
    if (!entry.shedBy) {
      loads.shedderOf(actor).took(nowMs, Math.max(sinceMs, loads.sinceMs));
      if (nowMs >= this.#searchAtMs) this.#search(loads, nowMs);
    }
    this.#shift();
    if (time) this.#asks--;
    const { shedBy } = entry;
    deliver(item, time && { time: later(time, nowMs - sinceMs), shedBy });
    const endMs = this.#endMs = this.#host.nowMs();
    loads.add(actor, endMs - nowMs, endMs);
    if (this.#asks === 0 && !loads.isFlooded(endMs)) this.#loads = undefined;
  }

  #shift(): void {
    this.#entries[this.#at++] = undefined;
    if (this.size === 0) this.#entries.length = this.#at = 0;
    else if (this.#at > Math.max(this.size, 1_024)) {
      this.#entries = this.#entries.slice(this.#at);
      this.#at = 0;
    }
  }

  /** Marks the asks that must be refused. */
  #search(loads: Loads, nowMs: number): void {
    this.#searchAtMs = nowMs + SEARCH_MS + (this.size / SEARCHED_PER_MS | 0);
    const leader = this.#leader?.();
    if (leader?.isFlooded(nowMs)) loads.shared.follow(leader, nowMs);
    const readyMs = Math.max(this.#endMs, this.#entries[this.#at]!.sinceMs);
    const beside = Number(nowMs - readyMs > CROWDED_MS);
    const lines = new Map<LoadShedder, Entry<Item>[]>();
    for (const shedder of loads.heaviest(nowMs)) lines.set(shedder, []);
    for (let at = this.#at; at < this.#entries.length; at++) {
      const entry = this.#entries[at]!, { actor, shedBy } = entry;
      if (shedBy || actor === undefined) continue;
      lines.get(loads.shedderOf(actor))?.push(entry);
    }
    for (const [shedder, line] of lines) {
      for (const late of shedder.shed(line, deadlineOf, nowMs, false, beside)) {
        late.shedBy = shedder;
      }
    }
  }
}

/** The time that each actor has lately taken, and the groups that follow from that. */
export class Loads {
  /** When the measuring began. */
  readonly sinceMs: number;
  /** That of the actors that aren't hot. */
  readonly shared: LoadShedder;
  readonly #host: SharedLineHost;
  readonly #hotShare: number;
  readonly #spentMs = new Map<string, number>();
  readonly #hot = new Map<string, LoadShedder>();
  #totalMs = 0;
  #halvedAtMs: number;
  #turns = 0;

  /** An actor is hot from `hotShare` of the time on. */
  constructor(host: SharedLineHost, hotShare: number = HOT_SHARE) {
    this.#host = host;
    this.#hotShare = hotShare;
    this.shared = this.#newShedder(host.node);
    this.sinceMs = this.#halvedAtMs = host.nowMs();
  }

  shedderOf(actor: string): LoadShedder {
    return this.#hot.get(actor) ?? this.shared;
  }

  isShared(actor: string): boolean {
    return !this.#hot.has(actor);
  }

  isFlooded(nowMs: number): boolean {
    return this.shared.isFlooded(nowMs) ||
      this.#hot.values().some((each) => each.isFlooded(nowMs));
  }

  /** Notes the time of a delivery. */
  add(actor: string, ms: number, nowMs: number): void {
    const spentMs = (this.#spentMs.get(actor) ?? 0) + ms;
    this.#spentMs.set(actor, spentMs);
    this.#totalMs += ms;
    if (spentMs > this.#hotShare * this.#totalMs && !this.#hot.has(actor)) {
      this.#hot.set(actor, this.#newShedder(actor));
    }
    const isDue = ++this.#turns >= HALF_LIFE_TURNS &&
      nowMs - this.#halvedAtMs >= HALF_LIFE_MS;
    if (isDue) this.#halve(nowMs);
  }

  /** The groups that may refuse asks. Actors that have cooled down join the others first. */
  heaviest(nowMs: number): LoadShedder[] {
    const groups = new Map<LoadShedder, number>();
    let othersMs = this.#totalMs;
    for (const [actor, shedder] of this.#hot) {
      const spentMs = this.#spentMs.get(actor) ?? 0;
      if (
        spentMs >= this.#hotShare / 2 * this.#totalMs ||
        shedder.isFlooded(nowMs)
      ) {
        groups.set(shedder, spentMs);
        othersMs -= spentMs;
      } else this.#hot.delete(actor);
    }
    groups.set(this.shared, othersMs);
    const heavyMs = HEAVY_SHARE * Math.max(...groups.values());
    return [...groups.keys()].filter((shedder) =>
      groups.get(shedder)! > heavyMs || shedder.isFlooded(nowMs)
    );
  }

  #newShedder(actor: string): LoadShedder {
    const traits = { isShared: true, isBlocking: true };
    return Object.assign(this.#host.newShedder(actor), traits);
  }

  /** Also forgets the actors that are far from hot. Their time stays in the total. */
  #halve(nowMs: number): void {
    const leastMs = this.#hotShare / 4 * this.#totalMs;
    for (const [actor, ms] of this.#spentMs) {
      if (ms > leastMs) this.#spentMs.set(actor, ms / 2);
      else this.#spentMs.delete(actor);
    }
    this.#totalMs /= 2;
    this.#halvedAtMs = nowMs;
    this.#turns = 0;
  }
}
