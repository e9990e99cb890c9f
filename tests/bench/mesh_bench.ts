/**
 * Measures a full mesh on real sockets: how it forms, what it costs while idle, and how it becomes whole again after a
 * third of its nodes restart. `ROOKERY_MESH` nodes (default 30) run on three hosts, which are network namespaces with one
 * process each, and find each other by their heartbeats.
 *
 * @module
 */
import { setTimeout as sleep } from "node:timers/promises";
import { type Host, type RunningProcess, segment } from "../support/netns.ts";
import type { HostReport } from "./mesh_host.ts";
import { deno, type Row } from "./table.ts";
import { processorMs, residentMb } from "./usage.ts";

const idleSeconds = 10;
const formingMsMax = 90_000;

export async function run(): Promise<readonly Row[]> {
  const each = Math.round(Number(Deno.env.get("ROOKERY_MESH") ?? 30) / 3);
  if (!(each >= 1)) throw new RangeError("Set ROOKERY_MESH to 3 or more");
  const count = 3 * each;
  await using lan = await segment(3);
  const start = (host: Host): RunningProcess =>
    host.spawn([...deno("mesh_host.ts"), host.address, String(each)]);
  const processes = lan.hosts.map(start);
  const total = (
    field: Exclude<keyof HostReport, "connectedMin">,
    some = processes,
  ): number => sum(some.map((process) => reportOf(process)?.[field] ?? 0));
  const cpuMs = (some = processes): number => sum(some.map(processorMs));
  const secondsUntilWhole = async (): Promise<number> => {
    const beganAtMs = performance.now();
    const isWhole = (process: RunningProcess): boolean =>
      reportOf(process)?.connectedMin === count - 1;
    while (!processes.every(isWhole)) {
      if (performance.now() - beganAtMs > formingMsMax) {
        throw new Error("The mesh did not become whole");
      }
      await sleep(50);
    }
    return (performance.now() - beganAtMs) / 1_000;
  };
  const rows: Row[] = [];
  const add = (name: string, value: number, unit = ""): void =>
    void rows.push({ name: `${count} nodes: ${name}`, value, unit });

  add("start, until whole", await secondsUntilWhole(), "s");
  add("start, processor in total", cpuMs() / 1_000, "s");
  await sleep(5_000);

  const idle = { cpuMs: cpuMs(), bytes: await sentBytes(lan.host(0)) };
  await sleep(idleSeconds * 1_000);
  const idleCpuMs = cpuMs() - idle.cpuMs;
  const idleBytes = await sentBytes(lan.host(0)) - idle.bytes;
  add("idle, processor per node", idleCpuMs / count / idleSeconds, "ms/s");
  add("idle, sent per node", idleBytes / each / idleSeconds / 1_000, "kB/s");
  add("idle, memory per node", sum(processes.map(residentMb)) / count, "MB");
  add("start and idle, failed attempts", total("failed"));
  add("start and idle, lost connections", total("lost"));

  const staying = processes.slice(0, 2);
  const before = { cpuMs: cpuMs(staying), failed: total("failed", staying) };
  processes[2]!.kill("SIGKILL");
  await processes[2]!.status;
  processes[2] = start(lan.host(2));
  add("a third restarts, until whole", await secondsUntilWhole(), "s");
  const restartMs = cpuMs() - before.cpuMs;
  add("a third restarts, processor in total", restartMs / 1_000, "s");
  add("a third restarts, failed attempts", total("failed") - before.failed);
  return rows;
}

function reportOf({ lines }: RunningProcess): HostReport | undefined {
  const latest = lines.findLast((line) => line.startsWith("{"));
  return latest === undefined ? undefined : JSON.parse(latest);
}

/** What a host has sent to others and to itself, with the headers of all protocols. */
async function sentBytes(host: Host): Promise<number> {
  const files = ["eth0", "lo"]
    .map((device) => `/sys/class/net/${device}/statistics/tx_bytes`);
  const lines = (await host.run(["cat", ...files])).trim().split("\n");
  return sum(lines.map(Number));
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}
