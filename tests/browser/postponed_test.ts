import assert from "node:assert/strict";
import { setTimeout as pause } from "node:timers/promises";
import { postpone } from "rookery";
import { MemoryStore } from "rookery/durable";
import { fromPromise, sendTo } from "xstate";
import { answer, change, machineOf } from "../postpone/machines.ts";
import { overflowPx, violations } from "../support/browser/accessibility.ts";
import {
  noBrowser as ignore,
  openBrowser,
} from "../support/browser/browser.ts";
import { patiently, startInspectedNode } from "../support/browser/nodes.ts";
import { chartOf, openPart, panelOf } from "../support/browser/page.ts";
import { someOf } from "../support/sim_scenario.ts";

const browser = openBrowser();

const actors = {
  save: fromPromise(() => new Promise(() => {})),
  printer: machineOf({ on: { print: postpone } }),
};

/** Stays in `saving` until `cancel`, and owes the first deposit a reply. */
const account = machineOf({
  id: "account",
  initial: "idle",
  context: {},
  invoke: { id: "printer", src: "printer" },
  on: { print: { actions: sendTo("printer", { type: "print" }) } },
  states: {
    idle: {
      on: {
        deposit: {
          target: "saving",
          actions: change(({ event }) => ({ caller: event.reply })),
        },
        close: {},
        balance: { actions: answer(() => 0) },
      },
    },
    saving: {
      invoke: { src: "save", onDone: "idle" },
      on: { deposit: postpone, close: postpone, cancel: "idle" },
    },
  },
}, actors);

const stores = {
  named: undefined,
  keyed: { store: false as const },
  saved: { store: { everyMs: 100 } },
  durable: {},
};

for (const [kind, options] of someOf("postponed", Object.entries(stores))) {
  Deno.test({
    name: `an actor shows its postponed events, and their steps (${kind})`,
    ignore,
    fn: async () => {
      // A drain that is cut short leaves a timer of 10 ms, which Deno would take for a leak.
      await using _lastTimer = { [Symbol.asyncDispose]: () => pause(20) };
      const durable = { store: new MemoryStore() };
      await using shown = await startInspectedNode({ durable, drain_ms: 0 });
      const { node } = shown;
      if (options) node.host("account", account, options);
      else node.spawn("account", account);
      const actor = options
        ? node.actor("account", "1")
        : node.actor("account");
      // Nobody answers, so this ask fails when the node stops.
      actor.ask({ type: "deposit" }, patiently).catch(() => {});
      for (const type of ["deposit", "deposit", "deposit", "close", "print"]) {
        actor.send({ type });
      }
      const place = options ? "durable=account/1" : "path=actors/account";
      const address = `${shown.loginAddress}&${place}`;
      const theme = kind === "durable" ? "dark" : "light";
      await using visit = await browser.visit(address, { theme });
      const { page } = visit, panel = panelOf(page);
      const rows = panel.getByRole("region", { name: "Postponed" })
        .getByRole("listitem");
      await rows.filter({ hasText: /^3depositoldest for / }).waitFor();
      await rows.filter({ hasText: /^1printin printerfor / }).waitFor();
      await chartOf(page).locator("svg").getByText("postpone").filter({
        visible: true,
      })
        .first().waitFor();
      assert.equal(await page.getByText("canWait").count(), 0);
      if (kind === "durable") await page.getByText("Owed replies: 1").waitFor();
      await visit.screenshot(`postponed_${kind}`);
      assert.deepEqual(await violations(page, kind), []);
      assert.equal(await overflowPx(page), 0);

      if (kind === "durable") {
        await using phone = await browser.visit(address, { device: "phone" });
        await openPart(phone.page, "Events", "phone");
        await phone.page.getByRole("region", { name: "Postponed" }).waitFor();
        await phone.screenshot("postponed_phone");
        assert.equal(await overflowPx(phone.page), 0);
      }

      actor.send({ type: "balance" });
      if (kind !== "durable") {
        await panel.getByRole("button", { name: /^balance ignored/ }).click();
        await panel.getByText("on: { balance: postpone }").waitFor();
        await visit.screenshot(`postponed_advice_${kind}`);
        await page.getByRole("button", { name: "Go live" }).click();
      }
      actor.send({ type: "cancel" });
      await rows.filter({ hasText: /^2deposit/ }).waitFor();
      // The event list has the deposit that has waited, after the event that let it go.
      await panel.locator(".event").first().filter({ hasText: /^deposit/ })
        .waitFor();
    },
  });
}
