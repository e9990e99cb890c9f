/**
 * Puts one load on one system. Every event must arrive once and in order.
 *
 * @module
 */
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import type { Segment } from "../../support/netns.ts";
import { processorStopwatch } from "../usage.ts";
import { type Load, narrowMegabits } from "./loads.ts";
import { ask, type System } from "./systems.ts";

export interface Sample {
  /** Of all processes, for one delivered event. */
  readonly cpuUs: number;
  /** The cores that all processes would need to keep up with the publisher. */
  readonly cores: number;
  /** Delays from the call that publishes. */
  readonly medianMs: number;
  readonly percentile99Ms: number;
}

let loadsSent = 0;

export async function measure(
  { name, lan, servers, hosts }: System,
  given: Load,
): Promise<Sample> {
  const load = loadsSent++;
  const [publisher, ...subscribers] = hosts.map(([own]) => own!);
  const processes = [...hosts.flat(), ...servers];
  const askAll = <Result>(command: string, argument?: unknown) =>
    Promise.all(
      subscribers.map((each) => ask<Result>(each, command, argument)),
    );
  await ask(publisher!, "prepare", given.size);
  await askAll("expect", load);
  if (given.lossPercent) await lose(lan, given.lossPercent);
  const limited = given.narrow
    ? lan.hosts.slice(0, given.narrow === "all" ? undefined : -1)
    : [];
  for (const host of limited) await host.limit(narrowMegabits);
  const spentNs = processorStopwatch(processes);
  await ask(publisher!, "send", { ...given, load });
  await sleep(30);
  for (let looks = 0; looks < 100; looks++) {
    if ((await askAll<number>("count")).every((got) => got >= given.count)) {
      break;
    }
    await sleep(300);
  }
  const cpuNs = spentNs();
  if (given.lossPercent) await lose(lan, 0);
  for (const host of limited) await host.limit(undefined);
  const results = await askAll<{ delaysMs: number[]; misplaced: number }>(
    "result",
  );
  for (const { delaysMs, misplaced } of results) {
    assert.deepEqual([delaysMs.length, misplaced], [given.count, 0], name);
  }
  const delaysMs = results.flatMap(({ delaysMs }) => delaysMs).sort((a, b) =>
    a - b
  );
  const medianMs = delaysMs[delaysMs.length >> 1]!;
  const percentile99Ms = delaysMs[Math.floor(0.99 * delaysMs.length)]!;
  const cpuUs = cpuNs / 1_000 / delaysMs.length;
  const cores = cpuNs / 1e9 / (given.count / given.rate);
  return { cpuUs, cores, medianMs, percentile99Ms };
}

/** Drops a share of what the first subscriber sends and receives, always at the receiver. */
async function lose(lan: Segment, percent: number) {
  for (const index of [0, 1, lan.hosts.length - 1]) {
    const source = `${index === 1 ? "!= " : ""}${lan.host(1).address}`;
    const rule =
      `iifname eth0 ip saddr ${source} numgen random mod 100 < ${percent} drop`;
    const chain =
      `chain loss { type filter hook prerouting priority -450; ${rule}; }`;
    await lan.host(index).run([
      "nft",
      percent ? `table ip bench { ${chain}; }` : "delete table ip bench",
    ]);
  }
}
