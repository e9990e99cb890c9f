import assert from "node:assert/strict";
import type { Page } from "playwright-core";
import { overflowPx, violations } from "../support/browser/accessibility.ts";
import {
  noBrowser as ignore,
  openBrowser,
} from "../support/browser/browser.ts";
import { patiently, startInspectedNode } from "../support/browser/nodes.ts";
import {
  chartOf,
  panelOf,
  search,
  waitForNotification,
} from "../support/browser/page.ts";
import { bank, openShop, order } from "../support/orders.ts";
import { eventually } from "../support/eventually.ts";
import { someOf } from "../support/sim_scenario.ts";

const browser = openBrowser();

const count = 300;

/** A node with stored orders. The one with the key 1234 is parked, since the bank was closed. */
async function startShop() {
  // The orders are from today.
  await using before = await openShop({ startMs: Date.now() - 4 * 3_600_000 });
  const { sim, store, orderOf } = before;
  bank.isOpen = false;
  await sim.settle(orderOf("1234").ask({ type: "pay" }));
  await sim.advanceAsync(3_600_000);
  bank.isOpen = true;
  const looked = Array.from({ length: count }, (_, n) => `${n + 1_000}`)
    .filter((key) => key !== "1234")
    .map((key) => orderOf(key).ask({ type: "look", at: "the price" }));
  await sim.settle(Promise.all(looked));
  const shown = await startInspectedNode({ durable: { store } });
  shown.node.host("order", order);
  return shown;
}

function activeState(page: Page, name: string) {
  const label = `[aria-label^="State ${name}, active"]`;
  return chartOf(page).locator(`.chart-state${label}`);
}

function typeOf(page: Page) {
  return page.getByRole("region", { name: "Durable", exact: true })
    .getByRole("button", { name: /^order/ });
}

Deno.test({
  name: "the pages of durable actors",
  ignore,
}, async (t) => {
  await using shown = await startShop();

  await t.step(
    "durable actors are listed page by page, and found by state and key",
    async () => {
      await using visit = await browser.visit(shown.loginAddress);
      const { page } = visit;
      await typeOf(page).click();
      const table = page.getByRole("table", { name: "Actors" });
      const keys = table.locator(".durable-key");
      await keys.getByText("1000").waitFor();
      assert.ok(await keys.count() < 60, "only rows in view are in the page");
      await eventually(async () => {
        await table.locator(".long-list").evaluate((
          list: { scrollTop: number; scrollHeight: number },
        ) => list.scrollTop = list.scrollHeight);
        assert.equal(await keys.getByText("1299").count(), 1);
      });
      await page.getByRole("button", { name: "paying 1" }).click();
      await keys.getByText("1234").waitFor();
      assert.deepEqual(await keys.allTextContents(), ["1234"]);
      await page.getByRole("button", { name: "All 300" }).click();
      await page.getByRole("searchbox", { name: "Search by key" }).fill("129");
      await keys.getByText("1000").waitFor({ state: "detached" });
      await keys.getByText("1299").waitFor();
      assert.equal(await keys.count(), 10);
      await search(page, "order/1287");
      await page.getByRole("option", { name: /^order\/1287/ }).waitFor();
      await page.keyboard.press("Enter");
      await chartOf(page).getByRole("heading", { name: "1287" }).waitFor();
    },
  );

  await t.step(
    "an event whose payload isn't kept says how to keep it, and can't be copied",
    async () => {
      const address = `${shown.loginAddress}#durable=order/1000`;
      await using visit = await browser.visit(address);
      const events = panelOf(visit.page).getByRole("region", {
        name: "Events",
      });
      await events.getByRole("button", { name: /^look/ }).click();
      await events.getByText(/^Payload not kept.*historyPayloads: true/)
        .waitFor();
      await visit.screenshot("durable-payload");
      assert.equal(
        await events.getByRole("button", { name: /^(Copy|Send again)$/ })
          .count(),
        0,
      );
    },
  );

  await t.step(
    "durable actors work on a phone, and axe finds no violations",
    async () => {
      const wrong: string[] = [];
      for (
        const device of someOf("durable devices", ["phone", "desktop"] as const)
      ) {
        const theme = device === "phone" ? "dark" : "light";
        for (const id of ["order", "order/1234"]) {
          const address = `${shown.loginAddress}#durable=${id}`;
          await using visit = await browser.visit(address, { device, theme });
          const { page } = visit;
          await page.getByText("no bank").first().waitFor();
          await page.locator(".chart-state").first().waitFor();
          const name = `durable-${device}-${id.replace("/", "-")}`;
          wrong.push(
            ...await violations(page, name),
          );
          assert.equal(await overflowPx(page), 0, name);
          await visit.screenshot(name);
        }
      }
      assert.deepEqual(wrong, []);
    },
  );

  await t.step(
    "a stuck actor among hundreds is found and retried in two clicks",
    async () => {
      await using visit = await browser.visit(shown.loginAddress);
      const { page } = visit;
      await typeOf(page).getByText("1 stuck").waitFor();
      await typeOf(page).click();
      const rows = page.getByRole("table", { name: "Actors" }).getByRole("row");
      await rows.nth(1).getByText("no bank").waitFor();
      await visit.screenshot("durable");
      await page.getByRole("button", { name: "Retry now: order/1234" }).click();
      await waitForNotification(page, "order/1234 is retried");
      await shown.node.actor("order", "1234")
        .waitFor((state) => state.matches("paid"), patiently);
      await rows.getByText("no bank").waitFor({ state: "detached" });
    },
  );
});

Deno.test({
  name:
    "a durable actor has its stored state, context and history, also after reloading",
  ignore,
  fn: async () => {
    await using shown = await startShop();
    const address = `${shown.loginAddress}#durable=order/1234`;
    await using visit = await browser.visit(address);
    const { page } = visit;
    const cents = panelOf(page).getByRole("region", { name: "Context" })
      .getByText("500");
    await cents.waitFor();
    await page.reload();
    assert.match(page.url(), /#durable=order\/1234$/);
    await cents.waitFor();
    await activeState(page, "paying").waitFor();
    const events = panelOf(page).getByRole("region", { name: "Events" });
    await visit.screenshot("durable-actor");
    await events.getByRole("button", { name: /^start/ }).click();
    await activeState(page, "open").waitFor();
    await panelOf(page).getByText("only the latest context").waitFor();
    const slider = page.getByRole("slider", { name: "Shown moment" });
    assert.match((await slider.getAttribute("aria-valuetext"))!, /, open$/);
    await page.getByRole("button", { name: "Go live" }).click();
    await cents.waitFor();

    await page.getByRole("button", { name: "Delete order/1234" }).click();
    await page.getByRole("dialog").getByRole("button", { name: "Delete" })
      .click();
    await waitForNotification(page, "order/1234 is deleted");
    await page.getByText("299 actors").first().waitFor();
    await page.evaluate("location.hash = '#durable=order/1234'");
    await page.getByText("This actor doesn't exist").waitFor();
  },
});

Deno.test({
  name: "the numbers of durable actors stay up to date after one slow answer",
  ignore,
  fn: async () => {
    await using shown = await startShop();
    await using visit = await browser.visit(shown.loginAddress);
    const { page } = visit;
    await typeOf(page).getByText("300 actors").waitFor();
    // For the page, a minute passes during its next request for them.
    let isFirst = true;
    await page.route("**/inspector/durable", async (route) => {
      const isForTypes = route.request().postDataJSON().what === "types";
      if (!isForTypes || !isFirst) return route.continue();
      isFirst = false;
      const response = await route.fetch();
      await shown.node.actor("order", "new").create();
      await page.evaluate(`{
        const now = performance.now.bind(performance);
        performance.now = () => now() + 60_000;
      }`);
      await route.fulfill({ response });
    });
    await typeOf(page).getByText("301 actors").waitFor();
    await page.unrouteAll({ behavior: "wait" });
  },
});
