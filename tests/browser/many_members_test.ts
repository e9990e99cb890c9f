import assert from "node:assert/strict";
import type { Page } from "playwright-core";
import {
  noBrowser as ignore,
  openBrowser,
} from "../support/browser/browser.ts";
import { chartOf, openPart, search } from "../support/browser/page.ts";
import { TestOverlay } from "../support/browser/overlay.ts";
import { takingTurns } from "../support/soak.ts";

const browser = openBrowser();

const memberCount = 5_000;

/** Limit for the elements on the page. One row for each member would exceed it many times. */
const elementsMax = 3_000;

/** The gate has the list or the ring. */
const inTurn = takingTurns("browser many members", 2);

Deno.test(inTurn({
  name:
    "5,000 members can be searched, scrolled and selected while they change",
  ignore,
  fn: async () => {
    await using overlay = new TestOverlay(memberCount);
    await using visit = await browser.visit(overlay.address);
    const { page } = visit;
    const tree = page.getByRole("tree");
    const group = (label: string) =>
      tree.getByRole("treeitem", { name: label, exact: true });
    const count = () => page.locator("*").count();

    // The page opens with the first member, so its group is open.
    await group("reachable, 5,000 actors").waitFor();
    await tree.getByRole("treeitem", { name: /^member0, / }).waitFor();
    assert(await count() < elementsMax, `${await count()} elements`);

    overlay.sendToMembers("silence", 1, 1_201);
    await group("quarantine, 1,200 actors").waitFor();
    await group("reachable, 3,800 actors").waitFor();

    await group("reachable, 3,800 actors").focus();
    await page.keyboard.press("End");
    const last = tree.getByRole("treeitem", { name: /^member4999, / });
    await last.waitFor();
    await page.keyboard.press("Enter");
    await headingOf(page, "member4999").waitFor();
    assert(await count() < elementsMax, `${await count()} elements`);
    await visit.screenshot("many-members");

    await search(page, "member777 quarantine");
    await page.getByRole("option", { name: /member777/ }).waitFor();
    await page.keyboard.press("Enter");
    await headingOf(page, "member777").waitFor();
    overlay.sendToMembers("alive", 1, 1_201);
    await chartOf(page).getByText("reachable").first().waitFor();
  },
}));

Deno.test(inTurn({
  name: "5,000 members are drawn as arcs, and each can be found by name",
  ignore,
  fn: async () => {
    await using overlay = new TestOverlay(memberCount);
    overlay.sendToMembers("silence", 40, 60);
    await using visit = await browser.visit(overlay.address);
    const { page } = visit;
    await openPart(page, "Cluster", "desktop");
    await page.getByRole("img", { name: /^Overlay office: .*20 quarantine/ })
      .waitFor();
    await visit.screenshot("many-members-ring");
    const elements = await page.locator("*").count();
    assert(elements < elementsMax, `${elements} elements`);
    await page.getByRole("searchbox", { name: /^Search members/ }).fill(
      "member4321",
    );
    const members = page.getByRole("region", { name: "Members" });
    await members.getByRole("button", { name: "member4321" }).click();
    await page.waitForURL(/member4321$/);
  },
}));

function headingOf(page: Page, name: string) {
  return chartOf(page).getByRole("heading", { name: new RegExp(`${name}$`) });
}
