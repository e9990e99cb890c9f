import assert from "node:assert/strict";
import type { Page } from "playwright-core";
import { createMachine, emit } from "xstate";
import {
  noBrowser as ignore,
  openBrowser,
} from "../support/browser/browser.ts";
import {
  assertWithin,
  chartOf,
  chartShown,
  downloadFrom,
  panelOf,
  resize,
  selectActor,
  waitForBoxes,
  waitUntilEqual,
} from "../support/browser/page.ts";
import { Program } from "../support/browser/program.ts";

const browser = openBrowser();

const names = Array.from({ length: 24 }, (_, at) => `processing${at}`);

const line = createMachine(
  {
    initial: names[0]!,
    states: Object.fromEntries(names.map((name, at) => [name, {
      on: {
        next: [
          { guard: "isStuck", target: name, reenter: true },
          { target: names[(at + 1) % names.length]! },
        ],
      },
    }])),
  },
  { guards: { isStuck: () => false } },
);

const fan = createMachine(
  {
    type: "parallel",
    on: { message: { actions: "forward" } },
    states: {
      motor: {
        initial: "running",
        states: {
          running: { on: { stop: "stopped" } },
          stopped: { entry: "brake" },
        },
      },
      light: {
        initial: "lit",
        states: {
          lit: { on: { stop: "dark" } },
          dark: { entry: emit({ type: "off" }) },
        },
      },
    },
  },
  { actions: { forward() {}, brake() {} } },
);

Deno.test({ name: "charts on a laptop", ignore }, async (test) => {
  await using program = new Program({
    actors: [{ id: "line", logic: line }, { id: "fan", logic: fan }],
    allow: { send: true },
  });
  await using visit = await browser.visit(program.address);
  const { page } = visit, overview = page.locator(".world.overview");
  await resize(page, 1_366, 768);

  await test.step("the whole chart has 24 readable names", async () => {
    await selectActor(page, "line");
    await chartShown(page);
    await page.locator(".tool-fit").click();
    await waitUntilEqual(page, () => readable(page), () => names);
    await visit.screenshot("overview");
  });

  await test.step("the export has the conditions, also from the overview", async () => {
    await chartOf(page).getByRole("button", { name: "Export" }).click();
    const svg = await downloadFrom(page, page.getByText("Download SVG, light"));
    assert(svg.includes(">if isStuck → itself<") && svg.includes(">else<"));
  });

  await test.step("a click on a state and Follow both lead back to the details", async () => {
    await page.getByRole("img", { name: /^State processing12,/ }).click();
    await waitUntilEqual(
      page,
      async () =>
        (await readable(page)).includes("processing12") &&
        await overview.count() === 0,
      () => true,
    );
    await page.locator(".tool-fit").click();
    await overview.waitFor();
    await page.locator(".tool-follow").click();
    await overview.waitFor({ state: "detached" });
    await waitUntilEqual(
      page,
      async () => (await readable(page))[0],
      () => names[0],
    );
  });

  await test.step("a second press shows the whole chart with its details", async () => {
    await page.locator(".tool-fit").click();
    await overview.waitFor();
    await page.keyboard.press("f");
    await overview.waitFor({ state: "detached" });
    await waitForBoxes([
      page.locator(".chart .world"),
      page.locator(".chart-viewport"),
    ], assertWithin);
  });

  await test.step("a row of a parent state lights up", async () => {
    await selectActor(page, "fan");
    await waitUntilEqual(page, () => {
      program.at("fan").send({ type: "message" });
      return page.evaluate(
        `[...document.querySelectorAll(".root .row.taken rect")]
        .some((row) => getComputedStyle(row).fill !== "none")`,
      );
    }, () => true);
  });

  await test.step("the send form previews all regions, and says what it can't show", async () => {
    await panelOf(page).getByText("→ stopped and → dark").click();
    await page.getByText("Sends off to its listeners").waitFor();
    await page.getByText("can't show what the code will send").waitFor();
    await visit.screenshot("send_regions");
    assert.equal(
      await page.locator(".chart-regions, .chart .faint").count(),
      0,
    );
  });
});

/** The names that are in view and within their boxes, with letters of at least 10 px. */
function readable(page: Page): Promise<string[]> {
  return page.evaluate(`(() => {
    const isIn = (...elements) => {
      const [a, b] = elements.map((element) => element.getBoundingClientRect());
      return a.left >= b.left && a.right <= b.right && a.top >= b.top && a.bottom <= b.bottom;
    };
    return [...document.querySelectorAll(".leaf > .text-name")].filter((name) => {
      const { visibility, fontSize } = getComputedStyle(name);
      return visibility === "visible" && parseFloat(fontSize) * name.getScreenCTM().a >= 10 &&
        isIn(name, name.parentNode.querySelector(".box")) && isIn(name, name.closest(".chart-viewport"));
    }).map((name) => name.textContent);
  })()`);
}
