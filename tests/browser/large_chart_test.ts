import assert from "node:assert/strict";
import type { Page } from "playwright-core";
import type { AnyMachineSnapshot } from "xstate";
import { leavesOf } from "../../src/inspector/page/timeline/reel.ts";
import {
  noBrowser as ignore,
  openBrowser,
} from "../support/browser/browser.ts";
import {
  chartShown,
  selectActor,
  waitUntilEqual,
} from "../support/browser/page.ts";
import { Program } from "../support/browser/program.ts";
import { shop } from "../support/browser/shop.ts";
import { eventually } from "../support/eventually.ts";
import { isFullRun } from "../support/sim_scenario.ts";

const browser = openBrowser();

/** The same random numbers each time. */
let seed = 7;
const randomBelow = (max: number) =>
  (seed = seed * 16_807 % 2_147_483_647) % max;

Deno.test({
  name:
    "in a chart with 40 states, all active states are visible and readable after each event",
  ignore,
  fn: async () => {
    await using program = new Program({
      actors: [{ id: "shop", logic: shop }],
    });
    await using visit = await browser.visit(program.address);
    const { page } = visit;
    await selectActor(page, "shop");
    await chartShown(page);
    const actor = program.at("shop");
    const snapshot = () => actor.getSnapshot() as unknown as AnyMachineSnapshot;
    const names = () =>
      leavesOf(snapshot().value).map((leaf) => leaf.at(-1)!).sort();
    await waitUntilEqual(page, () => readable(page), names);
    for (let number = 1; number <= (isFullRun ? 100 : 25); number++) {
      const types = snapshot().machine.events
        .filter((type) => snapshot().can({ type }));
      actor.send({ type: types[randomBelow(types.length)]! });
      await waitUntilEqual(page, () => readable(page), names);
    }
    await visit.screenshot("large_chart");

    await page.keyboard.press("f");
    await page.locator(".world.overview").waitFor();
    await waitUntilEqual(page, () => hidden(page), () => []);
    await page.locator(".chart-map").waitFor({ state: "detached" });
    await page.getByLabel(/^Statechart of shop/).press("+");
    await page.getByLabel(/^Statechart of shop/).press("ArrowRight");
    await eventually(async () => {
      const [frame, view] = await frameAndView(page);
      frame.forEach((value, at) =>
        assert(Math.abs(value - view[at]!) <= 2, `${frame} is not ${view}`)
      );
    });
  },
});

/** Names of the active states that are completely visible, with letters of at least 9.5 px. */
function readable(page: Page): Promise<string[]> {
  return page.evaluate(`(() => {
    const pane = document.querySelector(".chart-viewport")
      ?.getBoundingClientRect();
    return [...document.querySelectorAll(".chart-state.active.leaf")]
      .filter((state) => {
        const box = state.querySelector("rect.box").getBoundingClientRect();
        const at = [(box.left + box.right) / 2, (box.top + box.bottom) / 2];
        const name = [...state.querySelectorAll(".text-name, .far-name")]
          .find((text) => {
            const { visibility, display } = getComputedStyle(text);
            return visibility === "visible" && display !== "none";
          });
        const size = parseFloat(getComputedStyle(name).fontSize) *
          name.getScreenCTM().a;
        return size >= 9.49 && box.left >= pane.left &&
          box.right <= pane.right && box.top >= pane.top &&
          box.bottom <= pane.bottom &&
          state.contains(document.elementFromPoint(...at));
      })
      .map((state) => state.querySelector(".text-name").textContent).sort();
  })()`);
}

/** Names of the states that are not completely visible. */
function hidden(page: Page): Promise<string[]> {
  return page.evaluate(`(() => {
    const pane = document.querySelector(".chart-viewport")
      .getBoundingClientRect();
    return [...document.querySelectorAll(".chart-state.leaf")]
      .filter((state) => {
        const box = state.querySelector("rect.box").getBoundingClientRect();
        return box.left < pane.left || box.right > pane.right ||
          box.top < pane.top || box.bottom > pane.bottom;
      })
      .map((state) => state.textContent);
  })()`);
}

/** Left, top, right and bottom of the frame in the map, and of what the pane shows, in px of the map. */
function frameAndView(
  page: Page,
): Promise<readonly [readonly number[], readonly number[]]> {
  return page.evaluate(`(() => {
    const edges = ({ left, top, right, bottom }) => [left, top, right, bottom];
    const map = document.querySelector(".chart-map svg");
    const pane = document.querySelector(".chart-viewport");
    const world = document.querySelector(".world").getScreenCTM().inverse();
    const toMap = map.getScreenCTM();
    const inMap = (x, y) =>
      new DOMPoint(x, y).matrixTransform(world).matrixTransform(toMap);
    const seen = pane.getBoundingClientRect();
    const start = inMap(seen.left, seen.top);
    const end = inMap(seen.right, seen.bottom);
    const all = map.getBoundingClientRect();
    return [
      edges(map.querySelector(".visible").getBoundingClientRect()),
      [
        Math.max(all.left, start.x),
        Math.max(all.top, start.y),
        Math.min(all.right, end.x),
        Math.min(all.bottom, end.y),
      ],
    ];
  })()`);
}
