/**
 * The recipe of docs/guides/production.md on three PostgreSQL servers, under traffic and faults. The rules:
 *
 * 1. Each acknowledged transfer arrives once, and in the order of its sender.
 * 2. While a shard is down, each account of the others keeps answering, and transfers between them keep arriving.
 *
 * The seed chooses the transfers and the victims, but not the timing.
 *
 * @module
 */
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import type { Node } from "rookery";
import { SeededRandom } from "rookery/sim";
import { shards, typeOf } from "../../docs/examples/bank/account.ts";
import { eventually } from "../support/eventually.ts";
import { needs } from "../support/needs.ts";
import { patienceMs, RunningProcess } from "../support/netns_process.ts";
import { PostgresServer } from "../support/postgres.ts";
import { isFullRun, propertySeed } from "../support/sim_scenario.ts";
import { keysUpTo } from "./fleet.ts";
import { copy, patient, StoreCluster } from "./store_cluster.ts";

const keys = keysUpTo(isFullRun ? 30 : 9), hostsPerShard = isFullRun ? 2 : 1;

/** The full run's outage outlasts the leases. */
const outageMs = isFullRun ? 12_000 : 0;

const program = fileURLToPath(new URL("shard_host.ts", import.meta.url));

/** Each account makes one transfer after the other, until `stop()`. */
class Traffic {
  readonly acknowledged: { from: string; to: string; n: number }[] = [];
  readonly #node: Node;
  readonly #ended: Promise<PromiseSettledResult<void>[]>;
  #isRunning = true;

  constructor(node: Node, choose: (count: number) => number) {
    this.#node = node;
    this.#ended = Promise.allSettled(keys.map(async (from) => {
      for (let n = 0; this.#isRunning; n++) {
        const to = keys[choose(keys.length)]!, startMs = performance.now();
        await node.actor(typeOf(from), from).ask({
          type: "transfer",
          from,
          to,
          n,
        }, {
          id: `${n}`,
          timeoutMs: 3 * patienceMs,
        });
        this.acknowledged.push({ from, to, n });
        // An answer doesn't wait for the deposit, so a slow machine needs longer pauses, or its backlog would only grow.
        await sleep(
          choose(500) + Math.min(3 * (performance.now() - startMs), 3_000),
        );
      }
    }));
  }

  /** Waits until each account outside of the shard `down` has made further transfers, and those among them have arrived. */
  async flows(down?: number): Promise<void> {
    const up = keys.filter((key) => typeOf(key) !== `account-${down}`);
    const start = this.acknowledged.length;
    const isIdle = (key: string) =>
      this.acknowledged.slice(start).filter(({ from }) => from === key).length <
      4;
    await eventually(() =>
      Promise.resolve(assert.deepEqual(up.filter(isIdle), []))
    );
    const due = this.acknowledged.filter(({ from }) => up.includes(from));
    for (const key of up) {
      await eventually(async () => {
        const received = await this.receivedBy(key);
        const missing = due.filter(({ from, to, n }) =>
          to === key && !received[from]?.includes(n)
        );
        assert.deepEqual(missing, []);
      });
    }
  }

  async receivedBy(key: string): Promise<Record<string, number[]>> {
    const snapshot = await this.#node.actor(typeOf(key), key).snapshot(patient);
    return Object(snapshot).context.received;
  }

  /** Resolves to the calls that have failed. */
  async stop(): Promise<unknown[]> {
    this.#isRunning = false;
    return (await this.#ended).filter(({ status }) => status === "rejected");
  }
}

const seed = propertySeed;

Deno.test({
  name:
    `transfers between shards arrive once and in order through a move, kills and an outage (seed ${seed})`,
  ignore: needs("postgres"),
}, async () => {
  assert.equal(new Set(keys.map(typeOf)).size, shards.length);
  const random = new SeededRandom(seed);
  const choose = (count: number) => Math.floor(random.next() * count);
  const killed = isFullRun ? shards : [choose(3)], unlucky = choose(3);
  await using stack = new AsyncDisposableStack();
  const servers: PostgresServer[] = [];
  while (servers.length < 3) {
    servers.push(stack.use(await PostgresServer.start()));
  }
  const urls = await Promise.all(servers.map((server) => server.newDatabase()));
  const cluster = stack.use(new StoreCluster()), web = await cluster.start();
  const startHosts = (shard: number, store = urls[shard]!) =>
    Promise.all(
      keysUpTo(hostsPerShard).map(async () => {
        const settings = cluster.settings({ store, schema: `bank_${shard}` });
        const host = stack.use(
          new RunningProcess([
            Deno.execPath(),
            "run",
            "-A",
            program,
            `account-${shard}`,
            JSON.stringify(settings),
          ]),
        );
        await host.waitFor(/ready/);
        return host;
      }),
    );
  // Shard 2 begins as a second schema of the first server.
  const hosts = await Promise.all([
    startHosts(0),
    startHosts(1),
    startHosts(2, urls[0]),
  ]);
  const endHosts = async (shard: number, signal: Deno.Signal) => {
    for (const host of hosts[shard]!) host.kill(signal);
    for (const host of hosts[shard]!) await host.status;
  };
  const traffic = new Traffic(web, choose);
  await traffic.flows();

  await endHosts(2, "SIGTERM");
  await traffic.flows(2);
  await copy(urls[0]!, urls[2]!, "bank_2");
  hosts[2] = await startHosts(2);
  await traffic.flows();

  for (const shard of killed) {
    await endHosts(shard, "SIGKILL");
    await traffic.flows(shard);
    hosts[shard] = await startHosts(shard);
    await traffic.flows();
  }

  await servers[unlucky]!.stop();
  try {
    await sleep(outageMs);
    await traffic.flows(unlucky);
  } finally {
    await servers[unlucky]!.resume();
  }
  await traffic.flows();

  assert.deepEqual(await traffic.stop(), []);
  for (const key of keys) {
    const expected: Record<string, number[]> = {};
    for (const { from, to, n } of traffic.acknowledged) {
      if (to === key) (expected[from] ??= []).push(n);
    }
    await eventually(async () =>
      assert.deepEqual(await traffic.receivedBy(key), expected)
    );
  }
  console.log(`${traffic.acknowledged.length} transfers arrived`);
});
