/**
 * The processor time of the inspector's page while it watches 10,000 actors that receive 1,000 events a second. Needs
 * Chromium.
 *
 * @module
 */
import assert from "node:assert/strict";
import { setTimeout as pause } from "node:timers/promises";
import type { CDPSession, Page } from "playwright-core";
import { launchChromium, noBrowser } from "../support/browser/browser.ts";
import {
  sendEvents,
  startLamps,
  watchLamps,
} from "../support/browser/lamps.ts";
import { search } from "../support/browser/page.ts";
import { Visit } from "../support/browser/visit.ts";
import type { Row } from "./table.ts";

export async function run(): Promise<readonly Row[]> {
  if (noBrowser) return [];
  await using browser = await launchChromium();
  await using program = startLamps();
  await using visit = await Visit.open(browser, program.address);
  const { page } = visit;
  using _load = sendEvents(await watchLamps(page, program));
  const cdp = await page.context().newCDPSession(page);
  await cdp.send("Performance.enable");
  const before = await usageOf(cdp);
  const tasks: number[] = [];
  while (tasks.length < 6) {
    tasks.push(await longestTaskMs(page, () => pause(10_000)));
  }
  const after = await usageOf(cdp);
  const busy = (after.threadTime - before.threadTime) /
    (after.atSeconds - before.atSeconds);
  const keyMs = await typingMs(page, "street3/lamp77");
  return [
    { name: "page under load, share of a core", value: 100 * busy, unit: "%" },
    { name: "its longest task", value: Math.max(...tasks), unit: "ms" },
    { name: "a key in its palette", value: keyMs, unit: "ms" },
  ];
}

/** The CPU time of the page's main thread so far, and the time now, in seconds. */
export async function usageOf(
  cdp: CDPSession,
): Promise<{ threadTime: number; atSeconds: number }> {
  const { metrics } = await cdp.send("Performance.getMetrics");
  const valueOf = (name: string) =>
    metrics.find((metric) => metric.name === name)!.value;
  return { threadTime: valueOf("ThreadTime"), atSeconds: valueOf("Timestamp") };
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
