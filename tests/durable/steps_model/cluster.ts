/**
 * Simulated replicas of one store, whose calls take time.
 *
 * @module
 */
import { type Node, startNode } from "rookery";
import { type Append, MemoryStore } from "rookery/durable";
import { simulation } from "rookery/sim";
import { hang, intercepted } from "../../support/store_link.ts";
import { dice } from "./programs.ts";

export const LEASE_MS = 2_000;

export interface Replica {
  readonly node: Node;
  readonly drainMs: number;
  sleep(ms: number): Promise<void>;
  kill(): void;
  isDead?: boolean;
  isCut?: boolean;
  isStopping?: boolean;
  stopped?: Promise<void>;
  /** From this time on, it may be unable to store what its steps do. */
  lostAtMs: number;
}

export class Cluster {
  readonly sim;
  readonly replicas: Replica[] = [];
  /** The warnings of all replicas. */
  readonly warnings: string[] = [];
  /** That of the latest append, or `failed`. */
  status = "absent";
  readonly counts = { reads: 0, writes: 0, timers: 0 };
  /** Called after each write. */
  written: (method: string) => void = () => {};
  readonly #store = new MemoryStore();
  readonly #latencyMs: number;
  readonly #dice;

  constructor(seed: number, latencyMs: number) {
    this.sim = simulation({ seed });
    this.#latencyMs = latencyMs;
    this.#dice = dice(seed + 1);
  }

  async start(drainMs: number): Promise<Replica> {
    const host = this.sim.host(`10.0.0.${this.replicas.length + 1}`);
    const { clock } = host, setTimeout = clock.setTimeout.bind(clock);
    clock.setTimeout = (
      fire,
      ms,
    ) => (this.counts.timers++, setTimeout(fire, ms));
    const replica: Omit<Replica, "node"> = {
      drainMs,
      lostAtMs: Infinity,
      sleep: (ms) => new Promise((done) => void clock.setTimeout(done, ms)),
      kill() {
        replica.isDead = true;
        clock.sleep();
      },
    };
    const durable = { store: this.#storeOf(replica), lease_ms: LEASE_MS };
    const node = await this.sim.settle(startNode(
      { topologies: {}, warnings: false, drain_ms: drainMs, durable },
      host,
    ));
    node.events.subscribe((event) => {
      if (event.type === "store_warning") this.warnings.push(event.message);
    });
    this.replicas.push(Object.assign(replica, { node }));
    return this.replicas.at(-1)!;
  }

  #storeOf(replica: Omit<Replica, "node">) {
    const ms = this.#latencyMs;
    const travel = () => replica.sleep(this.#dice.below(ms + 1));
    return intercepted(this.#store, async (call, name, given) => {
      const method = String(name);
      const writes = method === "writeLogs" || method === "append";
      if (writes && ms) await travel();
      if (replica.isCut) throw new Error("unreachable");
      if (replica.isDead) await hang();
      if (method === "readLogs") this.counts.reads++;
      const result = await call();
      if (method === "append" && (result as boolean[])[0]) {
        const { status, value } = (given[0] as Append[])[0]!;
        this.status = value === "failed" ? value : status;
      }
      if (writes) {
        this.counts.writes++;
        this.written(method);
        if (ms) await travel();
      }
      return replica.isDead ? hang() : result;
    });
  }
}
