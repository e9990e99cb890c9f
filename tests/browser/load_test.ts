/**
 * The memory of the page while it watches 10,000 actors. tests/bench/page_bench.ts measures its speed.
 *
 * It takes much processor time, so it runs only in the soak. `ROOKERY_LOAD_SECONDS=3600` adds an hour of 1,000 events a second.
 *
 * @module
 */
import assert from "node:assert/strict";
import { setTimeout as pause } from "node:timers/promises";
import type { CDPSession, Page } from "playwright-core";
import {
  noBrowser as ignore,
  openBrowser,
} from "../support/browser/browser.ts";
import {
  fillRecording,
  sendEvents,
  startLamps,
  watchLamps,
} from "../support/browser/lamps.ts";
import { panelOf } from "../support/browser/page.ts";
import type { Program } from "../support/browser/program.ts";
import { inFullRun, isFullRun } from "../support/sim_scenario.ts";

const browser = openBrowser();

const seconds = Number(Deno.env.get("ROOKERY_LOAD_SECONDS") ?? 0);

/** How much the heap may grow after the recording is full. */
const heapGrowthMax = 1.25;

const test = inFullRun(
  "with 10,000 actors and a full recording, the page's memory stays flat",
  isFullRun || seconds > 0,
);

Deno.test({
  name: test.name,
  ignore: test.ignore || ignore,
  fn: async () => {
    await using program = startLamps();
    await using visit = await browser.visit(program.address);
    const { page } = visit;
    const lamps = await watchLamps(page, program);
    const cdp = await page.context().newCDPSession(page);
    await catchUp(page, program, "filled");
    const before = await heapOf(cdp);

    await fillRecording(lamps);
    await catchUp(page, program, "refilled");
    using _load = sendEvents(lamps);
    await pause(seconds * 1_000);
    const after = await heapOf(cdp);
    console.log(`heap: ${Math.round(before)} MB, then ${Math.round(after)} MB`);
    assert(after < before * heapGrowthMax, "the heap grew");
  },
});

/** Waits until the page has recorded everything so far. */
async function catchUp(
  page: Page,
  program: Program,
  type: string,
): Promise<void> {
  program.at("street0/lamp7").send({ type });
  await panelOf(page).locator(".event").getByText(type, { exact: true })
    .waitFor();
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
