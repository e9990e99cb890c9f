/**
 * Records elements that a page shows only for seconds, such as notifications. A test on a busy machine can look too late.
 *
 * @module
 */
import assert from "node:assert/strict";
import type { Page } from "playwright-core";
import { eventually } from "../eventually.ts";

export interface BriefElements {
  /** Selects an element around them that stays as long as the document. */
  readonly within: string;
  readonly selectors: readonly string[];
}

/** A notification of the inspector's page. */
export const notification = ".announcer[role=status] p";

/** A script for the start of each document. It records each element that appears or gets another text. */
export function recorderOf({ within, selectors }: BriefElements): string {
  return `globalThis.recordedTexts = [];
  addEventListener("DOMContentLoaded", () => {
    const around = document.querySelector(${JSON.stringify(within)});
    for (const selector of around ? ${JSON.stringify(selectors)} : []) {
      let before = new Map();
      const record = () => {
        const now = new Map([...document.querySelectorAll(selector)]
          .filter((element) => element.getClientRects().length > 0)
          .map((element) => [element, element.textContent]));
        for (const [element, text] of now) {
          if (before.get(element) !== text) recordedTexts.push({ selector, text });
        }
        before = now;
      };
      new MutationObserver(record).observe(around, {
        subtree: true, childList: true, characterData: true, attributeFilter: ["class"],
      });
      record();
    }
  });`;
}

/** Waits until an element with this text was shown, and forgets everything up to it. Its selector must be recorded. */
export function waitUntilShown(
  page: Page,
  selector: string,
  wanted: string | RegExp,
): Promise<void> {
  return eventually(async () => {
    const shown = await page.evaluate<{ selector: string; text: string }[]>(
      "recordedTexts",
    );
    const at = shown.findIndex(({ text, ...one }) =>
      one.selector === selector &&
      (typeof wanted === "string" ? text.includes(wanted) : wanted.test(text))
    );
    assert(at >= 0, `no ${selector} with ${wanted}: ${JSON.stringify(shown)}`);
    await page.evaluate(`recordedTexts.splice(0, ${at + 1})`);
  });
}

/** Forgets what was shown so far. */
export async function forgetShown(page: Page): Promise<void> {
  await page.evaluate("recordedTexts.length = 0");
}
