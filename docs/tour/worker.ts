/**
 * Runs the cluster in a worker, so that the page stays free. `channel.ts` has the messages.
 *
 * @module
 */
import "./polyfills.ts";
import type { AnyStateMachine } from "xstate";
import { answer } from "./answer.ts";
import type { FromWorker, ToWorker } from "./channel.ts";
import { Cluster } from "./cluster.ts";
import { warmUpMs } from "./warm_up.ts";

/** The side of the worker that this file needs. The types of Deno don't have it. */
interface Port {
  onmessage: (message: { readonly data: ToWorker }) => void;
  postMessage(message: FromWorker): void;
}

type StartMessage = Extract<ToWorker, { readonly type: "start" }>;

const port = globalThis as unknown as Port;

/** Pause between two steps of the clock, in ms. */
const tickMs = 25;

/** Longest step in real time, in ms. Browsers slow down the timers of pages in the background. */
const stepMsMax = 1_000;

/** A faster cluster would only keep the processor busy. */
const speedMax = 10;

/** The page shows this often what a long link repeats, in virtual ms. */
const sliceMs = 60_000;

/** A link begins this long before the first thing that happens to the cluster, in ms. */
const beforeMs = 2_000;

let cluster: Cluster | undefined;
let speed = 1;
let lastMs = 0;
let isBusy = false;
let shown = "";
const wanted: Extract<ToWorker, { readonly type: "do" }>[] = [];

port.onmessage = ({ data }) => {
  switch (data.type) {
    case "start":
      return void start(data);
    case "speed":
      speed = data.speed;
      return;
    case "do":
      return void wanted.push(data);
    case "ask":
      return void answer(cluster, data);
  }
};

async function start({ run, machine }: StartMessage): Promise<void> {
  const own = machine === undefined ? undefined : await machineFrom(machine);
  if (machine !== undefined && !own) return;
  cluster = new Cluster(run, own);
  speed = Math.min(run.speed ?? 1, speedMax);
  const firstMs = run.steps?.[0]?.atMs ?? 0;
  const beginMs = Math.max(warmUpMs, firstMs - beforeMs);
  while (cluster.atMs < beginMs) {
    await cluster.advance(Math.min(sliceMs, beginMs - cluster.atMs));
    show();
  }
  lastMs = performance.now();
  setInterval(tick, tickMs);
}

/** Loads the visitor's machine, and sends its chart. */
async function machineFrom(
  address: string,
): Promise<AnyStateMachine | undefined> {
  try {
    const [{ default: machine }, { chartOf }] = await Promise.all([
      import(address),
      import("../../src/inspector/chart/chart.ts"),
    ]);
    const chart = chartOf(machine);
    if (!chart) throw new Error("Export a machine: export default setup(…)…");
    port.postMessage({ type: "chart", chart });
    return machine;
  } catch (error) {
    const message = error instanceof Error ? error.message : String(error);
    port.postMessage({ type: "failed", message });
    return undefined;
  }
}

async function tick(): Promise<void> {
  if (isBusy || !cluster) return;
  isBusy = true;
  try {
    const nowMs = performance.now();
    const passedMs = Math.min(nowMs - lastMs, stepMsMax);
    lastMs = nowMs;
    for (const { what, to } of wanted.splice(0)) {
      cluster.do(what, to);
      // A repeated run does this between two steps, too.
      await cluster.advance(0);
    }
    await cluster.advance(Math.round(passedMs * speed));
    show();
  } finally {
    isBusy = false;
  }
}

/** Sends what has changed, besides the time. */
function show(): void {
  const { atMs, ...rest } = cluster!.view();
  const text = JSON.stringify(rest);
  if (text === shown) return;
  shown = text;
  port.postMessage({
    type: "view",
    view: { atMs, ...rest },
    steps: cluster!.steps,
  });
}
