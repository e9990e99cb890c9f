/**
 * The simulated computers of a plan: how they start, fail and die, and what they use.
 *
 * @module
 */
import { defineOverlay, type Node, startNode } from "rookery";
import { type DurableStore, MemoryStore } from "rookery/durable";
import { type Simulation, simulation } from "rookery/sim";
import type { Append } from "../../../src/ports/store.ts";
import type { Clock } from "../../../src/ports/world.ts";
import { range, secret } from "../sites.ts";
import { hang, intercepted } from "../../support/store_link.ts";
import { hostSite } from "./application.ts";
import type { Extra, Plan, Trouble } from "./plan.ts";

const seedIp = "10.0.0.99";

/** One process, from its start to its end. */
export interface Life {
  readonly node: Node;
  readonly clock: Clock;
  readonly ended: AbortController;
  feeds: number;
}

export interface Box {
  readonly ip: string;
  /** Undefined without a store. */
  readonly site: number | undefined;
  life?: Life;
}

export class Cluster {
  readonly plan: Plan;
  readonly sim: Simulation;
  readonly stores: readonly MemoryStore[];
  readonly boxes: readonly Box[];
  /** The box without a store, which makes most calls. */
  readonly front: Box;
  readonly victims: readonly Box[];
  readonly used = { timers: 0, packets: 0, "store calls": 0 };
  /** By actor: the characters of its largest row, and of its latest. */
  readonly rows = new Map<string, { largest: number; latest: number }>();
  readonly beatsAtMs = new Map<Extra, number>();
  readonly arrivedInMemory: string[] = [];
  dropped = 0;
  /** While it lasts. */
  trouble: Trouble | undefined;

  constructor(seed: number, plan: Plan) {
    this.plan = plan;
    this.sim = simulation({ seed });
    this.stores = plan.replicas.map(() => new MemoryStore());
    const sites = plan.replicas.flatMap((count, site) =>
      range(count).map(() => site)
    );
    this.boxes = [...sites, undefined].map((site, at) => ({
      ip: `10.0.0.${at + 1}`,
      site,
    }));
    this.front = this.boxes.at(-1)!;
    this.victims = this.boxes.filter(({ site }) => site === 0);
    // Each timer of the simulation that is not a host's delivers a packet.
    const { clock } = this.sim, setTimeout = clock.setTimeout.bind(clock);
    clock.setTimeout = (fire, ms) => {
      this.used.packets++;
      return setTimeout(fire, ms);
    };
  }

  async start(): Promise<void> {
    const seed: Box = { ip: seedIp, site: undefined };
    if (this.plan.losesSeed) await this.boot(seed);
    for (const box of this.boxes) await this.boot(box);
    await this.sim.advanceAsync(5_000);
    if (this.plan.losesSeed) await this.stop(seed);
  }

  async boot(box: Box): Promise<void> {
    const { ip, site } = box, { sim, plan } = this;
    const host = sim.host(ip), ended = new AbortController();
    const clock = this.#clockOf(host.clock, ended.signal);
    const known = plan.losesSeed ? [seedIp] : this.boxes.map(({ ip }) => ip);
    const connect = known.filter((other) => other !== ip).map((other) =>
      `box@${other}`
    );
    const isOnBus = plan.extras.includes("listener") &&
      [this.front, this.victims[0]].includes(box);
    const bus = {
      port: 6666,
      symmetric_key: secret,
      multicast: { ip: "239.255.1.1" },
    };
    const node = await sim.settle(
      startNode(
        {
          name: `box@${ip}`,
          topologies: {},
          warnings: false,
          distribution: { cookie: secret, connect },
          ...site !== undefined &&
            { durable: { store: this.#storeOf(site, clock, ended.signal) } },
          ...isOnBus && { overlays: { bus } },
        },
        { ...host, clock },
      ),
    );
    box.life = { node, clock, ended, feeds: 0 };
    node.events.subscribe((event) => {
      if (event.type === "message_dropped") this.dropped += event.count;
    });
    if (site === undefined) return;
    if (isOnBus) {
      defineOverlay("bus").via(node).on(
        "news",
        () => this.beat("listener"),
      );
    }
    if (this.trouble !== "unhosted") this.host(box);
  }

  host(box: Box): void {
    const life = box.life!, { isLong, padLength } = this.plan;
    hostSite(life.node, box.site!, {
      service: async () => {
        await sleep(life.clock, 300);
        if (this.trouble === "service") throw new Error("503");
      },
      pad: () => this.trouble && isLong ? "x".repeat(padLength) : "",
      beat: (name) => this.beat(name),
      arrived: (id) => this.arrivedInMemory.push(id),
      feed: () => {
        life.feeds++;
        return () => life.feeds--;
      },
    });
  }

  beat(name: Extra): void {
    this.beatsAtMs.set(name, this.sim.clock.nowMs());
  }

  kill({ ip, life }: Box): void {
    life?.ended.abort();
    this.sim.network.host(ip).kill();
  }

  async stop(box: Box): Promise<void> {
    await this.sim.settle(box.life!.node.stop());
    this.kill(box);
  }

  #clockOf(clock: Clock, ended: AbortSignal): Clock {
    const own: Partial<Clock> = {
      setTimeout: (fire, ms) => {
        this.used.timers++;
        this.used.packets--;
        return clock.setTimeout(() => ended.aborted || fire(), ms);
      },
      watchJumps: (listener) =>
        clock.watchJumps?.(() => ended.aborted || listener()) ?? (() => {}),
    };
    return new Proxy(clock, {
      get(_, name: keyof Clock): unknown {
        const member = own[name] ?? clock[name];
        return typeof member === "function" ? member.bind(clock) : member;
      },
    });
  }

  #storeOf(site: number, clock: Clock, ended: AbortSignal): DurableStore {
    return intercepted(this.stores[site]!, async (call, method, [given]) => {
      this.used["store calls"]++;
      if (method === "append") {
        await sleep(clock, this.trouble === "slow" && site === 1 ? 1_500 : 3);
        for (const { id, state: { length } } of given as Append[]) {
          const largest = Math.max(length, this.rows.get(id)?.largest ?? 0);
          this.rows.set(id, { largest, latest: length });
        }
      }
      if (ended.aborted) await hang();
      if (this.trouble === "store" && site === 0) {
        throw new Error("ECONNREFUSED");
      }
      return await call();
    });
  }
}

function sleep(clock: Clock, ms: number): Promise<void> {
  return new Promise((resolve) => clock.setTimeout(resolve, ms));
}
