/**
 * Finds the parts of the inspector's view of recent events.
 *
 * @module
 */
import assert from "node:assert/strict";
import type { Locator, Page } from "playwright-core";
import { eventually } from "../eventually.ts";

export function recentOf(page: Page): Locator {
  return page.getByRole("region", { name: "Recent events" });
}

export function detailOf(page: Page): Locator {
  return page.getByRole("region", { name: "Selected event" });
}

/** The texts of the rows, without their times. */
export async function rowsIn(place: Locator): Promise<string[]> {
  const texts = await place.locator(".recent-row").allInnerTexts();
  return texts.map((text) =>
    text.replace(/\s+/g, " ").replace(/^.*?:\d\d\.\d{3} /, "").trim()
  );
}

export function waitForRows(
  place: Locator,
  expected: readonly string[],
): Promise<void> {
  return eventually(async () =>
    assert.deepEqual(await rowsIn(place), expected)
  );
}
