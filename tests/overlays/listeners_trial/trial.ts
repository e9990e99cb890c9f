/** Boxes are killed, deployed and cut off, and keys move, while two publishers never pause. `checks.ts` has the rules. */
import assert from "node:assert/strict";
import { connectOverlay, defineOverlay, startNode } from "rookery";
import { MemoryStore } from "rookery/durable";
import type { Simulation } from "../../../src/sim/mod.ts";
import { key } from "../worlds.ts";
import { Listener, type Numbered, patterns, types } from "./checks.ts";
import { clientSettings, type Form, nodeSettings, seedsName } from "./forms.ts";
import { Run } from "./run.ts";

const kinds: Record<string, object> = {
  memory: { store: false },
  saved: { store: { everyMs: 500 } },
  durable: {},
};
const publisherIps = ["10.0.0.11", "10.0.0.12"];

interface Program {
  readonly name: string;
  readonly ip: string;
  readonly isClient: boolean;
  readonly listeners: readonly {
    listener: Listener;
    afterMs: number;
    isMachine: boolean;
  }[];
  run?: Run;
  /** The subscriptions of its present run, and those for which the gap of a stop or an expiry may still come. */
  subscribed: Set<string>;
  stopped: Set<string>;
  /** The subscriptions to `*` of the latest run that had any, until they expire. */
  wildcards: string[];
}

interface Options {
  /** Whether some runs of a listener subscribe to `*`, and filter the events themselves. */
  readonly varies?: boolean;
  /** Default: one of the long forms. */
  readonly form?: Form;
}

export class Trial {
  readonly varies: boolean;
  readonly isLossy: boolean;
  readonly #form: Form;
  readonly #expires: boolean;
  readonly #plan;
  readonly #traffic;
  readonly #singleton: string;
  readonly #keys: readonly Listener[];
  readonly #boxes: readonly Program[];
  readonly #programs: readonly Program[];
  readonly #store = new MemoryStore();
  readonly #publishers: { publish(event: Numbered): unknown }[] = [];
  readonly #latest = new Map<string, Numbered>();
  readonly #story: string[] = [];
  #published = 0;
  #isBroken = false;
  #isCalm = true;

  constructor(
    readonly sim: Simulation,
    { varies = false, form }: Options = {},
  ) {
    this.varies = varies;
    this.#plan = sim.random.fork("plan");
    this.#traffic = sim.random.fork("traffic");
    const longForm = this.#below(4) > 0 ? "group" : "racks";
    this.#form = form ?? longForm;
    sim.network.setName(seedsName, publisherIps);
    this.#expires = this.#below(5) === 0;
    this.isLossy = this.#below(5) === 0;
    this.#tell(
      `form ${this.#form}, expiry ${this.#expires}, loss ${this.isLossy}`,
    );
    this.#singleton = `key${this.#below(100)}`;
    this.#keys = Object.keys(kinds).filter(() => this.#below(3)).map((kind) =>
      this.#listener(kind)
    );
    this.#boxes = [1, 2, 3].slice(0, this.#pick([1, 2, 2, 3]))
      .map((n) => this.#program(`box${n}`, `10.0.0.${n}`, false));
    this.#programs = [
      ...this.#boxes,
      this.#program("panel", "10.0.0.12", true),
    ];
  }

  readonly now = () => this.sim.clock.nowMs();

  /** Doesn't throw, since Rookery would catch that as a listener's error. */
  readonly must = (holds: unknown, text: string) => {
    if (holds) return;
    this.#tell(text);
    this.#isBroken = true;
  };

  async play() {
    const { sim } = this;
    await this.#startPublishers();
    for (const program of this.#programs) await this.#start(program);
    await sim.advanceAsync(7_000);
    this.#isCalm = false;
    if (this.isLossy) sim.network.setConditions({ lossRate: 0.03 });
    for (let round = 0; round < 4; round++) await this.#round();
    await sim.advanceAsync(10_000);
    const last = types.flatMap((type) =>
      [0, 1].map((by) => this.#publish(by, type))
    );
    await sim.advanceAsync(2_000);
    const others = this.#programs.flatMap((it) =>
      it.listeners.map(({ listener }) => listener)
    );
    for (const listener of [...this.#keys, ...others]) {
      for (const event of last) listener.mustHave(event);
    }
    assert(!this.#isBroken, this.#story.join("\n"));
  }

  async #round() {
    const clients = this.#programs.filter(({ isClient }) => isClient);
    const more = this.varies ? [...clients, ...clients] : this.#boxes;
    const program = this.#pick([...this.#programs, ...more]);
    const other = this.#pick(this.#programs), key = this.#pick(this.#keys);
    const isDouble = this.#below(4) === 0 && other !== program;
    if (this.#below(3) === 0 && key && key.name !== "memory") {
      this.#tell(`a step of the ${key.name} key fails`);
      this.#pick(this.#boxes).run!.node!.actor(key.name, this.#singleton).ask({
        type: "fail",
      }).catch(() => {});
      await this.sim.advanceAsync(1_000);
    }
    await this.#disturb(
      program,
      !program.isClient,
      isDouble ? other : undefined,
    );
    await this.sim.advanceAsync(
      this.#pick([1, 5, 6, 7, 21]) * 1_000 + this.#below(2_000),
    );
  }

  async #disturb(program: Program, mayCut: boolean, meanwhile?: Program) {
    const { sim } = this, run = program.run!;
    const fault = this.#pick(
      mayCut
        ? ["kill", "power cut", "deployment", "deployment", "pulled cable"]
        : ["kill", "deployment"],
    );
    const isCut = fault === "power cut" || fault === "pulled cable";
    const repair = Promise.withResolvers<void>();
    this.#burst();
    await sim.advanceAsync(60);
    this.#tell(`${fault}: ${program.name}`);
    if (isCut) {
      sim.network.partition([[program.ip]]);
      run.cut = repair.promise;
    }
    if (fault === "deployment") {
      program.stopped = program.stopped.union(program.subscribed);
      await run.stop();
    } else if (fault !== "pulled cable") {
      if (this.now() - run.startedAtMs > 3_000) {
        program.stopped = program.stopped.difference(program.subscribed);
      }
      run.kill();
    }
    this.#expireWildcards(program, this.now() - run.startedAtMs);
    await sim.advanceAsync(
      this.#pick([200, 2_000, 9_000, 14_000]) + this.#below(1_000),
    );
    if (meanwhile) await this.#disturb(meanwhile, false);
    if (isCut) {
      this.#tell("the network heals");
      sim.network.heal();
      run.cut = undefined;
    }
    if (fault === "pulled cable") repair.resolve();
    else await this.#start(program);
  }

  /** A wildcard that no run renews within 20 s ends. Its waiting events are dropped, so a later run is owed a gap. */
  #expireWildcards(program: Program, runMs: number) {
    const own = [...program.subscribed].filter((each) => each.endsWith(" *"));
    if (own.length > 0) program.wildcards = own;
    else if (runMs >= 20_000) {
      for (const each of program.wildcards.splice(0)) program.stopped.add(each);
    }
  }

  async #start(program: Program) {
    const { name, ip, isClient } = program;
    const run = program.run = new Run(this.sim, ip, program.run);
    this.#tell(`${name} starts`);
    this.#burst();
    const main = async () => {
      if (isClient) {
        run.client = await connectOverlay({
          ...clientSettings(this.#form),
          member_name: name,
        }, run.world);
      } else {
        run.node = await startNode({
          name,
          distribution: { cookie: key },
          durable: { store: run.view(this.#store) },
          overlays: this.#overlays(name, ip),
        }, run.world);
      }
      this.#listen(program, run);
    };
    await this.sim.settle(main());
  }

  #listen(program: Program, run: Run) {
    const keys = program.isClient ? [] : this.#keys;
    for (const key of keys) {
      run.node!.host(key.name, key.machine(run), {
        ...kinds[key.name],
        singleton: this.#singleton,
      });
    }
    // A gap concerns all listeners of a member, so that of a key or a later listener may reach the first ones.
    const hasLateOnes = keys.length > 0 ||
      program.listeners.some(({ afterMs }) => afterMs > 0);
    program.subscribed.clear();
    for (const { listener, afterMs, isMachine } of program.listeners) {
      const getsBacklog = afterMs === 0 && !this.#expires;
      const mayMiss = () =>
        !this.#isCalm &&
        (!getsBacklog || program.stopped.size > 0 || hasLateOnes);
      const isWide = this.varies && !isMachine && this.#below(2) === 0;
      program.subscribed.add(`${listener.name} ${isWide ? "*" : "list"}`);
      const types = `${isWide ? ["*"] : [...new Set(listener.list)]}`;
      const followsKey = afterMs > 0 &&
        keys.some(({ list }) => `${[...new Set(list)]}` === types);
      const how = { isMachine, isWide, getsBacklog, followsKey, mayMiss };
      const start = () => run.isStopping || listener.start(run, how);
      if (afterMs === 0) start();
      else run.world.clock.setTimeout(start, afterMs);
    }
  }

  async #startPublishers() {
    const { sim } = this;
    const bus = defineOverlay<Numbered>("bus");
    for (const ip of publisherIps) {
      const overlays = this.#overlays(`p${ip}`, ip);
      const settings = { warnings: false, topologies: {}, overlays };
      const node = await sim.settle(startNode(settings, sim.host(ip)));
      this.#publishers.push(bus.via(node));
    }
    if (this.#below(2)) {
      const client = await sim.settle(
        connectOverlay(clientSettings(this.#form), sim.host("10.0.0.11")),
      );
      this.#publishers[0] = bus.via(client);
    }
    const repeat = (by: number) => {
      this.#publish(by);
      sim.clock.setTimeout(() => repeat(by), this.#below(1_200, this.#traffic));
    };
    [0, 1].forEach(repeat);
  }

  #publish(
    by: number,
    type = types[this.#below(types.length, this.#traffic)]!,
  ) {
    const lane = `p${by}/${type}`, n = (this.#latest.get(lane)?.n ?? -1) + 1;
    const previousAtMs = this.#latest.get(lane)?.atMs ?? 0;
    const serial = this.#published++, atMs = this.now();
    const event = { type, lane, n, by, serial, atMs, previousAtMs };
    this.#publishers[by]!.publish(event);
    this.#latest.set(lane, event);
    return event;
  }

  /** More events around a start or a fault. */
  #burst() {
    for (let n = 0; n < 12; n++) {
      this.sim.clock.setTimeout(
        () => this.#publish(n % 2),
        this.#below(200, this.#traffic),
      );
    }
  }

  #program(name: string, ip: string, isClient: boolean): Program {
    const listeners = [0, 0, 50 + this.#below(500), 1_000 + this.#below(4_000)]
      .filter(() => this.#below(2))
      .map((afterMs, n) => ({
        listener: this.#listener(`${name}-${n}-after-${afterMs}`),
        afterMs,
        isMachine: this.#below(2) > 0 && !isClient,
      }));
    return {
      name,
      ip,
      isClient,
      listeners,
      subscribed: new Set(),
      stopped: new Set(),
      wildcards: [],
    };
  }

  #listener(name: string): Listener {
    const list = Array.from(
      { length: 1 + this.#below(3) },
      () => this.#pick(this.#below(3) ? types : patterns),
    );
    this.#tell(`${name} listens to ${list}`);
    return new Listener(this, name, list);
  }

  #overlays(member_name: string, ip: string) {
    const settings = nodeSettings(this.#form, ip, publisherIps);
    const redelivery_age_max = this.#expires ? 8 : 180;
    return { bus: { ...settings, member_name, redelivery_age_max } };
  }

  #tell(text: string) {
    if (!this.#isBroken) this.#story.push(`${Math.round(this.now())}: ${text}`);
  }

  #below(limit: number, random = this.#plan): number {
    return Math.floor(random.next() * limit);
  }

  #pick<Item>(items: readonly Item[]): Item {
    return items[this.#below(items.length)]!;
  }
}
