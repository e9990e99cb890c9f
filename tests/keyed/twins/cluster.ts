/**
 * The simulated hosts of one twin, and their store.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import { startNode } from "rookery";
import { MemoryStore } from "rookery/durable";
import { simulation } from "rookery/sim";
import { Dice } from "../moves_trial/dice.ts";
import {
  failure,
  hang,
  hidingWriters,
  intercepted,
} from "../../support/store_link.ts";
import { fixedMachines, loopMachine, migrationTo } from "./fixed_machines.ts";
import { type Outside, randomMachine } from "./random_machine.ts";
import { Transcript } from "./transcript.ts";

export const ROUND_MS = 30_000;

const IDLE_MS = 2_000;

/** Set `log` to learn what happens. */
export const story: { log?: (line: string) => void } = {};

export interface Host {
  readonly address: string;
  readonly work: Outside["work"];
  node?: any;
  isDead?: boolean;
}

export class Cluster {
  readonly isSaved: boolean;
  readonly sim: ReturnType<typeof simulation>;
  readonly seen: Transcript = new Transcript();
  readonly hosts: Host[] = [];
  readonly everyMs: number;
  /** That of the machines of new hosts. */
  version = 1;
  /** While this is true, some steps throw. */
  isBroken = false;
  isStoreDown = false;
  /** When the loop of `room/1` last ran. */
  beatAtMs = 0;
  readonly #seed: number;
  readonly #idleMs: number | undefined;
  readonly #beatMs: number;
  readonly #beganMs: number;
  readonly #database: any = new MemoryStore();
  #lastHost = 0;
  #lastCode = 0;

  constructor(seed: number, isSaved: boolean, { chance, pick }: Dice) {
    this.#seed = seed;
    this.isSaved = isSaved;
    this.sim = simulation({
      seed,
      conditions: { delayMsMin: 0, delayMsMax: 0 },
    });
    this.#beganMs = this.sim.clock.nowMs() + 5_000;
    this.everyMs = pick([200, 1_000, 60_000]);
    this.#idleMs = chance(0.6) ? IDLE_MS : undefined;
    this.#beatMs = pick([50, 1_500, 3_000]);
  }

  /** Since the first round began, in ms. */
  get now(): number {
    return this.sim.clock.nowMs() - this.#beganMs;
  }

  sleep(ms: number): Promise<void> {
    return new Promise((end) =>
      this.sim.clock.setTimeout(end, Math.max(0, ms))
    );
  }

  note(subject: string, text: string): void {
    this.#say(`${subject}: ${text}`);
    this.seen.note(subject, text, this.now);
  }

  /** Without `hasBooks`, the host lacks the types to which the others send events. */
  async join(version: number = this.version, hasBooks = true): Promise<Host> {
    const address = `10.0.0.${++this.#lastHost}`;
    const host: Host = { address, work: new Map() };
    const connect = this.hosts.map(({ node }) => node.name);
    const settings: any = {
      name: `n@${address}`,
      topologies: {},
      warnings: false,
      drain_ms: 1_000,
      distribution: { cookie: "a cookie for this trial", connect },
      durable: { store: this.#storeOf(host) },
    };
    host.node = await startNode(
      settings,
      this.sim.host(address),
      (event) => this.#published(host, event),
    );
    this.#hostTypes(host, version, hasBooks);
    this.hosts.push(host);
    this.#say(`${address} joins with version ${version}`);
    return host;
  }

  stop(host: Host): Promise<void> {
    this.#remove(host, "stops");
    return host.node.stop();
  }

  stopAll(): Promise<unknown> {
    return Promise.all([...this.hosts].map((host) => this.stop(host)));
  }

  async kill(host: Host): Promise<void> {
    host.isDead = true;
    this.#remove(host, "dies");
    this.sim.network.host(host.address).kill();
    await this.sleep(0);
    this.sim.host(host.address).clock.sleep();
  }

  #remove(host: Host, how: string): void {
    this.#say(`${host.address} ${how}`);
    this.hosts.splice(this.hosts.indexOf(host), 1);
  }

  #hostTypes(host: Host, version: number, hasBooks: boolean): void {
    const { isSaved, everyMs } = this, { node } = host, idleMs = this.#idleMs;
    const outside = this.#outsideOf(host);
    const input = (key: string): object => ({ key, name: key });
    const kind = (more = {}): object =>
      isSaved ? { input, idleMs, store: { everyMs, ...more } } : { input };
    const fixed = fixedMachines(`${version}`, outside, () => ++this.#lastCode);
    if (hasBooks) {
      node.host("ledger", fixed.ledger, { input });
      node.host("tally", fixed.tally, kind());
    }
    node.host("lot", fixed.lot, kind());
    node.host("drawer", fixed.drawer, kind());
    node.host("offer", fixed.offer, {
      ...kind(),
      migrate: migrationTo(version),
    });
    const random = randomMachine(this.#seed, `1.${version}`, outside);
    node.host("m", random, kind());
    if (!isSaved) return;
    // With `wakesLoops: false`, a loop must go to sleep.
    const loop = loopMachine(this.#beatMs, () => this.beatAtMs = this.now);
    node.host("room", loop, {
      ...kind({ wakesLoops: false }),
      idleMs: IDLE_MS,
    });
  }

  #outsideOf(host: Host): Outside {
    return {
      isSaved: this.isSaved,
      work: host.work,
      note: (subject, text) => void (host.isDead || this.note(subject, text)),
      nowMs: () => this.now,
      isBroken: () => this.isBroken,
      delay: (rounds, name) => {
        const round = Math.floor(this.now / ROUND_MS) + rounds;
        const withinMs = 6_200 + new Dice(name).below(102_400) / 64;
        return round * ROUND_MS + withinMs - this.now;
      },
    };
  }

  #storeOf(host: Host): object {
    return hidingWriters(intercepted(this.#database, (call) => {
      if (host.isDead) return hang();
      return this.isStoreDown ? failure() : call();
    }));
  }

  #published(host: Host, event: any): void {
    const { type, actor, reason } = event;
    if (/state_|crashed|dropped|suspended/.test(type)) {
      this.#say(JSON.stringify(event).slice(0, 240));
    }
    if (this.isSaved && /actor_(crashed|suspended)/.test(type)) {
      this.seen.doubt(actor.replace("keyed/", ""), this.now);
    }
    if (type === "state_lost" && reason !== "lost" && !host.isDead) {
      this.note("losses", `${actor} ${reason}`);
    }
  }

  #say(text: string): void {
    const kind = this.isSaved ? "saved" : "durable";
    story.log?.(`${kind} ${Math.round(this.now)} ${text}`);
  }
}
