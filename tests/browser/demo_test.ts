import assert from "node:assert/strict";
import { violations } from "../support/browser/accessibility.ts";
import {
  noBrowser as ignore,
  openBrowser,
} from "../support/browser/browser.ts";
import { startInspectedDemo } from "../support/browser/nodes.ts";
import {
  assertWithin,
  chartOf,
  confirm,
  keepSize,
  openPart,
  panelOf,
  resize,
  rowOf,
  search,
  selectActor,
  showInfrastructure,
  sideOf,
  subjectsOf,
  waitForBoxes,
  waitForState,
  waitUntilEqual,
} from "../support/browser/page.ts";
import { takingTurns } from "../support/soak.ts";

const browser = openBrowser();

/** The part of the screen that the chart has at least. */
const chartShare = 0.45;

/** The gate has the first test, and one of these further visits of the demo. */
const inTurn = takingTurns("browser demo", 4);

Deno.test({
  name:
    "the demo opens with one of its own actors, and half of the page is its chart",
  ignore,
  fn: async (test) => {
    await using demo = await startInspectedDemo();
    await using visit = await browser.visit(demo.loginAddress);
    const { page } = visit;
    await page.locator(".chart-state").first().waitFor();
    await page.waitForURL(/path=actors\/\w+$/);
    const text = await page.locator("body").innerText();
    assert.doesNotMatch(text, /socket|epmd|connection|listener/i);
    // The oven may have crashed by now, and then has a problem above its chart.
    await selectActor(page, "actors/lights");
    for (const [width, height] of [[1_440, 900], [1_280, 800]] as const) {
      await resize(page, width, height);
      await waitForBoxes([chartOf(page)], (box) => {
        const share = box.width * box.height / (width * height);
        assert(share >= chartShare, `${share} at ${width} × ${height}`);
      });
    }
    await sideOf(page).getByRole("button", { name: /^order.*1 stuck/ }).click();
    await page.getByRole("row", {
      name: /^17 paying.*The bank does not answer/,
    }).waitFor();
    await visit.screenshot("demo-orders");

    const socket = "topologies/gossip/socket";
    const row = rowOf(page, socket);
    await test.step("the selected actor stays visible in the tree", async () => {
      await using _size = keepSize(page);
      await resize(page, 1_440, 900);
      await selectActor(page, socket);
      await page.locator(".chart-map").waitFor();
      const tree = page.getByRole("tree", { name: "Infrastructure" });
      const isVisible = () => waitForBoxes([row, tree], assertWithin);
      await isVisible();
      await resize(page, 1_280, 600);
      await isVisible();
      await page.getByRole("button", { name: "Your actors" }).click();
      const durable = page.getByRole("region", {
        name: "Durable",
        exact: true,
      });
      await waitForBoxes([durable.getByRole("button"), durable], assertWithin);
      await showInfrastructure(page);
      await resize(page, 390, 844);
      await openPart(page, "Actors", "phone");
      await isVisible();
      await page.goBack();
      await chartOf(page).waitFor();
    });

    await test.step("the toolbar is below the chart", async () => {
      await waitForBoxes(
        [page.locator(".chart-viewport"), page.locator(".chart-tools")],
        (chart, tools) => assert(tools.top >= chart.bottom - 1),
      );
    });

    await test.step("a healthy socket shows no refusal and no functions", async () => {
      const context = panelOf(page).getByRole("region", { name: "Context" });
      await context.getByText("dropped").waitFor();
      assert.doesNotMatch((await context.textContent())!, /refusal|ambient/);
    });

    await test.step("its supervisor restarts a crashed socket", async () => {
      await confirm(page, "Crash");
      await row.filter({ hasText: "restarted 1 time" }).waitFor();
      await waitForState(page, socket, "open.bound.live");
      await panelOf(page).locator(".event", { hasText: "restarted" })
        .getByText(/\d\d:\d\d:\d\d\.\d{3}$/).waitFor();
      await visit.screenshot("demo-socket-restarted");
    });

    await test.step("the bridge carries events both ways, also after its socket has crashed", async () => {
      await selectActor(page, "overlays/town/bridge/socket");
      await confirm(page, "Crash");
      await selectActor(page, "overlays/town/bridge");
      await panelOf(page).getByRole("region", { name: "Events" })
        .filter({
          hasText: /frames\.send from streams.*frames\.received.*restarted/,
        })
        .waitFor();
      await visit.screenshot("demo-bridge");
    });

    await test.step("a socket that restarts with its parent shows that, and its new binding", async () => {
      await selectActor(page, "overlays/town/multicast/socket");
      await panelOf(page).getByText("followers").first().waitFor();
      await confirm(page, "Crash");
      await panelOf(page).getByRole("region", { name: "Events" })
        .filter({ hasText: /socket\.bound.*restarted.*actor\.crash/ })
        .waitFor();
    });

    await test.step("multicast folds its many events, and has counts in its context", async () => {
      await selectActor(page, "overlays/town/multicast");
      await panelOf(page).getByText("backlogBytes").first().waitFor();
      const next = panelOf(page).getByRole("region", { name: "Next" });
      assert.equal(await next.locator(".next-event").count(), 3);
      await next.getByRole("button", { name: /^Show \d+ more$/ }).click();
      await next.getByText("overlay.leave").waitFor();
    });

    await test.step("the overlay lists its subscribers", async () => {
      await openPart(page, "Cluster", "desktop");
      await subjectsOf(page).getByRole("button", { name: /^overlay town/ })
        .click();
      await page.getByRole("region", { name: "Subscribers" })
        .getByRole("row", { name: /^doorbell \d+ – \d+ answer$/ }).waitFor();
    });

    await test.step("the tree has 15 rows, until one of the user's actors is selected", async () => {
      await selectActor(page, socket);
      const tree = page.getByRole("tree", { name: "Infrastructure" });
      for (const height of [1_080, 900, 800, 768]) {
        await resize(page, 1_366, height);
        await waitForBoxes(
          [row, tree, page.locator(".side-lists")],
          (row, tree, column) => {
            assert(
              tree.height >= 15 * row.height,
              `${tree.height} of ${height}`,
            );
            assertWithin(tree, column);
          },
        );
      }
      assert.deepEqual(await violations(page, "folded lists"), []);
      await selectActor(page, "actors/doorbell");
      await rowOf(page, "actors/doorbell").waitFor();
      await visit.screenshot("demo-doorbell");
    });
  },
});

Deno.test(inTurn({
  name:
    "one click on the mark of a crash shows the state before it, and keys lead to the events around it",
  ignore,
  fn: async () => {
    await using demo = await startInspectedDemo();
    await using visit = await browser.visit(
      `${demo.loginAddress}#path=actors/oven`,
    );
    const { page } = visit;
    const mark = page.getByRole("button", { name: /^Crash at .*burnt out/ });
    // The oven burns out every 20 s. Only a crash after the page has opened has events before it.
    await panelOf(page).getByText("baking → burning").first().waitFor();
    await panelOf(page).getByRole("region", { name: "Events" })
      .filter({ hasText: /restarted.*baking → burning/ }).waitFor();
    // Marks move with the time.
    await mark.last().dispatchEvent("click");
    const crash = panelOf(page).getByRole("region", { name: "Crash" });
    await crash.filter({ hasText: "Crashed while handling overheat" })
      .waitFor();
    await crash.filter({ hasText: /demo\/oven\.ts:\d+/ }).waitFor();
    const text = (await crash.textContent())!;
    const [celsius] = /\d+(?= °C)/.exec(text)!;
    const context = panelOf(page).getByRole("region", { name: /^Context/ });
    await context.getByText(celsius, { exact: true }).waitFor();
    await chartOf(page).locator('[aria-label^="State burning, active"]')
      .waitFor();
    const chosen = panelOf(page).locator('.event[aria-current="true"]');
    await page.keyboard.press(".");
    await chosen.getByText("restarted").waitFor();
    await page.keyboard.press(",");
    await crash.waitFor();
    await page.keyboard.press(",");
    await crash.waitFor({ state: "detached" });
    await chosen.getByText("baking → burning").waitFor();
  },
}));

Deno.test(inTurn({
  name: "on a phone, everything that can be pressed has at least 40 px",
  ignore,
  fn: async () => {
    await using demo = await startInspectedDemo();
    await using visit = await browser.visit(demo.loginAddress, {
      device: "phone",
    });
    const { page } = visit;
    await page.locator(".chart-state").first().waitFor();
    const small: string[] = [];
    for (const part of ["Chart", "Events", "Actors", "Cluster"] as const) {
      await openPart(page, part, "phone");
      small.push(
        ...await page.evaluate<string[]>(`
          [...document.querySelectorAll("button, [role=treeitem]")]
            .filter((one) => one.checkVisibility() &&
              !one.matches(".link, .film-crash") &&
              one.getBoundingClientRect().height < 39.5)
            .map((one) => "${part}: " + one.outerHTML.slice(0, 120))`),
      );
    }
    assert.deepEqual(small, []);
    // A row of one line needs the minimum, but the list has one only at times.
    await openPart(page, "Events", "phone");
    await page.locator(".event > button").first().waitFor();
    const least = await page.evaluate<string>(
      `getComputedStyle(document.querySelector(".event > button")).minHeight`,
    );
    assert.equal(least, "40px");
  },
}));

Deno.test(inTurn({
  name:
    "actors of other nodes are listed and found, and selecting one switches the node",
  ignore,
  fn: async () => {
    await using demo = await startInspectedDemo();
    await using visit = await browser.visit(demo.loginAddress);
    const { page } = visit;
    const others = page.getByRole("region", { name: /on other nodes$/ });
    const shown = (name: string) =>
      chartOf(page).getByRole("heading", { level: 2, name }).waitFor();
    await page.waitForURL(/path=/);
    const first = page.url();
    await others.getByRole("button", { name: /pong west/ }).click();
    await shown("pong");
    await page.waitForURL(/node=west/);
    await others.getByRole("button", { name: /oven north/ }).waitFor();
    await others.getByText("pong").first().waitFor({ state: "detached" });
    await panelOf(page).locator(".event").first().waitFor();
    await search(page, "lights");
    await page.getByRole("option", { name: /lights on north/ }).click();
    await shown("lights");

    // Their states are known only for the present.
    const state = others.locator(".tree-state:not(:empty)").first();
    await state.waitFor();
    await page.getByRole("button", { name: "Pause", exact: true }).click();
    await state.waitFor({ state: "detached" });
    await others.getByRole("button", { name: /pong west/ }).waitFor();

    // Each click has added one entry to the history, and the page itself none.
    await page.getByRole("button", { name: "Go live" }).click();
    await openPart(page, "Cluster", "desktop");
    await subjectsOf(page).getByRole("button", { name: /^overlay/ }).click();
    await page.goBack();
    await subjectsOf(page).getByRole("button", {
      name: /^Nodes/,
      pressed: true,
    }).waitFor();
    await page.goBack();
    await shown("lights");
    await page.goBack();
    await shown("pong");
    await page.goBack();
    await others.getByRole("button", { name: /pong west/ }).waitFor();
    await page.waitForURL(first);
    assert.equal(await page.evaluate("history.length"), 6, "with about:blank");
    await page.goForward();
    await shown("pong");
    await rowOf(page, "actors/pong").waitFor();
  },
}));

Deno.test(
  inTurn({
    name:
      "the form changes the counter, a member shows its thresholds, and a phone lists all actors at once",
    ignore,
  }),
  async () => {
    await using demo = await startInspectedDemo();
    await using visit = await browser.visit(
      `${demo.loginAddress}&path=actors/counter`,
    );
    const { page } = visit, panel = panelOf(page);
    await panel.getByRole("region", { name: "Next" }).getByRole("button", {
      name: /^add/,
    }).click();
    const form = page.getByRole("form", { name: "Send add" });
    await form.getByLabel("Payload as JSON").fill('{"amount": 1000000}');
    await form.getByText(/1000\d{3}/).waitFor();
    await form.getByRole("button", { name: "Send" }).click();
    const context = panel.getByRole("region", { name: "Context" });
    await context.filter({ hasText: /sum\s*1000\d{3}/ }).waitFor();

    await search(page, "members/pool/");
    await page.getByRole("option").first().click();
    await chartOf(page).getByText(/silentForQuar/).filter({ visible: true })
      .first().waitFor();
    await context.filter({ hasText: /thresholds.*quarantineMs/ }).waitFor();
    await visit.screenshot("member");

    await using phone = await browser.visit(demo.loginAddress, {
      device: "phone",
    });
    await openPart(phone.page, "Actors", "phone");
    await phone.page.getByRole("button", { name: /pong west/ }).waitFor();
    await waitUntilEqual(
      phone.page,
      () =>
        phone.page.evaluate(
          `[...document.querySelectorAll(".side-lists :is(.tree, .side-list)")]
      .filter((list) => list.scrollHeight > list.clientHeight + 1).length`,
        ),
      () => 0,
    );
    await phone.screenshot("actors-phone");
  },
);
