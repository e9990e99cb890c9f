/**
 * The cards and the CPU time of the inspector's page while it draws a tree of 2,000 actors, and one of 20,000. Each
 * second, one in twenty actors changes its state. Needs Chromium. `inspector_bench.ts` has the cost for the node.
 *
 * @module
 */
import assert from "node:assert/strict";
import { setTimeout as pause } from "node:timers/promises";
import type { Browser } from "playwright-core";
import { launchChromium, noBrowser } from "../support/browser/browser.ts";
import { resize, selectActor } from "../support/browser/page.ts";
import { Program } from "../support/browser/program.ts";
import { Visit } from "../support/browser/visit.ts";
import { usageOf } from "./page_bench.ts";
import { type Row, table } from "./table.ts";

const sizes = [2_000, 20_000] as const;
const warmUpMs = 5_000, measuredMs = 15_000;

/** Events per second for each actor. */
const eventRate = 1 / 20;

export async function run(): Promise<readonly Row[]> {
  if (noBrowser) return [];
  await using browser = await launchChromium();
  const rows: Row[] = [], times: number[] = [];
  for (const size of sizes) {
    const { cards, cpuMs } = await measure(browser, size);
    const name = `tree of ${size.toLocaleString("en")} actors`;
    rows.push(
      { name: `${name}, cards`, value: cards, unit: "" },
      { name: `${name}, page's CPU time`, value: cpuMs, unit: "ms/s" },
    );
    times.push(cpuMs);
  }
  const growth = times[1]! / times[0]!;
  return [...rows, { name: "its growth", value: growth, unit: "times" }];
}

/** The number of cards, and the CPU time of the page's main thread in each second. */
async function measure(
  browser: Browser,
  size: number,
): Promise<{ cards: number; cpuMs: number }> {
  await using program = new Program({ poolSize: size });
  await using visit = await Visit.open(browser, program.address);
  const { page } = visit, cards = page.locator(".stage .subtree-card");
  await resize(page, 1_366, 768);
  await page.emulateMedia({ reducedMotion: "no-preference" });
  await selectActor(page, "root");
  await cards.first().waitFor();
  using _load = pressLamps(program, size);
  await pause(warmUpMs);
  const cdp = await page.context().newCDPSession(page);
  await cdp.send("Performance.enable");
  const before = await usageOf(cdp);
  await pause(measuredMs);
  const after = await usageOf(cdp);
  assert(await page.locator(".link-live").isVisible(), "the page isn't live");
  const cpuMs = 1_000 * (after.threadTime - before.threadTime) /
    (after.atSeconds - before.atSeconds);
  return { cards: await cards.count(), cpuMs };
}

/** Presses the lamps of a pool of this size in turn, until the result is disposed. */
function pressLamps(program: Program, size: number): Disposable {
  const beganMs = performance.now();
  let sent = 0;
  const timer = setInterval(() => {
    const due = (performance.now() - beganMs) / 1_000 * eventRate * size;
    for (; sent < due; sent++) {
      // One lamp of the other half stays on, and the rest off, so both states always have a card.
      program.sendToMember(sent % (size / 2), { type: "press" });
    }
  }, 10);
  program.sendToMember(size - 1, { type: "press" });
  return { [Symbol.dispose]: () => clearInterval(timer) };
}

if (import.meta.main) console.log(table(await run()));
