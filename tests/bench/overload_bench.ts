/**
 * Offers one durable actor five times the asks that it can answer, for a minute: two processes on Node, and PostgreSQL with
 * `fsync`. Needs Linux. `LOADS=cpu,work` and `RUSH_SECONDS=10` choose less.
 *
 * @module
 */
import process from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import { bundle } from "../runtimes/bundle.ts";
import { freePort } from "../support/free_port.ts";
import { needs, whereIs } from "../support/needs.ts";
import { RunningProcess } from "../support/netns_process.ts";
import { PostgresServer } from "../support/postgres.ts";
import type { Figures, Rush } from "./overload/node.ts";
import { type Row, selected } from "./table.ts";
import { residentMb } from "./usage.ts";

const program = "tests/bench/overload/node";
const seconds = Number(process.env.RUSH_SECONDS ?? 60);

const loads: Readonly<Record<string, Pick<Rush, "type" | "hasIds">>> = {
  "cpu": { type: "cpu", hasIds: false },
  "cpu_ids": { type: "cpu", hasIds: true },
  "work": { type: "work", hasIds: false },
  "work_ids": { type: "work", hasIds: true },
};

export async function run(): Promise<readonly Row[]> {
  if (needs("postgres", "node26")) return [];
  await using bundles = await bundle([`${program}.ts`]);
  await using server = await PostgresServer.start("on");
  const rows: Row[] = [];
  for (const name of selected("LOADS", Object.keys(loads))) {
    const command = [
      whereIs("node26")!,
      "--expose-gc",
      `${bundles.folder}/${program}.js`,
    ];
    const rush = { ...loads[name]!, factor: 5, seconds };
    for (const row of await measure(command, await server.newSchema(), rush)) {
      rows.push({ ...row, name: `overload, ${name}: ${row.name}` });
    }
  }
  return rows;
}

async function measure(
  command: readonly string[],
  url: string,
  rush: Rush,
): Promise<readonly Row[]> {
  await using stack = new AsyncDisposableStack();
  const epmdPort = `${freePort()}`;
  const start = async (role: string): Promise<RunningProcess> => {
    const node = stack.use(
      new RunningProcess([...command, role, epmdPort, url], { input: true }),
    );
    await node.waitFor(/^ready$/);
    return node;
  };
  const nodes = { host: await start("host"), caller: await start("caller") };
  await nodes.caller.writeLine(JSON.stringify(rush));
  await nodes.caller.waitFor(/^rush$/);
  const memory: Row[] = [];
  const noteMemory = async (when: string): Promise<void> => {
    for (const [role, node] of Object.entries(nodes)) {
      const name = `${role}, ${when}`, unit = "MB";
      memory.push({ name, value: residentMb(node), unit });
      await node.writeLine(`heap ${when}`);
      const line = await node.waitFor(new RegExp(`^heap ${when}: `));
      const value = Number(line.split(": ")[1]);
      memory.push({ name: `${name}: heap after gc`, value, unit });
    }
  };
  await noteMemory("before");
  await sleep(500 * seconds);
  await noteMemory("halfway");
  const figures: Figures = JSON.parse(
    await nodes.caller.waitFor(/^\{/, 1_000 * seconds + 120_000),
  );
  await noteMemory("at the end");
  const trouble = Object.values(nodes).flatMap(({ lines }) => lines)
    .filter((line) => line.startsWith("trouble"));
  return [
    { name: "capacity", value: figures.capacity, unit: "/s" },
    { name: "answered in time", value: figures.goodput, unit: "%" },
    {
      name: "the same in the second half",
      value: figures.lateGoodput,
      unit: "%",
    },
    { name: "timeouts", value: figures.timeouts, unit: "" },
    { name: "effects without an answer", value: figures.lateEffects, unit: "" },
    { name: "recovery", value: figures.recoveryMs, unit: "ms" },
    { name: "slowest ask to another actor", value: figures.coldMs, unit: "ms" },
    { name: "nodes down and leases lost", value: trouble.length, unit: "" },
    ...memory,
  ];
}
