/**
 * Runs rounds on Node. Takes the URL of an empty database, and the options of `host` as JSON. Each line of its input names
 * a load and a system, and it answers with the µs that the main thread has spent on each event, as a line of JSON.
 *
 * @module
 */
import assert from "node:assert/strict";
import process from "node:process";
import { createInterface } from "node:readline";
import { setImmediate as nextTurn } from "node:timers/promises";
import type { AnyEventObject } from "xstate";
import { type Workload, workloadOf } from "./machines.ts";
import { type System, systems } from "./systems.ts";

/** Each actor has one caller. */
const keys = Array.from({ length: 16 }, (_, n) => `k${n}`);

const [url = "", options = "{}"] = process.argv.slice(2);
const workloads = new Map<string, Workload>();
let rounds = 0;

for await (const line of createInterface({ input: process.stdin })) {
  const [load = "", name = ""] = line.split(" ");
  const workload = workloads.get(load) ?? workloadOf(load);
  workloads.set(load, workload);
  const setup = { type: `t${++rounds}`, url, options: JSON.parse(options) };
  const system = await systems[name]!(workload.machine, setup);
  console.log(JSON.stringify(await round(system, workload)));
}
process.exit();

async function round(system: System, workload: Workload): Promise<number[]> {
  await play(system, workload.first);
  for (const key of keys) {
    await system.state(key);
    await system.watch?.(key);
  }
  // A viewer's first update costs as much as the whole state, and would outweigh the few events of a large load.
  await play(system, workload.first);
  const updatesBefore = system.updates?.() ?? 0, times: number[] = [];
  for (const event of workload.events) times.push(await play(system, event));
  if (system.updates) {
    const updates = system.updates() - updatesBefore;
    assert.ok(updates >= keys.length * times.length, `${updates} updates`);
  }
  for (const key of keys) {
    const { value, context } = await system.state(key);
    assert.deepEqual({ value, context }, workload.last);
  }
  await system.end();
  return times;
}

/** Gives all actors an event, and returns the time for one. The next event comes in another turn of the event loop. */
async function play(system: System, event: AnyEventObject): Promise<number> {
  const startUs = threadUs();
  await Promise.all(keys.map((key) => system.event(key, event)));
  await nextTurn();
  return (threadUs() - startUs) / keys.length;
}

function threadUs(): number {
  // This call makes the kernel bring the thread's time up to date.
  process.cpuUsage();
  const { user, system } = process.threadCpuUsage();
  return user + system;
}
