/**
 * Finds and uses the parts of the inspector's page.
 *
 * @module
 */
import assert from "node:assert/strict";
import { isDeepStrictEqual } from "node:util";
import type { Locator, Page } from "playwright-core";
import {
  fragmentOf,
  placeIn,
} from "../../../src/inspector/page/shell/fragment_text.ts";
import { patienceMs } from "./visit.ts";

/** The row of the actor at this path in the tree. A root has its name as the path. */
export function rowOf(page: Page, path: string): Locator {
  const [actor, root] = ["actor", "root"].map((what) =>
    `[id="line-${encodeURIComponent(`${what}:${path}`)}"]`
  );
  return page.locator(`${actor}, ${root}`);
}

/** The button that opens the menu with the nodes, the colours and the logout. */
export function menuOf(page: Page): Locator {
  return page.locator(".node-button");
}

/** Lists the actors of Rookery. */
export async function showInfrastructure(page: Page): Promise<void> {
  await page.getByRole("button", { name: /^Infrastructure/, expanded: false })
    .click();
}

/** Selects the actor at this path, and waits until the page shows it. Lists show only the rows in view. */
export async function selectActor(page: Page, path: string): Promise<Locator> {
  const row = rowOf(page, path);
  if (await row.count() > 0) await row.click();
  else {
    const { node } = placeIn(new URL(page.url()).hash);
    const fragment = JSON.stringify(fragmentOf({ node, path }));
    await page.evaluate(`location.hash = ${fragment}`);
  }
  const name = path.split("/").at(-1)!.replaceAll(/[.\\]/g, "\\$&");
  await chartOf(page)
    .getByRole("heading", { level: 2, name: new RegExp(`(^|/ )${name}$`) })
    .waitFor();
  return panelOf(page);
}

/** Waits until the row of the actor at this path shows this state. */
export async function waitForState(
  page: Page,
  path: string,
  state: string,
): Promise<void> {
  const row = rowOf(page, path).filter({ hasText: `, ${state}` });
  await row.waitFor();
}

/** Opens the palette and types into it. The page loads the palette after its first paint. */
export async function search(page: Page, query: string): Promise<void> {
  await page.keyboard.press("Control+K");
  await page.getByRole("combobox").waitFor();
  await page.keyboard.type(query);
}

/** The panel of the selected actor. */
export function panelOf(page: Page): Locator {
  return page.getByRole("region", { name: "Selected actor" });
}

/** Restarts or crashes the selected actor with its button and the dialog. */
export async function confirm(
  page: Page,
  action: "Restart" | "Crash",
): Promise<void> {
  await chartOf(page).getByRole("button", { name: action }).click();
  await page.getByRole("dialog").getByRole("button", { name: action }).click();
}

/** Waits until the page shows this as a notification. */
export async function waitForNotification(
  page: Page,
  text: string | RegExp,
): Promise<void> {
  await page.getByRole("status").filter({ hasText: text }).waitFor();
}

/** Waits until the page is in this connection state. */
export async function waitForConnectionState(
  page: Page,
  state: "live" | "lost" | "file",
  timeout: number = patienceMs,
): Promise<void> {
  await page.locator(`.link-${state}`).waitFor({ timeout });
}

/** Waits until the page shows the actual value. */
export async function waitUntilEqual<Value>(
  page: Page,
  shown: () => Promise<Value>,
  actual: () => Value,
): Promise<void> {
  const giveUpAtMs = performance.now() + patienceMs;
  while (!isDeepStrictEqual(await shown(), actual())) {
    const isLate = performance.now() > giveUpAtMs;
    if (isLate) return assert.deepEqual(await shown(), actual());
    await page.evaluate("new Promise(requestAnimationFrame)");
  }
}

/** Whether one element is completely within the box of another. */
export async function isWithin(
  inner: Locator,
  outer: Locator,
): Promise<boolean> {
  const [a, b] = [await inner.boundingBox(), await outer.boundingBox()];
  return a !== null && b !== null && a.x >= b.x - 1 && a.y >= b.y - 1 &&
    a.x + a.width <= b.x + b.width + 1 && a.y + a.height <= b.y + b.height + 1;
}

/** The chart of the selected actor. */
export function chartOf(page: Page): Locator {
  return page.getByRole("region", { name: "Statechart" });
}

/** Waits for the chart or card of the selected actor, and returns which it is. The first chart takes long on a busy machine. */
export function chartShown(page: Page): Promise<string | null> {
  return page.locator(".chart, .actor-card")
    .getAttribute("class", { timeout: 4 * patienceMs });
}

/** Parts of the page, with the labels of their buttons on a phone. */
export type PagePart = "Actors" | "Chart" | "Events" | "Cluster";

/** Opens a part of the page. On a desktop, all but the cluster are always open. */
export async function openPart(
  page: Page,
  part: PagePart,
  device: "desktop" | "phone",
): Promise<void> {
  if (device === "phone") {
    await page.getByRole("navigation", { name: "Parts of the page" })
      .getByRole("button", { name: part }).click();
  } else if (part === "Cluster") {
    await page.getByRole("navigation", { name: "Actors" })
      .getByRole("button", { name: /^Cluster/ }).click();
  }
}

/** Presses a button and returns the file that the browser saves. */
export async function downloadFrom(
  page: Page,
  button: Locator,
): Promise<string> {
  const [download] = await Promise.all([
    page.waitForEvent("download"),
    button.click(),
  ]);
  return await Deno.readTextFile(await download.path());
}
