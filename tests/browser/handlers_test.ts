import assert from "node:assert/strict";
import { MemoryStore } from "rookery/durable";
import { seatWith } from "../handlers/samples.ts";
import {
  noBrowser as ignore,
  openBrowser,
} from "../support/browser/browser.ts";
import { patiently, startInspectedNode } from "../support/browser/nodes.ts";
import { chartOf, panelOf } from "../support/browser/page.ts";
import { someOf } from "../support/sim_scenario.ts";

const browser = openBrowser();

Deno.test({
  name:
    "the inspector offers the events of handlers, and shows the one that runs and its refusal",
  ignore,
}, async (test) => {
  await using shown = await startInspectedNode({
    durable: { store: new MemoryStore() },
  });
  const places = {
    named: "path=actors/seat",
    keyed: "durable=keyed/1",
    durable: "durable=durable/1",
  };
  for (const [kind, place] of someOf("handlers", Object.entries(places))) {
    await test.step(kind, async () => {
      const charged = Promise.withResolvers<boolean>(), { node } = shown;
      const seat = seatWith(() => charged.promise, 3_600_000);
      if (kind === "named") node.spawn("seat", seat);
      else node.host(kind, seat, kind === "keyed" ? { store: false } : {});
      const actor = kind === "named"
        ? node.actor("seat")
        : node.actor(kind, "1");
      await actor.ask({ type: "hold", user: "ann" }, patiently);
      await using visit = await browser.visit(`${shown.loginAddress}&${place}`);
      const { page } = visit, panel = panelOf(page);
      const active = (hasText: string) =>
        chartOf(page).locator(".active.leaf", { hasText }).waitFor();
      const offered = (type: string) =>
        panel.getByRole("region", { name: "Next" })
          .getByRole("button", { name: new RegExp(`^${type}\\b`) });
      await active("idle");
      for (const type of ["hold", "expire"]) await offered(type).waitFor();
      await offered("pay").click();
      const form = page.getByRole("form", { name: "Send pay" });
      await form.locator("button.main[aria-disabled=false]").waitFor();
      await visit.screenshot(`handlers-form-${kind}`);
      await page.keyboard.press("Escape");

      const paid = actor.ask({ type: "pay", user: "ann" }, patiently);
      await active("pay");
      await visit.screenshot(`handlers-running-${kind}`);
      charged.resolve(false);
      await assert.rejects(paid, { reason: "declined" });
      await active("idle");
      await assert.rejects(actor.ask({ type: "hold", user: "bob" }, patiently));
      for (const hasText of ["refused: declined", "refused: taken"]) {
        await panel.locator(".event-failure", { hasText }).waitFor();
      }
      await visit.screenshot(`handlers-refused-${kind}`);
    });
  }
});
