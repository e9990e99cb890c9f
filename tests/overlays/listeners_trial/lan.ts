/**
 * Starts the members of a scene, and makes its random choices.
 *
 * @module
 */
import {
  connectOverlay,
  defineOverlay,
  type Overlay,
  startNode,
} from "rookery";
import { type Simulation, simulation } from "../../../src/sim/mod.ts";
import { clientSettings, type Form, nodeSettings, seedsName } from "./forms.ts";
import { Run } from "./run.ts";

export type Counted = { type: string; n: number; text?: string };

export interface Member {
  readonly run: Run;
  readonly bus: ReturnType<Overlay<Counted>["via"]>;
}

interface Options {
  readonly settings?: object;
}

export const ipOf = (host: number) => `10.0.0.${host}`;
const seeds = [1, 2].map(ipOf);

export class Lan {
  readonly sim: Simulation;
  form: Form;
  readonly #plan;

  constructor(seed: number) {
    this.sim = simulation({ seed });
    this.#plan = this.sim.random.fork("plan");
    this.form = this.pick(["group", "name", "seeds"]);
    this.sim.network.setName(seedsName, seeds);
  }

  readonly now = () => this.sim.clock.nowMs();
  readonly wait = (ms: number) => this.sim.advanceAsync(ms);
  readonly below = (limit: number) => Math.floor(this.#plan.next() * limit);
  readonly pick = <const Item>(items: readonly Item[]): Item =>
    items[this.below(items.length)]!;

  settingsOf(host: number) {
    const member_name = `node${host}`;
    return {
      ...nodeSettings(this.form, ipOf(host), seeds),
      member_name,
    };
  }

  async node(host: number, options: Options = {}): Promise<Member> {
    const run = new Run(this.sim, ipOf(host));
    const bus = {
      ...this.settingsOf(host),
      ...options.settings,
    };
    const node = run.node = await this.sim.settle(
      startNode({ topologies: {}, overlays: { bus } }, run.world),
    );
    return { run, bus: defineOverlay<Counted>("bus").via(node) };
  }

  async client(host: number, options: Options = {}): Promise<Member> {
    const run = new Run(this.sim, ipOf(host));
    const settings = {
      ...clientSettings(this.form),
      member_name: `client${host}`,
      ...options.settings,
    };
    const client = run.client = await this.sim.settle(
      connectOverlay(settings, run.world),
    );
    return { run, bus: defineOverlay<Counted>("bus").via(client) };
  }

  /** Decides whether a host's program is a node or a client. Returns a function that starts its next run. */
  async program(
    host: number,
    options?: Options,
  ): Promise<() => Promise<Member>> {
    if (this.below(2)) return () => this.node(host, options);
    await this.node(host);
    return () => this.client(host, options);
  }

  async member(host: number, options?: Options): Promise<Member> {
    const start = await this.program(host, options);
    return await start();
  }

  unplug(...hosts: number[]) {
    this.sim.network.partition(hosts.map((host) => [ipOf(host)]));
  }
}

/** Collects the numbers of a member's events, and its gaps. */
export function listen({ bus }: Member, types: string | readonly string[]) {
  const got: (number | "gap")[] = [];
  bus.on(types, ({ n }) => got.push(n), { onMissed: () => got.push("gap") });
  return got;
}

export function range(length: number, from = 0): number[] {
  return Array.from({ length }, (_, n) => from + n);
}
