import assert from "node:assert/strict";
import { overflowPx, violations } from "../support/browser/accessibility.ts";
import {
  noBrowser as ignore,
  openBrowser,
} from "../support/browser/browser.ts";
import { startInspectedDemo } from "../support/browser/nodes.ts";
import {
  chartOf,
  chartShown,
  menuOf,
  openPart,
  type PagePart,
  selectActor,
} from "../support/browser/page.ts";
import { someOf } from "../support/sim_scenario.ts";

const browser = openBrowser();

const themes = ["light", "dark"] as const;

/** Parts of the page that are shown one at a time. */
const partsOn: Readonly<Record<"desktop" | "phone", readonly PagePart[]>> = {
  desktop: ["Chart", "Cluster"],
  phone: ["Actors", "Chart", "Events", "Cluster"],
};

for (const device of someOf("axe devices", ["desktop", "phone"] as const)) {
  for (const theme of someOf("themes", themes)) {
    Deno.test({
      name:
        `axe finds no violations in any part of the page, ${theme} on a ${device}`,
      ignore,
      fn: async () => {
        await using shown = await startInspectedDemo();
        await using visit = await browser.visit(shown.loginAddress, {
          theme,
          device,
        });
        await chartOf(visit.page).getByRole("heading", { level: 2 }).waitFor();
        const wrong: string[] = [];
        for (const place of partsOn[device]) {
          await openPart(visit.page, place, device);
          wrong.push(...await violations(visit.page, place));
          const isWide = await overflowPx(visit.page);
          if (isWide) {
            wrong.push(`${place}: ${isWide} px wider than the screen`);
          }
          await visit.screenshot(`${device}-${theme}-${place.toLowerCase()}`);
        }
        assert.deepEqual(wrong, []);
      },
    });
  }
}

Deno.test({
  name: "axe finds no violations in menus, dialogs and the login form",
  ignore,
  fn: async () => {
    await using shown = await startInspectedDemo();
    for (const theme of someOf("dialogs", themes)) {
      await using visit = await browser.visit(shown.loginAddress, {
        theme,
        expectedErrors: /status of 401/,
      });
      const { page } = visit;
      const wrong: string[] = [];
      await selectActor(page, "actors/lights");
      await chartShown(page);
      const menu = menuOf(page);
      await menu.click();
      wrong.push(...await violations(page, "node menu"));
      await page.keyboard.press("Escape");
      await page.keyboard.press("Control+K");
      await page.getByRole("option").first().waitFor();
      wrong.push(...await violations(page, "palette"));
      await page.keyboard.press("Escape");
      await page.keyboard.press("?");
      await page.getByRole("dialog").waitFor();
      wrong.push(...await violations(page, "shortcuts"));
      await page.keyboard.press("Escape");
      await page.getByRole("button", { name: "Export" }).click();
      wrong.push(...await violations(page, "menu"));
      await page.keyboard.press("Escape");
      await chartOf(page).getByRole("button", { name: "Restart" }).click();
      await page.getByRole("dialog").waitFor();
      wrong.push(...await violations(page, "dialog"));
      await page.keyboard.press("Escape");
      await menu.click();
      await page.getByRole("button", { name: "Log out" }).click();
      await page.getByRole("button", { name: "Log in" }).waitFor();
      wrong.push(...await violations(page, "form"));
      assert.deepEqual(wrong, []);
    }
  },
});
