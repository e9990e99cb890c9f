/**
 * The view of the busiest actors.
 *
 * @module
 */
import assert from "node:assert/strict";
import type { Locator, Page } from "playwright-core";
import { createMachine } from "xstate";
import { overflowPx, violations } from "../support/browser/accessibility.ts";
import {
  noBrowser as ignore,
  openBrowser,
} from "../support/browser/browser.ts";
import { logIn } from "../support/browser/login.ts";
import {
  clusterSettings,
  patiently,
  reader,
  startInspectedNode,
} from "../support/browser/nodes.ts";
import { panelOf, sideOf } from "../support/browser/page.ts";
import { eventually } from "../support/eventually.ts";
import { replaceStopwatch, rootAndWitnessOf } from "../support/stopwatch.ts";

const browser = openBrowser();

const markup = "<b>u&1#</b>";

const viewOf = (page: Page): Locator =>
  page.getByRole("region", { name: "Busiest actors" });

Deno.test({ name: "the view of the busiest actors", ignore }, async (test) => {
  const cluster = clusterSettings();
  await using shown = await startInspectedNode(cluster);
  await using west = await startInspectedNode({
    ...cluster,
    name: "west@127.0.0.1",
  });
  const { node } = west, { witness } = rootAndWitnessOf(node);
  await shown.node.connect(node.name);
  // Time passes only in the actors, so the figures are the same on a busy machine.
  let atMs = 0;
  const nowMs = () => atMs, later = () => () => {};
  const overloads = () => [{
    actor: `cart/${markup}`,
    servedPerSecond: 48,
    refusedPerSecond: 212,
  }];
  replaceStopwatch(node, { nowMs, cpuMs: nowMs, later, overloads });
  replaceStopwatch(shown.node, { nowMs: () => 0, cpuMs: () => 0, later });
  const cart = createMachine({
    on: { "*": { actions: ({ event }) => atMs += event.ms ?? 0 } },
  });
  node.host("cart", cart, { store: false });
  const large = {
    get items() {
      return atMs += 400;
    },
  };
  const catalog = node.spawn(
    "catalog",
    createMachine({ context: { large }, on: { touch: { actions() {} } } }),
  );
  const ask = (key: string, type: string, ms = 0) =>
    node.actor("cart", key).ask({ type, ms }, patiently);

  async function makeTrouble(view: Locator): Promise<void> {
    await view.getByText(/^west.*actors take/).waitFor();
    await ask(markup, markup, 3_000);
    await ask("2", markup, 1_000);
    for (let n = 0; n < 30; n++) await ask("2", n < 10 ? `note${n}` : "view");
    await catalog.ask({ type: "touch" }, patiently);
    await catalog.ask({ type: "touch" }, patiently);
    await view.getByRole("link", { name: "Runbook" }).waitFor();
  }

  await using visit = await browser.visit(shown.loginAddress);
  const { page } = visit, view = viewOf(page), rows = view.locator("tbody tr");
  const press = (name: string | RegExp) =>
    view.getByRole("button", { name }).press("Enter");
  const open = () =>
    sideOf(page).getByRole("button", { name: "Busiest actors" }).press("Enter");

  await test.step("a row keeps its longest step, and names stay text", async () => {
    await open();
    await makeTrouble(view);
    await ask("2", "late", 10);
    await rows.getByText("late", { exact: true }).waitFor();
    const cells = await rows.first().getByRole("cell").allInnerTexts();
    assert.deepEqual(cells.toSpliced(2, 2), [
      "cart/*",
      markup,
      "3000 ms",
      node.name,
      `cart/${markup} 75 %`,
    ]);
    await view.getByText(/on west.* is overloaded: it takes 48 /).waitFor();
    assert.deepEqual(await violations(page, "desktop"), []);
    await visit.screenshot("busy");
  });

  await test.step("the keyboard stops, sorts and unfolds", async () => {
    await press("Stop");
    await eventually(() => assert.equal(witness.stopwatch, undefined));
    await press("Rate");
    await rows.first().getByText("view").waitFor();
    const count = await rows.count();
    await press(/^Show \d+ smaller rows/);
    await rows.nth(count).waitFor();
  });

  await test.step("a row leads to its actor on another node, which ends the measurement", async () => {
    await press("Measure again");
    await rows.first().waitFor({ state: "detached" });
    for (const name of ["catalog", `cart/${markup}`]) {
      if (name !== "catalog") await open();
      await makeTrouble(view);
      await view.getByRole("link", { name }).first().press("Enter");
      await panelOf(page).waitFor();
      await page.getByRole("heading", { name: name.replace("cart/", "") })
        .first().waitFor();
      await eventually(() => assert.equal(witness.stopwatch, undefined));
    }
  });

  await test.step("a reader's dark phone shows it from the URL", async () => {
    await using phone = await browser.visit(
      new URL("#view=busy", page.url()).href,
      { device: "phone", theme: "dark", expectedErrors: /401/ },
    );
    await logIn(phone.page, reader);
    await makeTrouble(viewOf(phone.page));
    assert.equal(await overflowPx(phone.page), 0);
    assert.deepEqual(await violations(phone.page, "phone"), []);
    await phone.screenshot("busy-phone");
  });
});
