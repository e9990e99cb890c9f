/**
 * The page while it watches 10,000 actors that receive 1,000 events a second. The test measures processor time, which other
 * programs hardly change.
 *
 * `ROOKERY_LOAD_SECONDS=3600` runs it for an hour.
 *
 * @module
 */
import assert from "node:assert/strict";
import { setTimeout as pause } from "node:timers/promises";
import type { CDPSession, Page } from "playwright-core";
import { assign, createMachine, spawnChild } from "xstate";
import { type AnyRef, childOf, type Logic } from "../../src/otp/mod.ts";
import {
  noBrowser as ignore,
  openBrowser,
} from "../support/browser/browser.ts";
import { search, selectActor } from "../support/browser/page.ts";
import { Program } from "../support/browser/program.ts";

const browser = openBrowser();

const seconds = Number(Deno.env.get("ROOKERY_LOAD_SECONDS") ?? 60);

/** Starting all actors in one parent would take a minute, because XState copies its list of children each time. */
const streets = 50, lampsPerStreet = 200;

const eventsPerSecond = 1_000;

/** One of so many events goes to the selected actor. */
const selectedShare = 5;

/** Share of a core that the page may use. */
const busyMax = 0.25;

/** Processor time of the longest task, in ms. */
const taskMsMax = 100;

/** How much the heap may grow after the recording is full. */
const heapGrowthMax = 1.25;

/** Minimum number of heap samples, even on a slow machine. */
const samplesMin = 6;

const lamp: Logic = createMachine({
  id: "lamp",
  initial: "off",
  context: { presses: 0 },
  on: {
    press: {
      actions: assign({ presses: ({ context }) => context.presses + 1 }),
    },
  },
  states: { off: { on: { turn: "on" } }, on: { on: { turn: "off" } } },
});

const street: Logic = createMachine({
  id: "street",
  entry: Array.from(
    { length: lampsPerStreet },
    (_, at) => spawnChild(lamp, { id: `lamp${at}` }),
  ),
});

Deno.test({
  name:
    "with 10,000 actors and 1,000 events a second, the page stays fast and its memory flat",
  ignore,
  fn: async () => {
    const names = Array.from({ length: streets }, (_, at) => `street${at}`);
    await using program = new Program({
      actors: names.map((id) => ({ id, logic: street })),
    });
    const lamps = names.flatMap((name) =>
      Array.from(
        { length: lampsPerStreet },
        (_, at) => childOf(program.at(name), `lamp${at}`)!,
      )
    );
    await using visit = await browser.visit(program.address);
    const { page } = visit;
    await page.emulateMedia({ reducedMotion: "no-preference" });
    await selectActor(page, "street0/lamp7");
    const cdp = await page.context().newCDPSession(page);
    await cdp.send("Performance.enable");
    await fillRecording(lamps);

    using _load = sendEvents(lamps);
    const before = await usageOf(cdp);
    const heaps: number[] = [];
    const tasks: number[] = [];
    const endMs = performance.now() + seconds * 1_000;
    while (performance.now() < endMs || heaps.length < samplesMin) {
      tasks.push(await longestTaskMs(page, () => pause(10_000)));
      heaps.push(await heapOf(cdp));
    }
    const after = await usageOf(cdp);
    const busy = (after.threadTime - before.threadTime) /
      (after.atSeconds - before.atSeconds);
    console.log(
      `busy ${(100 * busy).toFixed(1)} %,`,
      `longest task ${Math.round(Math.max(...tasks))} ms,`,
      `heap ${heaps.map(Math.round).join(" ")} MB`,
    );
    assert(busy < busyMax, `the page used ${busy} of a core`);
    assert(Math.max(...tasks) < taskMsMax, `tasks took ${tasks} ms`);
    const growth = heaps.at(-1)! / heaps[0]!;
    assert(growth < heapGrowthMax, `the heap grew: ${heaps}`);

    const typing = await typingMs(page, "street3/lamp77");
    assert(typing < 50, `the palette took ${typing} ms for a key`);
  },
});

/** Sends the events of two minutes at ten times the speed, which fills the page's recording of 32 MB. */
async function fillRecording(lamps: readonly AnyRef[]): Promise<void> {
  for (let sent = 1; sent <= 120 * eventsPerSecond; sent++) {
    sendEvent(lamps, sent);
    if (sent % eventsPerSecond === 0) await pause(100);
  }
}

function sendEvent(lamps: readonly AnyRef[], number: number): void {
  const at = number % selectedShare === 0 ? 7 : number * 7 % lamps.length;
  lamps[at]!.send({ type: number % 2 ? "turn" : "press" });
}

function sendEvents(lamps: readonly AnyRef[]): Disposable {
  const beganMs = performance.now();
  let sent = 0;
  const timer = setInterval(() => {
    const due = (performance.now() - beganMs) / 1_000 * eventsPerSecond;
    for (; sent < due; sent++) sendEvent(lamps, sent);
  }, 10);
  return { [Symbol.dispose]: () => clearInterval(timer) };
}

async function usageOf(cdp: CDPSession) {
  const { metrics } = await cdp.send("Performance.getMetrics");
  const valueOf = (name: string) =>
    metrics.find((metric) => metric.name === name)!.value;
  return { threadTime: valueOf("ThreadTime"), atSeconds: valueOf("Timestamp") };
}

/** The size of the heap in MB, without garbage. */
async function heapOf(cdp: CDPSession): Promise<number> {
  const sizes: number[] = [];
  // An update between the two commands leaves new garbage.
  while (sizes.length < 3) {
    await cdp.send("HeapProfiler.collectGarbage");
    sizes.push((await cdp.send("Runtime.getHeapUsage")).usedSize);
  }
  return Math.min(...sizes) / 1e6;
}

interface TraceEvent {
  readonly name: string;
  readonly pid: number;
  readonly tid: number;
  readonly args: { readonly name?: string };
  /** Processor time in µs. */
  readonly tdur?: number;
}

/** Processor time of the longest task of the page's main thread meanwhile. */
async function longestTaskMs(
  page: Page,
  meanwhile: () => Promise<void>,
): Promise<number> {
  const browser = page.context().browser()!;
  await browser.startTracing(page, {
    categories: ["disabled-by-default-devtools.timeline"],
  });
  await meanwhile();
  const trace = await browser.stopTracing();
  const { traceEvents } = JSON.parse(new TextDecoder().decode(trace)) as {
    readonly traceEvents: readonly TraceEvent[];
  };
  const mains = new Set(
    traceEvents.filter(({ name, args }) =>
      name === "thread_name" && args.name === "CrRendererMain"
    ).map(({ tid }) => tid),
  );
  const times = traceEvents.filter(({ name, tid }) =>
    name === "RunTask" && mains.has(tid)
  ).map(({ tdur = 0 }) => tdur / 1_000);
  assert(times.length > 0, "the trace has no tasks");
  return Math.max(...times);
}

/** Median time between a key and its rendered result in the palette, in ms of processor time. */
async function typingMs(page: Page, text: string): Promise<number> {
  await search(page, "");
  const cdp = await page.context().newCDPSession(page);
  await cdp.send("Performance.enable");
  const times: number[] = [];
  for (const key of text) {
    const before = await usageOf(cdp);
    await page.keyboard.type(key);
    times.push(1_000 * ((await usageOf(cdp)).threadTime - before.threadTime));
  }
  await page.getByRole("option", { name: new RegExp(text) }).first()
    .waitFor();
  return times.sort((a, b) => a - b)[times.length >> 1]!;
}
