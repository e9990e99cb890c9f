import assert from "node:assert/strict";
import type { Locator, Page } from "playwright-core";
import { createMachine } from "xstate";
import { cases } from "../inspector/page/crashing_machines.ts";
import { runCopiedTests } from "../inspector/page/copied_tests.ts";
import {
  noBrowser as ignore,
  openBrowser,
} from "../support/browser/browser.ts";
import {
  clusterSettings,
  patiently,
  startInspectedNode,
  startNodeProcess,
} from "../support/browser/nodes.ts";
import {
  chartOf,
  confirm,
  menuOf,
  openPart,
  panelOf,
  search,
  selectActor,
  waitForBoxes,
  waitForNotification,
} from "../support/browser/page.ts";
import { cardOf, team } from "../support/browser/subtree.ts";

const browser = openBrowser();

function crashOf(page: Page): Locator {
  return panelOf(page).getByRole("region", { name: "Crash" });
}

const lamp = createMachine({
  id: "lamp",
  on: {
    press: {
      actions: () => {
        throw new Error("The bulb is gone");
      },
    },
  },
});

Deno.test({ name: "an open crash", ignore }, async (test) => {
  const cluster = { ...clusterSettings(), allow_chaos: true };
  await using shown = await startInspectedNode(cluster);
  const west = "west@127.0.0.1";
  await using _west = await startNodeProcess({
    ...cluster,
    name: west,
    withLamp: true,
  });
  const { node } = shown;
  await node.connect(west);
  node.spawn("desk", team("one_for_one"));
  node.host("room", lamp, { store: false });
  await using visit = await browser.visit(`${shown.loginAddress}&path=actors`, {
    theme: "dark",
  });
  const { page } = visit;
  await page.context().grantPermissions(["clipboard-read", "clipboard-write"]);
  const copied = async (): Promise<string> => {
    await crashOf(page).getByRole("button", { name: "Copy as a test" }).click();
    await waitForNotification(page, "Copied the test.");
    return await page.evaluate("navigator.clipboard.readText()");
  };
  const card = (path: string): Locator =>
    cardOf(page, path).and(page.locator(".is-crashed"));

  await test.step("has an address, keeps the focus, and Back returns to the present", async () => {
    await cardOf(page, "actors/desk").waitFor();
    node.spawn("seats", cases.seats.machine).send(cases.seats.event);
    await card("actors/seats").click({ trial: true });
    await card("actors/seats").press("Enter");
    await crashOf(page).waitFor();
    await page.locator(".story-top:focus").waitFor();
    await page.waitForURL(/path=actors\/seats&crash=\d+$/);
    await panelOf(page).getByText("Context before the crash").waitFor();
    await chartOf(page).locator(".chart").waitFor();
    await visit.screenshot("crash-open");
    const other = await visit.openPage(page.url());
    await crashOf(other).getByRole("heading", { name: "seats is wrong" })
      .waitFor();
    await other.close();
    await page.goBack();
    await page.locator(".past-notice").waitFor({ state: "detached" });
    await page.goForward();
    await crashOf(page).waitFor();
  });

  await test.step("gives a test that fails with its error, or says what to export", async () => {
    const seats = await copied();
    await page.goBack();
    await page.locator(".past-notice").waitFor({ state: "detached" });
    node.spawn("hidden", cases.hidden.machine).send(cases.hidden.event);
    await card("actors/hidden").click();
    await crashOf(page).getByRole("heading", { name: "hidden is wrong" })
      .waitFor();
    const hidden = await copied();

    // The file of this machine starts a node, so the test must not import it.
    await assert.rejects(node.actor("lamp").ask({ type: "press" }, patiently));
    await page.goto(`${shown.address}#node=${west}&path=actors`);
    await card("actors/lamp").click();
    await crashOf(page).getByText('export the machine "lamp"').waitFor();
    const inMain = await copied();
    assert.doesNotMatch(inMain, /node_program/);

    const errors = await runCopiedTests({ seats, hidden, inMain });
    assert.match(errors.seats!, /^Error: seats is wrong/);
    assert.match(errors.hidden!, /export the machine `hidden`/);
    assert.match(errors.inMain!, /export the machine `lamp`/);
  });

  await test.step("of a key has an address too", async () => {
    await assert.rejects(
      node.actor("room", "1").ask({ type: "press" }, patiently),
    );
    await page.goto(`${shown.address}#durable=room/1`);
    await chartOf(page).getByRole("button", { name: /^Crashed/ }).click();
    await page.waitForURL(/durable=room\/1&crash=\d+$/);
    await using phone = await browser.visit(
      page.url().replace("#", `${new URL(shown.loginAddress).hash}&`),
      { device: "phone" },
    );
    const notice = phone.page.locator(".past-notice", {
      hasText: "before the crash",
    });
    await waitForBoxes(
      [notice, chartOf(phone.page).getByRole("heading", { level: 2 })],
      (bar, name) => assert(bar.bottom <= name.top),
    );
    await chartOf(phone.page).locator(".chart").waitFor();
    await phone.screenshot("crash-phone");
    await openPart(phone.page, "Events", "phone");
    await crashOf(phone.page).getByRole("button", { name: "Copy as a test" })
      .click();
    await waitForBoxes(
      [phone.page.locator(".announcer"), phone.page.locator(".part-bar")],
      (toast, tabs) => assert(toast.bottom <= tabs.top),
    );
  });

  await test.step("that a viewer has caused has no test and no stack", async () => {
    await page.goto(`${shown.address}#path=actors/desk/a`);
    await chartOf(page).getByRole("heading", { name: /desk \/ a$/ }).waitFor();
    await confirm(page, "Crash");
    await waitForNotification(page, "actors/desk/a crashed.");
    await page.getByRole("button", { name: /^Crash at/ }).dispatchEvent(
      "click",
    );
    await crashOf(page).getByText("there is no bug to repeat").waitFor();
    assert.equal(await crashOf(page).getByRole("button").count(), 0);
    assert.equal(await crashOf(page).getByText("Thrown in").count(), 0);
    await page.goBack();
  });

  await test.step("the root offers no crash, and its chart has an address", async () => {
    const command = page.getByRole("option", {
      name: /Show the supervision tree/,
    });
    await search(page, "tree");
    await command.waitFor();
    await page.keyboard.press("Escape");
    await search(page, "supervision");
    await command.click();
    await page.waitForURL(/path=root$/);
    const tab = chartOf(page).getByRole("group", { name: "Show" })
      .getByRole("button", { name: "Statechart" });
    await tab.click();
    assert.equal(
      await chartOf(page).getByRole("button", { name: "Crash", exact: true })
        .count(),
      0,
    );
    await page.waitForURL(/chart=true$/);
    await page.reload();
    await tab.and(page.locator("[aria-pressed=true]")).waitFor();
    await page.goBack();
    await tab.and(page.locator("[aria-pressed=false]")).waitFor();
  });

  await test.step("the crash of another node's inspector counts as a success", async () => {
    await menuOf(page).click();
    await page.getByRole("group", { name: "Nodes" })
      .getByRole("button", { name: /west@/ }).press("Enter");
    await menuOf(page).and(page.locator(":focus")).waitFor();
    await page.waitForURL(/node=west/);
    await selectActor(page, "distribution/inspector");
    await confirm(page, "Crash");
    await waitForNotification(page, "distribution/inspector crashed.");
    await panelOf(page).getByText("A viewer of the inspector crashed").first()
      .waitFor();
  });
});
