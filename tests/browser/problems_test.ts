import assert from "node:assert/strict";
import type { Locator, Page } from "playwright-core";
import { defineOverlay, publishTo } from "rookery";
import * as v from "valibot";
import { MemoryStore } from "rookery/durable";
import { createMachine, fromPromise, setup } from "xstate";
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
  startNodeProcess,
} from "../support/browser/nodes.ts";
import {
  chartOf,
  chartShown,
  panelOf,
  selectActor,
  sideOf,
} from "../support/browser/page.ts";
import { freePort } from "../support/free_port.ts";
import { textOf } from "../../src/problems/wording.ts";

const browser = openBrowser();

const markup = '<img src="x" onerror="alert(1)"><b>out of paper</b>';

function jam(): never {
  throw new Error(markup);
}

const printer = createMachine({
  initial: "ready",
  states: { ready: { on: { print: { actions: jam } } } },
});

const town = defineOverlay("town");

const waiter = createMachine({
  initial: "serving",
  states: {
    serving: {
      on: {
        order: { actions: publishTo(town, { type: "ticket" }) },
        say: {
          actions: publishTo(
            town,
            ({ event }) => ({ type: String(Object(event).what) }),
          ),
        },
      },
    },
  },
});

const regionOf = (page: Page, name: string): Locator =>
  page.getByRole("region", { name, exact: true });

/** Clicks twice, and returns the problems on top of the subject's view. */
async function follow(page: Page, subject: string): Promise<Locator> {
  await page.getByRole("button", { name: /^Problems/ }).click();
  await regionOf(page, "Problems").getByRole("link", {
    name: subject,
    exact: true,
  }).click();
  return regionOf(page, "Its current problems");
}

Deno.test({
  name:
    "two clicks lead from the first screen to the cause of each problem in the cluster",
  ignore,
  fn: async (test) => {
    // A stall of the test must not be a problem.
    const cluster = {
      distribution: {
        ...clusterSettings().distribution!,
        down_after_ms: 60_000,
      },
    };
    const port = freePort();
    const symmetric_key = "the key of the town, which is long";
    await using shop = await startInspectedNode({
      ...cluster,
      name: "shop@127.0.0.1",
      overlays: { town: { ip: "127.0.0.1", port, symmetric_key } },
    });
    await using office = await startInspectedNode({
      ...cluster,
      name: "office@127.0.0.1",
      overlays: {
        town: {
          ip: "127.0.0.1",
          port: freePort(),
          symmetric_key: "another key, which is just as long",
        },
      },
    });
    await office.node.connect(shop.node.name);
    town.via(shop.node).on(["tickets", "paid"], () => {});
    const serving = shop.node.spawn("waiter", waiter);
    const desk = office.node.supervisor("desk", {
      strategy: "one_for_all",
      intensity: { restarts: 5, withinMs: 3_600_000 },
    });
    desk.spawn("till", printer);
    const printing = desk.spawn("printer", printer);
    office.node.host("room", printer, { store: false });
    await using visit = await browser.visit(shop.loginAddress);
    const { page } = visit;

    await test.step("a healthy cluster has no known problems", async () => {
      await page.getByRole("button", { name: "No known problems" }).waitFor();
    });

    await test.step("publishTo shows its overlay and type, also a computed one", async () => {
      await chartShown(page);
      await chartOf(page).getByText("publishTo(town, ticket)").filter({
        visible: true,
      }).first()
        .waitFor();
      await serving.ask({ type: "say", what: "paid" }, patiently);
      await panelOf(page).getByText("published paid to town").waitFor();
      await visit.screenshot("problems-none");
    });

    await test.step("a misspelt type", async () => {
      await serving.ask({ type: "order" }, patiently);
      const top = await follow(page, "overlay town, ticket");
      await top.getByText(textOf({ code: "typo", suggestion: "tickets" }))
        .waitFor();
      for (const name of ["ticket 1 1 no subscriber 0 0 0", "paid 1 0 0 0 1"]) {
        await regionOf(page, "Events by type").getByRole("row", { name })
          .waitFor();
      }
    });

    await test.step("a wrong key", async () => {
      office.node.overlays.publish("town", "paid", [], {
        address: "127.0.0.1",
        port,
      });
      await page.goto(shop.address);
      const top = await follow(page, "overlay town, wrong_key");
      await top.getByText(textOf({ code: "wrong_key" })).waitFor();
      await visit.screenshot("problems-overlay");
    });

    await test.step("a crash on another node, whose markup stays text", async () => {
      await assert.rejects(printing.ask({ type: "print" }, patiently));
      await page.goto(shop.address);
      const top = await follow(page, "actors/desk/printer");
      await top.getByText(markup).waitFor();
      await top.locator(".mono").getByText(/problems_test\.ts:\d+/).waitFor();
      await panelOf(page).getByText(markup).waitFor();
      assert.equal(await page.locator("main img, main b").count(), 0);
      await chartShown(page);
      await visit.screenshot("problems-crash");
    });

    await test.step("a sibling says whose crash restarted it, and the supervisor what it has left", async () => {
      const panel = await selectActor(page, "actors/desk/till");
      await panel.locator(".event", { hasText: "restarted with printer" })
        .getByText(markup).waitFor();
      assert.equal(await regionOf(page, "Its current problems").count(), 0);
      await visit.screenshot("problems-sibling");
      await selectActor(page, "actors/desk");
      await page.locator(".actor-head", { hasText: "one_for_all" }).getByText(
        "4 of 5 restarts per 1 h left",
      ).waitFor();
      await visit.screenshot("problems-supervisor");
    });

    await test.step("errors from one place fold, and lead to their keys", async () => {
      for (const key of "abcde") {
        await assert.rejects(
          office.node.actor("room", key).ask({ type: "print" }, patiently),
        );
      }
      await page.goto(shop.address);
      await page.getByRole("button", { name: /^Problems/ }).click();
      await page.getByRole("button", { name: "Show 2 more" }).first().click();
      await page.getByRole("link", { name: "keyed/room/e" }).click();
      await regionOf(page, "Its current problems").getByText(markup).first()
        .waitFor();
      assert.match(page.url(), /durable=room\/e$/);
    });

    await test.step("an event that an actor on another node refuses leads to that actor", async () => {
      const accepts = v.object({ type: v.literal("print") });
      office.node.spawn("strict", printer, { accepts }).send(
        { type: "scan" } as never,
      );
      await page.goto(shop.address);
      await sideOf(page).getByRole("button", { name: /^strict/ }).waitFor();
      await (await follow(page, "scan for strict")).waitFor();
      assert.match(page.url(), /node=office.*path=actors\/strict$/);
    });

    await test.step("a node that is killed is unknown", async () => {
      await page.goto(shop.address);
      await page.getByRole("button", { name: /^Problems/ }).click();
      await using cellar = await startNodeProcess({
        ...cluster,
        name: "cellar@127.0.0.1",
      });
      await shop.node.connect("cellar@127.0.0.1");
      await page.getByText("As reported by 3 nodes").waitFor();
      // The map shows that the page knows the connection too.
      await sideOf(page).getByRole("button", { name: /^Cluster/ }).click();
      await page.getByRole("button", { name: "Connections 2" }).waitFor();
      await page.getByRole("row", { name: /^shop\S+ \d problems/ }).waitFor();
      await page.goBack();
      cellar.kill("SIGKILL");
      await page.locator(".problem", { hasText: "cellar@" }).getByText(
        "It has disconnected",
      ).waitFor();
      assert.deepEqual(await violations(page, "problems"), []);
      await visit.screenshot("problems-list");
    });

    await test.step("a reader with a phone gets there too, but sees no stack", async () => {
      await using phone = await browser.visit(shop.address, {
        device: "phone",
        theme: "dark",
        expectedErrors: /status of 401/,
      });
      const { page } = phone;
      await logIn(page, reader);
      await (await follow(page, "overlay town, ticket")).waitFor();
      assert.deepEqual(await violations(page, "overlay"), []);
      await phone.screenshot("problems-overlay-phone");
      await page.goBack();
      await regionOf(page, "Problems").getByText(markup).first().waitFor();
      assert.equal(await page.locator(".problem .mono").count(), 0);
      assert.equal(await overflowPx(page), 0);
      await phone.screenshot("problems-list-phone");
    });
  },
});

Deno.test({
  name: "the page opens on a critical problem, which links to its runbook",
  ignore,
  fn: async () => {
    await using shown = await startInspectedNode({
      durable: { store: new MemoryStore() },
    });
    const print = fromPromise(() => Promise.reject(new Error(markup)));
    const job = setup({ actors: { print } }).createMachine({
      initial: "printing",
      states: { printing: { invoke: { src: "print" } } },
    });
    shown.node.spawn("printer", printer);
    shown.node.host("job", job, { work: { print: { attempts: 1 } } });
    await shown.node.actor("job", "1").create();
    for await (const { type } of shown.node.events) {
      if (type === "actor_crashed") break;
    }
    await using visit = await browser.visit(shown.loginAddress);
    const { page } = visit;
    const first = regionOf(page, "Problems").locator(".problem").first();
    await first.getByText(
      textOf({ code: "parked", count: 1, reason: markup, isSaved: false }),
    ).waitFor();
    await visit.screenshot("problems-critical");

    const link = first.getByRole("link", { name: "Runbook" });
    const runbook = new URL((await link.getAttribute("href"))!, page.url());
    await page.goto(runbook.href);
    assert.equal(await page.locator(":target").innerText(), "actors_parked");
    await visit.screenshot("problems-runbook");

    // A link to another place still leads there.
    await page.goto(`${shown.address}#path=actors/printer`);
    await sideOf(page).getByRole("button", { name: /^Problems.*critical/ })
      .waitFor();
    await chartShown(page);
    assert.equal(await regionOf(page, "Problems").count(), 0);
  },
});
