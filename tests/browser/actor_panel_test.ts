import type { Page } from "playwright-core";
import { assign, setup } from "xstate";
import {
  noBrowser as ignore,
  openBrowser,
} from "../support/browser/browser.ts";
import { startInspectedNode } from "../support/browser/nodes.ts";
import {
  panelOf,
  selectActor,
  waitForNotification,
  waitForState,
} from "../support/browser/page.ts";

const browser = openBrowser();

const order = setup({
  types: {
    context: {} as { paid: number },
    events: {} as { type: "pay"; cents: number } | { type: "audit" },
  },
  guards: {
    isEnough: ({ event }) => event.type === "pay" && event.cents >= 4_900,
  },
  actions: {
    note: assign({
      paid: ({ event }) => event.type === "pay" ? event.cents : 0,
    }),
    audit: () => {
      const cause = new Error("the ledger is locked");
      throw new Error("no audit today", { cause });
    },
  },
}).createMachine({
  id: "order",
  initial: "open",
  context: { paid: 0 },
  states: {
    open: {
      on: {
        pay: [
          { guard: "isEnough", target: "paid", actions: "note" },
          { target: "underpaid", actions: "note" },
        ],
      },
    },
    underpaid: { on: { pay: { target: "paid", actions: "note" } } },
    paid: {},
  },
  on: { audit: { actions: "audit" } },
});

Deno.test({
  name:
    "an event is previewed, then sent, and the actor does what the preview said",
  ignore,
  fn: async () => {
    await using shown = await startInspectedNode();
    const actor = shown.node.spawn("order", order);
    await using visit = await browser.visit(shown.loginAddress);
    const { page } = visit;
    const panel = await selectActor(page, "actors/order");
    actor.send({ type: "pay", cents: 100 });
    await eventOf(page, "open → underpaid").waitFor();
    await eventOf(page, /paid\s*0\s*100/).waitFor();

    const next = panel.getByRole("region", { name: "Next" });
    await next.getByRole("button", { name: /^pay/ }).click();
    // The list of events holds back new ones if it moves under the pointer.
    await page.mouse.move(0, 0);
    const form = page.getByRole("form", { name: "Send pay" });
    await form.getByLabel("cents").fill("5000");
    const preview = form.getByRole("region", { name: "Preview" });
    await preview.filter({ hasText: /underpaid → paid.*100\s*5000/ }).waitFor();
    await visit.screenshot("send");
    await page.keyboard.press("Escape");
    await form.waitFor({ state: "detached" });
    await waitForState(page, "actors/order", "underpaid");

    await page.keyboard.press("e");
    await form.getByLabel("cents").fill("5000");
    await preview.filter({ hasText: "5000" }).waitFor();
    await page.keyboard.press("Enter");
    await waitForNotification(page, "Sent pay to order.");
    await waitForState(page, "actors/order", "paid");
    await eventOf(page, /100\s*5000/).waitFor();
  },
});

Deno.test({
  name:
    "a crash that nobody watched shows the state before it, the error and its place",
  ignore,
  fn: async () => {
    await using shown = await startInspectedNode();
    const actor = shown.node.spawn("order", order);
    actor.send({ type: "pay", cents: 100 });
    actor.send({ type: "audit" });
    await using visit = await browser.visit(shown.loginAddress);
    const { page } = visit;
    const panel = await selectActor(page, "actors/order");
    await eventOf(page, "no audit today").getByRole("button").first().click();
    const crash = panel.getByRole("region", { name: "Crash" });
    await crash.getByRole("heading", { name: "no audit today" }).waitFor();
    for (
      const hasText of [
        /Crashed while handling audit/,
        /because the ledger is locked/,
        /Thrown in audit.*browser\/actor_panel_test\.ts:\d+/,
      ]
    ) await crash.filter({ hasText }).waitFor();
    const context = panel.getByRole("region", { name: "Context" });
    await context.filter({ hasText: /paid\s*100/ }).waitFor();
    await page.getByText("The moment before the crash").waitFor();
    await crash.getByRole("button", { name: "Copy as a test" }).waitFor();
    await visit.screenshot("crash-card");
  },
});

/** The row with this text in the list of events. */
function eventOf(page: Page, text: string | RegExp) {
  return panelOf(page).getByRole("region", { name: "Events" })
    .getByRole("listitem").filter({ hasText: text }).first();
}
