/**
 * Compares an `ask` to a busy saved key with one to a key with `store: false`, in alternating rounds. Two processes on Deno
 * have 100 keys and 64 callers, and every answer is checked. The processor time is that of both, without PostgreSQL's.
 *
 * @module
 */
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import type { Scope } from "../support/beam/driver.ts";
import { RookeryNode } from "../support/beam/rookery_node.ts";
import { needs } from "../support/needs.ts";
import { loneHost } from "../support/netns.ts";
import { PostgresServer, sql } from "../support/postgres.ts";
import { median, type Row } from "./table.ts";
import { processorMs } from "./usage.ts";

const keys = 100, callers = 64, everyMs = 1_000;
const rounds = 7, warmUpRounds = 1, forMs = 3_000;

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
  const spentMs = () =>
    processorMs(caller.process) + processorMs(callee.process);
  const writes = async () =>
    Number((await sql(store, "SELECT sum(seq) FROM durable_actor"))[0]![0]);
  async function measured(type: string) {
    const writesBefore = await writes(), beforeMs = spentMs();
    const asks = await caller.run(callKeys, type, keys, callers, forMs);
    // The last saves belong to this round.
    await sleep(everyMs + 200);
    const costUs = (spentMs() - beforeMs) * 1_000 / asks;
    return { asks, costUs, writes: await writes() - writesBefore };
  }
  const samples: Record<string, Awaited<ReturnType<typeof measured>>>[] = [];
  for (let round = -warmUpRounds; round < rounds; round++) {
    const memory = await measured("memory"), saved = await measured("saved");
    if (round >= 0) samples.push({ memory, saved });
  }
  const row = (
    name: string,
    unit: string,
    read: (sample: typeof samples[number]) => number,
  ): Row => ({ name, unit, value: median(samples.map(read)) });
  return [
    row("ask, store: false: processor", "µs", ({ memory }) => memory!.costUs),
    row("ask, saved: processor", "µs", ({ saved }) => saved!.costUs),
    row(
      "ask, saved: times store: false",
      "",
      ({ saved, memory }) => saved!.costUs / memory!.costUs,
    ),
    row(`saved: asks in ${forMs} ms`, "", ({ saved }) => saved!.asks),
    row(
      `saved: writes for them, on ${keys} keys`,
      "",
      ({ saved }) => saved!.writes,
    ),
  ];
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
