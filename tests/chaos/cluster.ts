/**
 * Starts and stops the processes of the bank, and collects what the checks need.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { bundled } from "../support/bundled.ts";
import { freePort } from "../support/free_port.ts";
import { patienceMs, RunningProcess } from "../support/netns_process.ts";
import type { Database } from "./database.ts";
import { type Audit, Log } from "./log.ts";
import type { ReplicaOptions } from "./replica.ts";

/** At most one replica runs in each. */
export const slots: readonly number[] = [0, 1, 2];

interface ClusterOptions
  extends
    Pick<ReplicaOptions, "folder" | "seed" | "pace" | "openMax" | "leaseMs"> {
  readonly database: Database;
  readonly isConnected: boolean;
  /** What differs for the replica in a slot. */
  readonly optionsOf?: (
    slot: number,
  ) => Partial<Pick<ReplicaOptions, "store" | "skewMs" | "hasLimits">>;
}

export interface Replica {
  readonly name: string;
  /** The name of its node, which its successors have too if they are connected. */
  readonly node: string;
  readonly process: RunningProcess;
}

/** Everything that is known of a run. */
export interface History {
  readonly log: Log;
  readonly audit: Audit;
  /** The ids of the transactions that have committed. */
  readonly committed: ReadonlySet<string>;
  /** When each replica that was killed got the signal. */
  readonly killedAtMs: ReadonlyMap<string, number>;
  /** The replicas that ran until the end. */
  readonly survivors: readonly string[];
}

/** Rows that must go away once the load has ended. */
const unfinished =
  `SELECT 'inbox', recipient FROM durable_inbox WHERE type <> 'clock'
  UNION ALL SELECT 'ticket', id FROM durable_ticket
  UNION ALL SELECT 'holder', id FROM durable_actor WHERE holder IS NOT NULL
  UNION ALL SELECT status, id FROM durable_actor WHERE type IN ('transfer', 'job') AND status IN ('active', 'parked')
  UNION ALL SELECT 'grant', name FROM durable_ledger WHERE body LIKE '%"grants":[{%'`;

/** Its methods throw if a replica crashes, doesn't start or doesn't stop. */
export class Cluster implements AsyncDisposable {
  /** All replicas so far. */
  readonly replicas: Replica[] = [];
  readonly #options: ClusterOptions;
  readonly #running = new Map<number, Replica>();
  readonly #killedAtMs = new Map<string, number>();
  readonly #epmdPort = freePort();

  constructor(options: ClusterOptions) {
    this.#options = options;
  }

  get log(): Log {
    return new Log(this.#options.folder);
  }

  /** The replica that runs in a slot. */
  at(slot: number): Replica {
    return this.#running.get(slot)!;
  }

  async start(slot: number): Promise<void> {
    const replica = this.#spawn(slot, false);
    this.#running.set(slot, replica);
    await replica.process.waitFor(/^ready/);
  }

  /** Ends the load of a replica, and waits until its calls have ended. */
  async calm(slot: number): Promise<void> {
    const { process } = this.at(slot);
    await process.writeLine("calm");
    await process.waitFor(/^calm$/);
  }

  async stop(slot: number): Promise<void> {
    const { process } = this.at(slot);
    this.#running.delete(slot);
    process.kill("SIGTERM");
    await process.waitFor(/^stopped$/, this.#options.leaseMs + 4_000);
    await process.status;
  }

  async kill(slot: number): Promise<void> {
    const { name, process } = this.at(slot);
    this.#running.delete(slot);
    this.#killedAtMs.set(name, Date.now());
    process.kill("SIGKILL");
    assert.equal(
      (await process.status).signal,
      "SIGKILL",
      `${name} had crashed`,
    );
  }

  /** Ends the load, and waits up to `ms` until all calls and all work have ended. Resolves to those that haven't. */
  async settle(ms: number = patienceMs): Promise<string[]> {
    const running = [...this.#running.values()], giveUpAtMs = Date.now() + ms;
    for (const { process } of running) await process.writeLine("calm");
    while (true) {
      const calling = running.filter(({ process }) =>
        !process.lines.includes("calm")
      );
      const rows = await this.#options.database.query(unfinished);
      const left = [
        ...calling.map(({ name }) => `a call of ${name}`),
        ...rows.map((row) => row.join(" ")),
      ];
      if (left.length === 0 || Date.now() > giveUpAtMs) return left;
      await sleep(300);
    }
  }

  /** Stops the replicas, and has a new one read the bank. */
  async audit(): Promise<History> {
    const { query } = this.#options.database;
    const survivors = [...this.#running.values()].map(({ name }) => name);
    await Promise.all([...this.#running.keys()].map((slot) => this.stop(slot)));
    await this.#spawn(0, true).process.waitFor(/^stopped$/);
    const { log } = this;
    return {
      log,
      audit: log.of("audit")[0]!,
      committed: new Set(
        this.#options.database.store.startsWith("postgres:")
          ? (await query("SELECT id FROM committed")).map(String)
          : [],
      ),
      killedAtMs: this.#killedAtMs,
      survivors,
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const { process } of this.replicas) process.kill("SIGKILL");
    for (const { process } of this.replicas) {
      await process[Symbol.asyncDispose]();
    }
  }

  #spawn(slot: number, isAuditor: boolean): Replica {
    const {
      folder,
      seed,
      pace,
      openMax,
      leaseMs,
      database,
      isConnected,
      optionsOf,
    } = this.#options;
    const nodes = slots.map((slot) => `r${slot}@127.0.0.1`);
    const number = this.replicas.length + 1, name = `r${slot}-${number}`;
    const node = isConnected && !isAuditor ? nodes[slot]! : `${name}@127.0.0.1`;
    const distribution = {
      cookie: Buffer.from(folder).toString("hex"),
      epmd_port: this.#epmdPort,
      connect: nodes.filter((other) => other !== node),
    };
    const options: ReplicaOptions = {
      name,
      folder,
      pace,
      openMax,
      leaseMs,
      isAuditor,
      seed: seed * 1_000 + number,
      settings: { name: node, ...nodes.includes(node) && { distribution } },
      store: database.store,
      skewMs: 0,
      hasLimits: true,
      ...optionsOf?.(slot),
    };
    const process = new RunningProcess([
      Deno.execPath(),
      "run",
      "--allow-all",
      bundled("tests/chaos/replica.ts"),
      JSON.stringify(options),
    ], { input: true, env: skewed(options.skewMs) });
    this.replicas.push({ name, node, process });
    return this.replicas.at(-1)!;
  }
}

/** The environment in which libfaketime moves the date. */
function skewed(skewMs: number): Record<string, string> {
  return skewMs === 0 ? {} : {
    LD_PRELOAD: "/usr/$LIB/faketime/libfaketimeMT.so.1",
    DONT_FAKE_MONOTONIC: "1",
    FAKETIME: `${skewMs > 0 ? "+" : ""}${skewMs / 1_000}`,
  };
}
