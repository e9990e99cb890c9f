/**
 * Takes three hosts of keyed actors through a rolling restart, while 64 callers on a fourth node keep asking. Each host is
 * a process that stops, and its successor must be ready before the next one does. Every key is a counter whose value the
 * caller knows, so a lost state shows.
 *
 * `KEYS` sets their number (default 100,000), and `DRAIN_MS` the hosts' `drain_ms`.
 *
 * @module
 */
import { setTimeout as sleep } from "node:timers/promises";
import type { Scope } from "../support/beam/driver.ts";
import { RookeryNode } from "../support/beam/rookery_node.ts";
import { needs } from "../support/needs.ts";
import { loneHost } from "../support/netns.ts";
import type { Row } from "./table.ts";

/** What the callers have seen so far. */
interface Tally {
  asked: number;
  failed: number;
  firstFailure: string;
  /** Answers with another count than expected. */
  wrong: number;
  slowestMs: number;
}

const names = ["a", "b", "c"];
const waitMsMax = 600_000;

export async function run(): Promise<readonly Row[]> {
  if (needs("ip")) return [];
  const keys = Number(Deno.env.get("KEYS") ?? 100_000);
  if (!(keys >= 64)) throw new RangeError("Set KEYS to 64 or more");
  const drain_ms = Number(Deno.env.get("DRAIN_MS")) || undefined;
  await using host = await loneHost();
  const connect = names.map((name) => `${name}@${host.address}`);
  const all: RookeryNode[] = [];
  const start = async (name: string): Promise<RookeryNode> => {
    const options = { name, drain_ms, distribution: { connect } };
    all.push(new RookeryNode(host, options));
    const node = all.at(-1)!;
    await node.ready();
    return node;
  };
  const startHost = async (name: string): Promise<RookeryNode> => {
    const node = await start(name);
    await node.run(({ node, actors }, keysMax) => {
      node.host("counter", actors.counterMachine, { store: false, keysMax });
    }, keys);
    await until(() => node.run(({ node }) => node.health().isReady));
    return node;
  };
  // The caller starts first, so that the EPMD that it serves stays.
  const caller = await start("caller");
  const hosts = await Promise.all(names.map(startHost));
  const tally = (): Promise<Tally> =>
    caller.run(({ shared }) => shared.get("tally") as Tally);
  const askAll = async (): Promise<void> => {
    const { asked } = await tally();
    await until(async () => (await tally()).asked >= asked + keys + 64);
  };
  await caller.run(keepAsking, keys);
  await askAll();

  const beganAtMs = performance.now();
  const stopsMs: number[] = [];
  for (const [index, node] of hosts.entries()) {
    const atMs = performance.now();
    await node.run(({ node }) => void node.stop());
    await node.waitFor("node_stopped", {}, waitMsMax);
    stopsMs.push(performance.now() - atMs);
    await node.kill();
    await startHost(names[index]!);
  }
  const restartMs = performance.now() - beganAtMs;
  await askAll();

  const { asked, failed, firstFailure, wrong, slowestMs } = await tally();
  if (failed > 0) console.error(`The first failed ask: ${firstFailure}`);
  const lost = all.flatMap(({ events }) => events)
    .filter(({ type }) => type === "state_lost");
  if (lost.length > 0) console.error("The first lost state:", lost[0]);
  return ([
    ["all three hosts", restartMs / 1_000, "s"],
    ["the slowest stop", Math.max(...stopsMs) / 1_000, "s"],
    ["asks", asked, ""],
    ["the slowest ask", slowestMs / 1_000, "s"],
    ["failed asks", failed, ""],
    ["wrong counts", wrong, ""],
    ["reports of lost states", lost.length, ""],
  ] as const).map(([name, value, unit]) => ({
    name: `rolling restart, ${keys} keys: ${name}`,
    value,
    unit,
  }));
}

/** Asks one key after the other, for ever. Runs in the process of the calling node. */
function keepAsking({ node, shared }: Scope, keys: number): void {
  const tally: Tally = {
    asked: 0,
    failed: 0,
    firstFailure: "",
    wrong: 0,
    slowestMs: 0,
  };
  shared.set("tally", tally);
  const counts = Array<number | undefined>(keys).fill(0);
  const busy = new Set<number>();
  let next = 0;
  const ask = async (key: number): Promise<void> => {
    const atMs = performance.now(), before = counts[key];
    try {
      const count = await node.actor("counter", `k${key}`).ask({ type: "add" });
      if (before !== undefined && count !== before + 1) tally.wrong++;
      counts[key] = Number(count);
    } catch (error) {
      if (tally.failed++ === 0) tally.firstFailure = String(error);
      // The actor may have counted it.
      counts[key] = undefined;
    }
    tally.asked++;
    tally.slowestMs = Math.max(tally.slowestMs, performance.now() - atMs);
  };
  const call = async (): Promise<void> => {
    while (true) {
      const key = next++ % keys;
      if (busy.has(key)) continue;
      busy.add(key);
      await ask(key);
      busy.delete(key);
    }
  };
  for (let caller = 0; caller < 64; caller++) void call();
}

async function until(holds: () => Promise<boolean>): Promise<void> {
  const endMs = performance.now() + waitMsMax;
  while (!await holds()) {
    if (performance.now() > endMs) throw new Error("The benchmark hangs");
    await sleep(100);
  }
}
