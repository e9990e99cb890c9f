/**
 * Compares an `ask` to a busy saved key with one to a key with `store: false`. Each round measures both, in alternating order,
 * and the result is the median of the rounds' ratios, so that a change in the machine's speed affects few of them.
 *
 * Two processes on Deno have 100 keys and 64 callers, and every answer is checked. The processor time is that of both,
 * without PostgreSQL's.
 *
 * @module
 */
import process from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import type { Scope } from "../support/beam/driver.ts";
import { RookeryNode } from "../support/beam/rookery_node.ts";
import { needs } from "../support/needs.ts";
import { loneHost } from "../support/netns.ts";
import { PostgresServer, sql } from "../support/postgres.ts";
import { median, type Row } from "./table.ts";

const keys = 100, fewKeys = 10, callers = 64, everyMs = 1_000;
const rounds = 16, warmUpRounds = 4;

/** The asks of a measurement end just before their saves are due, and the pause covers these. So it pays for one save of each key. */
const forMs = 950, pauseMs = 200;

const driver = new URL("../support/beam/driver.ts", import.meta.url);
const command = [Deno.execPath(), "run", "-A", fileURLToPath(driver)];

export async function run(): Promise<readonly Row[]> {
  if (needs("ip", "postgres")) return [];
  await using database = await PostgresServer.start("on");
  await using host = await loneHost();
  const store = await database.newSchema(database.folder);
  await using callee = await RookeryNode.start(host, {
    ...{ name: "callee", command, durable: { store } },
  });
  await using caller = await RookeryNode.start(host, {
    ...{ name: "caller", command, distribution: { connect: [callee.node] } },
  });
  await callee.run(({ node, actors }, everyMs) => {
    node.host("memory", actors.doublerMachine, { store: false });
    node.host("saved", actors.doublerMachine, { store: { everyMs } });
  }, everyMs);
  const spentUs = async () =>
    await caller.run(usedUs) + await callee.run(usedUs);
  const writes = async () =>
    Number((await sql(store, "SELECT sum(seq) FROM durable_actor"))[0]![0]);
  async function measured(type: string, used = keys) {
    const writesBefore = await writes(), beforeUs = await spentUs();
    const asks = await caller.run(callKeys, type, used, callers, forMs);
    await sleep(pauseMs);
    const costUs = (await spentUs() - beforeUs) / asks;
    return { asks, costUs, writes: await writes() - writesBefore };
  }
  const samples: Record<string, Awaited<ReturnType<typeof measured>>>[] = [];
  const order = ["memory", "saved"];
  for (let round = -warmUpRounds; round < rounds; round++) {
    const sample: typeof samples[number] = {};
    for (const type of order.reverse()) sample[type] = await measured(type);
    if (round >= 0) samples.push(sample);
  }
  const few = await measured("saved", fewKeys);
  const ratios = samples
    .map(({ saved, memory }) => saved!.costUs / memory!.costUs)
    .sort((a, b) => a - b);
  const row = (
    name: string,
    unit: string,
    read: (sample: typeof samples[number]) => number,
  ): Row => ({ name, unit, value: median(samples.map(read)) });
  return [
    row("ask, store: false: processor", "µs", ({ memory }) => memory!.costUs),
    row("ask, saved: processor", "µs", ({ saved }) => saved!.costUs),
    { name: "ask, saved: times store: false", unit: "", value: median(ratios) },
    { name: "the same, lower quartile", unit: "", value: ratios[rounds / 4]! },
    {
      name: "the same, upper quartile",
      unit: "",
      value: ratios.at(-1 - rounds / 4)!,
    },
    row(`saved: asks in ${forMs} ms`, "", ({ saved }) => saved!.asks),
    row(
      `saved: writes for them, on ${keys} keys`,
      "",
      ({ saved }) => saved!.writes,
    ),
    {
      name: `saved: writes for ${few.asks} asks on ${fewKeys} keys`,
      unit: "",
      value: few.writes,
    },
  ];
}

/** The processor time of the process that runs it. The ticks in `/proc` are too coarse for so short a measurement. */
function usedUs(): number {
  const { user, system } = process.cpuUsage();
  return user + system;
}

/** Returns the number of calls. Runs in the process of the calling node. */
async function callKeys(
  { node, callRate }: Scope,
  type: string,
  keys: number,
  callers: number,
  forMs: number,
): Promise<number> {
  const actors = Array.from(
    { length: keys },
    (_, key) => node.actor(type, `k${key}`),
  );
  let count = 0;
  await callRate(
    async (n: number) => {
      const answer = await actors[n % keys]!.ask({ type: "double", n });
      if (answer !== n * 2) throw new Error(`${answer} is not 2 * ${n}`);
      count++;
    },
    callers,
    forMs,
  );
  return count;
}
