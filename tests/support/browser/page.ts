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
import { eventually } from "../eventually.ts";
import { notification, waitUntilShown } from "./brief.ts";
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

/** The side bar. Look for a button within its region, because a link or an event with a similar name can appear at any time. */
export function sideOf(page: Page): Locator {
  return page.getByRole("navigation", { name: "Actors", exact: true });
}

/** The buttons that select what the cluster's view shows. */
export function subjectsOf(page: Page): Locator {
  return page.getByRole("group", { name: "Subject", exact: true });
}

/** Lists the actors of Rookery. */
export async function showInfrastructure(page: Page): Promise<void> {
  await sideOf(page).getByRole("button", {
    name: /^Infrastructure/,
    expanded: false,
  })
    .click();
}

/** Selects the actor at this path, and waits until the page shows it. Lists show only the rows in view. */
export async function selectActor(page: Page, path: string): Promise<Locator> {
  const row = rowOf(page, path);
  if (await row.count() > 0) await row.click();
  else {
    const { node } = placeIn(new URL(page.url()).hash);
    const fragment = JSON.stringify(fragmentOf({ node, path }));
    // Until the event, the heading can be that of another actor with the same name.
    await page.evaluate(`new Promise((resolve) => {
      const before = location.hash;
      addEventListener("hashchange", () => resolve(), { once: true });
      location.hash = ${fragment};
      if (location.hash === before) resolve();
    })`);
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

/** Waits until the page has shown this as a notification, later than the last one that was waited for. */
export function waitForNotification(
  page: Page,
  text: string | RegExp,
): Promise<void> {
  return waitUntilShown(page, notification, text);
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

/** The edges of an element, in px. */
export type Box = Readonly<
  Record<"left" | "top" | "right" | "bottom" | "width" | "height", number>
>;

/** Waits until the boxes of the elements pass a check. Each place must be one visible element. All are measured at the same moment. */
export function waitForBoxes<const Places extends readonly Locator[]>(
  places: Places,
  check: (...boxes: { [At in keyof Places]: Box }) => void,
): Promise<void> {
  return eventually(async () => {
    const elements = await Promise.all(
      places.map((one) => one.elementHandle()),
    );
    const boxes = await places[0]!.page().evaluate(
      (all) =>
        (all as unknown as { getBoundingClientRect(): { toJSON(): Box } }[])
          .map((one) => one.getBoundingClientRect().toJSON()),
      elements,
    );
    // An element that was replaced meanwhile has an empty box.
    assert(boxes.every(({ width }) => width > 0), `not visible: ${places}`);
    check(...boxes as { [At in keyof Places]: Box });
  });
}

export function assertWithin(inner: Box, outer: Box): void {
  assert(
    inner.left >= outer.left - 1 && inner.top >= outer.top - 1 &&
      inner.right <= outer.right + 1 && inner.bottom <= outer.bottom + 1,
    `${JSON.stringify(inner)} is not within ${JSON.stringify(outer)}`,
  );
}

/** Changes the size of the window, and waits until the page has been told. */
export async function resize(
  page: Page,
  width: number,
  height: number,
): Promise<void> {
  await page.setViewportSize({ width, height });
  // Listeners of media queries run before the callbacks of a frame, and resize observers after them.
  await page.evaluate(
    "new Promise((end) => requestAnimationFrame(() => requestAnimationFrame(end)))",
  );
}

/** Restores the present size of the window, also after a failure. */
export function keepSize(page: Page): AsyncDisposable {
  const { width, height } = page.viewportSize()!;
  return { [Symbol.asyncDispose]: () => resize(page, width, height) };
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

/** What a part has once it is loaded. */
const contents: Readonly<Record<PagePart, string>> = {
  Actors: ".side [role=treeitem]",
  Chart: ".chart, .actor-card",
  Events: ".context:not(:has-text('Loading…'))",
  Cluster: ".cluster-content",
};

/** Opens a part of the page, and waits for its content. On a desktop, all but the cluster are always open. */
export async function openPart(
  page: Page,
  part: PagePart,
  device: "desktop" | "phone",
): Promise<void> {
  if (device === "phone") {
    await page.getByRole("navigation", { name: "Parts of the page" })
      .getByRole("button", { name: part }).click();
  } else if (part === "Cluster") {
    await sideOf(page)
      .getByRole("button", { name: /^Cluster/ }).click();
  }
  await page.locator(contents[part]).first().waitFor();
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
