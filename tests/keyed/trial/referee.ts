/**
 * Learns from the machines what each key does on each node, and checks that against the rules.
 *
 * @module
 */
import { setupMs } from "../../../actors/distribution/connection.ts";
import type { NodeEvent } from "../../../src/api/events.ts";
import type { StateLost } from "../../../src/api/keyed.ts";
import type { RunningNode } from "../../../src/node.ts";
import type { World } from "./world.ts";

/** Of rooms, in ms. Other types have no limit. */
export const IDLE_MS = 8_000;

/** How late moves may make a timer, in ms. */
export const LATE_MS = 3_000;

/** A power failure is noticed within this time, and a drain that has begun by then ends within the same again, in ms. */
const UNNOTICED_MS = 6_000;

/** One run of a node. */
export interface Member {
  /** Unique, unlike its name. */
  readonly id: string;
  readonly address: string;
  readonly isHost: boolean;
  /** Of its machines. */
  readonly version: "1" | "2";
  state: "starting" | "up" | "stopping" | "stopped" | "dead";
  node: RunningNode;
  joinedAt: number;
  /** The number of events that it has sent. */
  sent: number;
  /** Whether another host has refused one of its keys. */
  wasRefused?: boolean;
}

/** A life begins with `input`, and continues through moves. `n` counts its events. */
export interface Progress {
  readonly life: number;
  readonly n: number;
}

export interface Stamp {
  /** Unique to the event. */
  readonly serial: number;
  /** Its sender, and its number among the events of that. */
  readonly from: string;
  readonly seq: number;
}

/** What has been seen of a key. */
export class Key {
  readonly lives: number[] = [];
  /** The lives that have processed an event. */
  readonly usedLives = new Set<number>();
  readonly running = new Set<{ readonly on: Member }>();
  /** The latest `seq` of each sender. */
  readonly order = new Map<string, number>();
  /** Nodes that may hold a second copy, which is on its way elsewhere. */
  readonly packedOn = new Set<Member>();
  n = 0;
  lastOn: Member | undefined;
  usedAt = 0;
  endedAt = 0;
  /** Whether its state was lost, so that it may go back once. */
  mayReset = false;
  deaths = 0;
  crashes = 0;
  crashReports = 0;
  /** The life that has reached the final state. */
  finished: number | undefined;
}

export class Referee {
  readonly keys = new Map<string, Key>();
  /** By serial. */
  readonly processed = new Map<number, Progress>();
  /** Events that must be processed, by serial. */
  readonly owed = new Map<number, string>();
  readonly timers = new Map<
    number,
    { id: string; dueAt: number; rings: number }
  >();
  readonly reports: StateLost[] = [];
  readonly roomActors: WeakRef<object>[] = [];
  isWatched: (id: string) => boolean = () => false;
  tickedAt = 0;
  readonly #world: World;
  readonly #working = new Set<string>();
  #lastLife = 0;
  readonly #replacedAt = new Map<string, number>();
  readonly #stoppedAt = new Map<string, number>();
  #powerFailedAt = -Infinity;

  constructor(world: World) {
    this.#world = world;
  }

  keyOf(id: string): Key {
    if (!this.keys.has(id)) this.keys.set(id, new Key());
    return this.keys.get(id)!;
  }

  /** A key starts from its input. Returns the number of this life. */
  born(on: Member, id: string): number {
    const world = this.#world, key = this.keyOf(id), life = ++this.#lastLife;
    if (on.state === "dead" || world.isOver) return life;
    const wasIdle = id.startsWith("room/") && key.running.size === 0 &&
      key.endedAt - key.usedAt >= IDLE_MS - 1 && !this.isWatched(id);
    if (key.lives.length > 0 && wasIdle) world.count("idle restarts");
    else if (key.lives.length > 0 && !key.mayReset && !world.maySplit) {
      const text =
        `${id} starts on ${on.id}, but had a state on ${key.lastOn?.id}`;
      world.fault("reset", text);
    }
    key.lives.push(life);
    key.n = 0;
    key.mayReset = false;
    key.usedAt = world.now;
    key.lastOn = key.finished = undefined;
    world.say(`${id} is born on ${on.id} as life ${life}`);
    return life;
  }

  /** A key starts or continues on a node. Returns the function for its end. */
  runs(on: Member, id: string): (() => void) | undefined {
    const world = this.#world, key = this.keyOf(id), copy = { on };
    if (on.state === "dead") return;
    const [other] = key.running;
    if (other && !world.maySplit) {
      world.fault("one copy", `${id} runs on ${on.id} and on ${other.on.id}`);
    }
    if (other) world.count("second copies");
    else if (key.lastOn && key.lastOn !== on) world.count("moves");
    if (key.lastOn && key.lastOn.version !== on.version) {
      world.count("migrations");
    }
    key.running.add(copy);
    key.lastOn = on;
    world.say(`${id} runs on ${on.id}`);
    return () => {
      if (key.running.delete(copy)) key.endedAt = world.now;
      if (world.maySplit) key.packedOn.add(on);
      // During a split, a node may stop with nobody to hand over to. The end of the trial checks that it says so.
      if (key.running.size === 0 && world.maySplit) key.mayReset = true;
      world.say(`${id} ends on ${on.id}`);
    };
  }

  /** A key processes an event. */
  step(on: Member, id: string, { life, n }: Progress, stamp: Stamp): void {
    if (on.state === "dead") return;
    const world = this.#world, key = this.keyOf(id);
    const { serial, from, seq } = stamp;
    if (this.processed.has(serial)) {
      world.fault("once", `${id} processes event ${serial} again`);
    }
    this.processed.set(serial, { life, n: n + 1 });
    this.owed.delete(serial);
    key.usedLives.add(life);
    const isSplit = world.kind === "split";
    const isExpected = life === key.lives.at(-1) && n === key.n;
    if (!isSplit && !isExpected && !key.mayReset) {
      const expected = `${key.lives.at(-1)}:${key.n}`;
      world.fault(
        "state",
        `${id} on ${on.id} is at ${life}:${n}, not ${expected}`,
      );
    }
    // After a split, only the events of nodes for one life have an order.
    const last = key.order.get(isSplit ? `${from} ${life}` : from) ?? 0;
    const isOrdered = !isSplit || from.startsWith("n") && !world.maySplit;
    if (isOrdered && seq <= last) {
      world.fault("order", `${id} gets ${seq} from ${from} after ${last}`);
    }
    key.order.set(from, seq).set(`${from} ${life}`, seq);
    key.n = n + 1;
    key.usedAt = world.now;
    key.mayReset = false;
  }

  rang(on: Member, serial: number): void {
    const world = this.#world, timer = this.timers.get(serial);
    if (on.state === "dead" || !timer) return;
    world.count("timers");
    const { id } = timer, lateMs = world.now - timer.dueAt;
    if (lateMs < -2) world.fault("timer", `${id} rings ${-lateMs} ms early`);
    if (timer.rings++ > 0 && world.isSafe) {
      world.fault("timer", `${id} rings twice`);
    }
    if (lateMs > LATE_MS && world.isSafe) {
      world.fault("timer", `${id} rings ${lateMs} ms late`);
    }
  }

  /** The singleton ticks once a second. */
  ticked(on: Member): void {
    const world = this.#world, pauseMs = world.now - this.tickedAt;
    if (on.state === "dead" || world.isOver) return;
    const isOff = pauseMs < 998 || pauseMs > 1_000 + LATE_MS;
    if (world.isSafe && this.tickedAt > 0 && isOff) {
      world.fault("singleton", `the lobby ticks after ${pauseMs} ms`);
    }
    this.tickedAt = world.now;
  }

  /** A promise that never ends starts in a key. */
  works(id: string): void {
    const world = this.#world;
    if (world.kind === "busy" && this.#working.has(id) && !world.isOver) {
      world.fault("work", `a join restarts the promise of ${id}`);
    }
    this.#working.add(id);
  }

  /** A key is about to throw. */
  crashes(on: Member, id: string): void {
    if (on.state === "dead") return;
    const key = this.keyOf(id);
    this.#world.count("crashes");
    key.crashes++;
    key.mayReset = true;
  }

  finished(on: Member, id: string, life: number): void {
    if (on.state === "dead") return;
    this.#world.count("finals");
    this.keyOf(id).finished = life;
  }

  /** Returns whether a key ran on the node. */
  died(on: Member, isSilent: boolean): boolean {
    if (isSilent) this.#powerFailedAt = this.#world.now;
    let hadKeys = false;
    for (const [id, key] of this.keys) {
      const copy = key.running.values().find((copy) => copy.on === on);
      if (copy) hadKeys = key.running.delete(copy);
      const isHit = copy || key.lastOn === on || key.packedOn.has(on);
      if (!isHit && !has(on, id)) continue;
      key.mayReset = true;
      key.deaths++;
    }
    return hadKeys;
  }

  /** A node publishes an event. */
  heard(on: Member, event: NodeEvent): void {
    const world = this.#world, text = `${on.id} ${JSON.stringify(event)}`;
    if (on.state === "dead" || world.isOver) return;
    switch (event.type) {
      case "state_warning":
        world.say(text);
        if (world.kind === "change") on.wasRefused = true;
        return;
      case "state_lost":
        world.say(text);
        world.count(`reports of ${event.reason}`);
        this.reports.push(event);
        if (this.#isTrue(on, event)) return;
        // The `node_down` with the cause follows the report.
        world.sim.clock.setTimeout(() => {
          if (!this.#followsReplacement(on, event)) world.fault("report", text);
        }, 0);
        return;
      case "node_stopped":
        this.#stoppedAt.set(event.node, world.now);
        return;
      case "node_down": {
        const stoppedAt = this.#stoppedAt.get(event.node) ?? -Infinity;
        const mayHaveOldHandshake = world.now - stoppedAt < setupMs;
        if (event.reason === "connection_replaced" && mayHaveOldHandshake) {
          this.#replacedAt.set(linkOf(on, event.node), world.now);
        }
        return;
      }
      case "actor_crashed": {
        const key = this.keys.get(event.actor.replace("keyed/", ""));
        if (!key || ++key.crashReports > key.crashes) {
          world.fault("crash", text);
        }
        return;
      }
      case "message_dropped":
        return world.isSafe ? world.fault("lost", text) : undefined;
      case "listener_failed":
      case "store_warning":
        return world.fault("settles", text);
    }
  }

  /**
   * A known fault: if a node stops during a handshake, TCP may retransmit its last message after the node has restarted. That
   * handshake then replaces the connection of the new run, and each node reports the other as cut off. All other rules still
   * apply, so no state may really be lost.
   */
  #followsReplacement(on: Member, { reason, node }: StateLost): boolean {
    const { kind, now } = this.#world;
    const replacedAt = this.#replacedAt.get(linkOf(on, node)) ?? -Infinity;
    return kind === "loss" && reason === "lost" && now - replacedAt < 1_000;
  }

  #isTrue(on: Member, { reason, actor, message }: StateLost): boolean {
    const world = this.#world;
    if (reason === "unfit") {
      // Only the versions of a job have different states and no `migrate`.
      this.keyOf(actor).mayReset = true;
      return world.kind === "change" && actor.startsWith("job/") &&
        /The state "open\d" no longer exists/.test(message);
    }
    if (reason !== "stopped") return !world.isSafe;
    // The new owner of a key is cut off or has lost power, and nobody knows that yet.
    for (const [id, key] of this.keys) {
      if (id.startsWith(actor.slice(0, -1)) && has(on, id)) key.mayReset = true;
    }
    return world.maySplit || world.now - this.#powerFailedAt < 2 * UNNOTICED_MS;
  }
}

function linkOf({ address }: Member, other: string): string {
  return [`n@${address}`, other].sort().join();
}

function has({ node }: Member, id: string): boolean {
  const [type, key] = id.split("/") as [string, string];
  return [...node.keyed!.keys(type)].includes(key);
}
