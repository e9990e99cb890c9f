import assert from "node:assert/strict";
import type { Locator, Page } from "playwright-core";
import {
  noBrowser as ignore,
  openBrowser,
} from "../support/browser/browser.ts";
import {
  chartOf,
  menuOf,
  openPart,
  panelOf,
  rowOf,
  search,
  waitForNotification,
  waitForState,
} from "../support/browser/page.ts";
import { Program } from "../support/browser/program.ts";
import { eventually } from "../support/eventually.ts";
import { takingTurns } from "../support/soak.ts";

const browser = openBrowser();

/** Limit for presses of the tab key. The page has about thirty stops. */
const stopsMax = 80;

/** The gate has the first test, and one of these further ways to operate the page. */
const inTurn = takingTurns("browser keyboard", 3);

Deno.test({
  name:
    "actors, chart, events and the restart of an actor can be used with the keyboard",
  ignore,
  fn: async () => {
    await using program = new Program({ allow: { restart: true } });
    await using visit = await browser.visit(program.address);
    const { page } = visit;
    const { keyboard } = page;
    await rowOf(page, "lamp").waitFor();

    await tabTo(page, page.getByRole("tree"));
    await press(page, "Home", "ArrowDown", "Enter");
    await chartOf(page).getByRole("heading", { name: "lamp" }).waitFor();
    program.at("lamp").send({ type: "press" });
    await waitForState(page, "lamp", "on");

    const states = chartOf(page).locator(".chart-state");
    await states.first().waitFor();
    await tabTo(page, chartOf(page).getByLabel(/^Statechart of lamp/));
    await press(page, "Enter");
    await isFocused(states.filter({ has: page.getByText("on") }).last());
    const labels = new Set<string>();
    await press(page, "Home");
    for (let i = 0; i < 3; i++) {
      labels.add(await focusedLabel(page));
      await press(page, "ArrowDown");
    }
    const words = [...labels].map((label) => label.split(",")[0]).sort();
    assert.deepEqual(words, ["Machine lamp", "State off", "State on"]);
    await press(page, "Escape");

    const restart = chartOf(page).getByRole("button", { name: "Restart" });
    await tabTo(page, restart);
    await press(page, "Enter");
    const dialog = page.getByRole("dialog");
    await tabTo(page, dialog.getByRole("button", { name: "Restart" }));
    await keyboard.press("Enter");
    await waitForNotification(page, "lamp restarted.");
    await waitForState(page, "lamp", "off");
    await isFocused(restart);
  },
});

Deno.test(inTurn({
  name:
    "a confirmation has the focus before the next key can arrive, and returns it",
  ignore,
  fn: async () => {
    await using program = new Program({ allow: { restart: true } });
    await using visit = await browser.visit(program.address);
    const restart = chartOf(visit.page).getByRole("button", {
      name: "Restart",
    });
    await restart.focus();
    const focused = await restart.evaluate(async (button: FocusPlace) => {
      button.click();
      // The page renders in a microtask.
      await Promise.resolve();
      const { activeElement } = button.ownerDocument;
      activeElement.click();
      return activeElement.textContent;
    });
    assert.equal(focused, "Cancel");
    await isFocused(restart);
  },
}));

Deno.test(
  inTurn({
    name: "the palette and the shortcuts",
    ignore,
  }),
  async (t) => {
    await using program = new Program();
    await using visit = await browser.visit(program.address);
    const { page } = visit;

    await t.step("the palette finds actors, states and commands", async () => {
      program.at("rooms/cellar").send({ type: "press" });
      await waitForState(page, "rooms/cellar", "on");
      await search(page, "cellar healthy");
      const options = page.getByRole("option");
      await options.filter({ hasText: "rooms/cellar" }).waitFor();
      await options.nth(1).waitFor({ state: "detached" });
      await visit.screenshot("palette");
      await press(page, "Enter");
      await chartOf(page).getByRole("heading", { name: /cellar$/ }).waitFor();

      await search(page, "dark");
      await press(page, "Enter");
      await page.locator("html[data-theme=dark]").waitFor();
      await search(page, "no such thing");
      await page.getByText("Nothing matches.").waitFor();
      await press(page, "Escape");
      await page.getByRole("dialog").waitFor({ state: "hidden" });
    });

    await t.step(
      "the palette finds an actor that restarted while it was open",
      async () => {
        await waitForState(page, "rooms/kitchen", "off");
        await search(page, "rooms");
        program.at("rooms/kitchen").send({ type: "hit" });
        await waitForState(page, "rooms/kitchen", "off, has crashed");
        await page.keyboard.type(" kitchen");
        await press(page, "Enter");
        await chartOf(page).getByRole("heading", { name: /kitchen$/ })
          .waitFor();
      },
    );

    await t.step(
      "single keys are shortcuts, which can be switched off",
      async () => {
        await rowOf(page, "lamp").click();
        const title = chartOf(page).getByRole("heading", { level: 2 });
        await press(page, "j");
        await title.filter({ hasText: "radio" }).waitFor();
        await press(page, "k");
        await title.filter({ hasText: "lamp" }).waitFor();
        await press(page, "/");
        await page.keyboard.type("j");
        const field = page.getByRole("searchbox", { name: "Filter events" });
        assert.equal(await field.inputValue(), "j");
        await press(page, "Escape", "?");
        const help = page.getByRole("dialog", { name: "Keyboard shortcuts" });
        await help.waitFor();
        await visit.screenshot("shortcuts");
        await help.getByRole("checkbox").uncheck();
        await press(page, "Escape", "j", "?");
        await help.waitFor({ state: "hidden" });
        assert.equal(await title.textContent(), "lamp");
      },
    );
  },
);

Deno.test(inTurn({
  name: "all features can be used by touch on a phone",
  ignore,
  fn: async () => {
    await using program = new Program({
      allow: { restart: true, crash: true },
    });
    await using visit = await browser.visit(program.address, {
      device: "phone",
    });
    const { page } = visit;
    await openPart(page, "Actors", "phone");
    await rowOf(page, "lamp").tap();
    await chartOf(page).getByLabel(/^State off, active/).waitFor();
    await visit.screenshot("phone-chart");
    await openPart(page, "Events", "phone");
    await panelOf(page).getByText("presses").waitFor();
    await openPart(page, "Chart", "phone");
    await chartOf(page).getByRole("button", { name: "Crash" }).tap();
    await page.getByRole("dialog").getByRole("button", { name: "Crash" }).tap();
    await waitForNotification(page, "lamp crashed.");
    await openPart(page, "Actors", "phone");
    await waitForState(page, "lamp", "off, has crashed");
    await menuOf(page).tap();
    await page.getByRole("button", { name: "Dark", exact: true }).tap();
    await page.locator("html[data-theme=dark]").waitFor();
  },
}));

/** The parts of DOM elements in use. Tests have no DOM types. */
interface FocusPlace {
  click(): void;
  contains(other: unknown): boolean;
  readonly textContent: string;
  readonly ownerDocument: { readonly activeElement: FocusPlace };
}

async function press(page: Page, ...keys: string[]): Promise<void> {
  for (const key of keys) await page.keyboard.press(key);
}

/** Presses the tab key until this element, or one in it, has the focus. */
async function tabTo(page: Page, place: Locator): Promise<void> {
  for (let stop = 0; stop < stopsMax; stop++) {
    if (await hasFocus(place)) return;
    await page.keyboard.press("Tab");
  }
  assert.fail(`The tab key doesn't reach ${place}`);
}

function isFocused(place: Locator): Promise<void> {
  return eventually(async () =>
    assert(await hasFocus(place), `${place} has no focus`)
  );
}

function hasFocus(place: Locator): Promise<boolean> {
  return place.evaluate((element: FocusPlace) =>
    element.contains(element.ownerDocument.activeElement)
  );
}

function focusedLabel(page: Page): Promise<string> {
  return page.evaluate("document.activeElement.getAttribute('aria-label')");
}
