/**
 * Measures a full mesh: its idle cost, and the time until it is whole again after a third of its nodes restart. Each node
 * knows two others, and finds the rest through them. 100 nodes are simulated; `ROOKERY_MESH` (default 12) real ones run in
 * a network namespace, each in a process of its own.
 *
 * @module
 */
import { cpuUsage } from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import { type Node, type NodeSettings, startNode } from "../../mod.ts";
import { simulation } from "../../src/sim/mod.ts";
import { HostedNodes } from "../support/hosted_nodes.ts";
import { loneHost } from "../support/netns.ts";
import { median, type Row } from "./table.ts";
import { processorMs, residentMb } from "./usage.ts";

const idleSeconds = 20;
const stepMs = 20;
const formingMsMax = 120_000;

export async function run(): Promise<readonly Row[]> {
  return [
    ...await real(Number(Deno.env.get("ROOKERY_MESH") ?? 12)),
    ...await simulated(100),
  ];
}

async function simulated(count: number): Promise<readonly Row[]> {
  const sim = simulation({ seed: 1 });
  const addressOf = (index: number): string => `10.0.0.${index + 1}`;
  let opened = 0;
  const start = (index: number): Promise<Node> =>
    startNode(
      settingsOf(index, addressOf),
      sim.host(addressOf(index)),
      ({ type }) => opened += Number(type === "connect_node_ok"),
    );
  const indexes = [...Array(count).keys()];
  const nodes = await sim.settle(Promise.all(indexes.map(start)));
  const whole = (): Promise<void> =>
    until(
      () => nodes.every((node) => node.nodes().length === count - 1),
      sim.advanceAsync,
    );
  const sent = (): number =>
    sum(nodes.flatMap((node) => node.nodes().map(({ bytesOut }) => bytesOut)));
  await whole();
  await sim.advanceAsync(10_000);
  const idle = { bytes: sent(), cpuMs: ownCpuMs() };
  await sim.advanceAsync(idleSeconds * 1_000);
  const bytes = (sent() - idle.bytes) / count / idleSeconds;
  const idleCpuMs = (ownCpuMs() - idle.cpuMs) / count / idleSeconds;

  const before = { opened, atMs: sim.clock.nowMs(), cpuMs: ownCpuMs() };
  await sim.settle(Promise.all(
    indexes.filter(restarts).map(async (index) => {
      sim.network.host(addressOf(index)).kill();
      await nodes[index]!.stop();
      nodes[index] = await start(index);
    }),
  ));
  await whole();
  const rows = rowsOf(`${count} simulated nodes`, [
    ["idle, processor per node", idleCpuMs, "ms/s"],
    ["idle, sent per node", bytes, "B/s"],
    ["restart, until whole", sim.clock.nowMs() - before.atMs, "virtual ms"],
    ["restart, processor in total", ownCpuMs() - before.cpuMs, "ms"],
    ["restart, opened", opened - before.opened, "connections"],
  ]);
  await Promise.all(nodes.map((node) => node.stop()));
  return rows;
}

async function real(count: number): Promise<readonly Row[]> {
  await using host = await loneHost();
  const nodes: HostedNodes[] = [];
  const start = async (index: number): Promise<void> => {
    nodes[index] = new HostedNodes(host);
    await nodes[index].start("n", settingsOf(index, () => "127.0.0.1"));
  };
  const whole = (): Promise<void> =>
    until(
      () =>
        nodes.every((node) =>
          node.events(/^n node_up/).length -
              node.events(/^n node_down/).length === count - 1
        ),
      sleep,
    );
  const cpuMs = (some = nodes): number =>
    sum(some.map(({ process }) => processorMs(process)));
  const opened = (some = nodes): number =>
    some.flatMap((node) => node.events(/^n connect_node_ok/)).length;
  const indexes = [...Array(count).keys()];
  for (const index of indexes) await start(index);
  await whole();
  await sleep(idleSeconds * 1_000);
  const idleAtMs = cpuMs();
  await sleep(idleSeconds * 1_000);
  const idleCpuMs = (cpuMs() - idleAtMs) / count / idleSeconds;
  const mb = median(nodes.map(({ process }) => residentMb(process)));

  const staying = nodes.filter((_, index) => !restarts(index));
  const before = {
    opened: opened(staying),
    atMs: performance.now(),
    cpuMs: cpuMs(staying),
  };
  await Promise.all(
    indexes.filter(restarts).map(async (index) => {
      nodes[index]!.process.kill("SIGKILL");
      await nodes[index]!.process.status;
      await start(index);
    }),
  );
  await whole();
  return rowsOf(`${count} real nodes`, [
    ["idle, processor per node", idleCpuMs, "ms/s"],
    ["idle, memory per node", mb, "MB"],
    ["restart, until whole", performance.now() - before.atMs, "ms"],
    ["restart, processor in total", cpuMs() - before.cpuMs, "ms"],
    ["restart, opened", opened() - before.opened, "connections"],
  ]);
}

function settingsOf(
  index: number,
  addressOf: (index: number) => string,
): NodeSettings {
  const nameOf = (index: number): string => `n${index}@${addressOf(index)}`;
  return {
    name: nameOf(index),
    topologies: {},
    distribution: { cookie: "monster", connect: [0, 1].map(nameOf) },
  };
}

/** A third of the nodes, including one of the two that all know. */
function restarts(index: number): boolean {
  return index % 3 === 1;
}

async function until(
  isWhole: () => boolean,
  wait: (ms: number) => Promise<void>,
): Promise<void> {
  for (let ms = 0; !isWhole(); ms += stepMs) {
    if (ms > formingMsMax) throw new Error("The mesh did not become whole");
    await wait(stepMs);
  }
}

function rowsOf(
  mesh: string,
  figures: readonly (readonly [string, number, string])[],
): readonly Row[] {
  return figures.map(([name, value, unit]) => ({
    name: `${mesh}: ${name}`,
    value,
    unit,
  }));
}

function ownCpuMs(): number {
  const { user, system } = cpuUsage();
  return (user + system) / 1_000;
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}
