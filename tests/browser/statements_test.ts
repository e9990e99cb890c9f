import assert from "node:assert/strict";
import { setTimeout as pause } from "node:timers/promises";
import type { Locator } from "playwright-core";
import { postpone } from "rookery";
import { MemoryStore } from "rookery/durable";
import { fromPromise } from "xstate";
import { change, machineOf, type Step } from "../postpone/machines.ts";
import {
  noBrowser as ignore,
  openBrowser,
} from "../support/browser/browser.ts";
import { overflowPx, violations } from "../support/browser/accessibility.ts";
import { patiently, startInspectedNode } from "../support/browser/nodes.ts";
import { panelOf, sideOf } from "../support/browser/page.ts";
import { eventually } from "../support/eventually.ts";
import { sampleOf } from "../support/sim_scenario.ts";

const browser = openBrowser();

const desk = machineOf({
  initial: "open",
  context: {},
  states: {
    open: {
      on: {
        call: { actions: change(({ event }) => ({ caller: event.reply })) },
        answer: { actions: ({ context }: Step) => context.caller("done") },
        print: postpone,
        close: "closed",
      },
    },
    closed: { on: { print: {} } },
  },
});

Deno.test({ name: "the page shows what waits now", ignore }, async (test) => {
  // A drain that is cut short leaves a timer of 10 ms, which Deno would take for a leak.
  await using _lastTimer = { [Symbol.asyncDispose]: () => pause(20) };
  await using shown = await startInspectedNode({
    durable: { store: new MemoryStore() },
    recent_events: true,
    drain_ms: 0,
  });
  const { node } = shown;
  node.spawn("named", desk);
  node.host("keyed", desk, { store: false });
  node.host("saved", desk, { store: { everyMs: 100 } });
  node.host("stored", desk);
  await using visit = await browser.visit(shown.loginAddress, {
    theme: "dark",
  });
  const { page } = visit;

  for (
    const type of sampleOf("owed", ["named", "keyed", "saved", "stored"], 2)
  ) {
    await test.step(`a kept reply is owed until it is called (${type})`, async () => {
      const isNamed = type === "named";
      const actor = isNamed ? node.actor(type) : node.actor(type, "1");
      const answer = actor.ask({ type: "call" }, patiently);
      await page.goto(
        shown.address + (isNamed ? "#path=actors/named" : `#durable=${type}/1`),
      );
      const context = panelOf(page).getByRole("region", { name: "Context" });
      await context.filter({ hasText: /caller\s*owed reply/ }).waitFor();
      await page.getByText("Owed replies: 1").waitFor();
      await visit.screenshot(`owed-${type}`);
      actor.send({ type: "answer" });
      assert.equal(await answer, "done");
      await context.getByText("reply that nobody waits for").waitFor();
      await page.getByText("Owed replies").waitFor({ state: "detached" });
    });
  }

  const saved = node.actor("saved", "1");
  saved.send({ type: "print" });
  saved.send({ type: "print" });

  await test.step("the lists of keys mark those with postponed events", async () => {
    await page.goto(`${shown.address}#durable=saved`);
    for (const name of [node.name, "In the store"]) {
      await page.getByRole("region", { name, exact: true })
        .getByText("2 postponed").waitFor();
    }
    await visit.screenshot("keys-postponed");
  });

  await test.step("they fit on a phone, where a type has a tooltip", async () => {
    await using phone = await browser.visit(
      `${shown.loginAddress}&durable=saved`,
      { device: "phone" },
    );
    const show = async (name: string, shown: Locator): Promise<void> => {
      await shown.first().waitFor();
      await phone.screenshot(name);
      assert.equal(await overflowPx(phone.page), 0, name);
    };
    await show("keys-phone", phone.page.getByText("2 postponed").nth(1));
    await phone.page.goto(`${shown.address}#view=recent&text=print`);
    await show(
      "recent-phone",
      phone.page.getByRole("region", { name: "Waiting now" }),
    );
    await phone.page.goto(`${shown.address}#view=events&durable=saved/1`);
    await show(
      "postponed-phone",
      phone.page.getByRole("region", { name: "Postponed" }).getByTitle("print"),
    );
  });

  await test.step("recent events list them, also while the list is paused", async () => {
    await page.goto(`${shown.address}#view=recent&text=print`);
    const waiting = page.getByRole("region", { name: "Waiting now" });
    await waiting.getByText('saved/1 has 2 "print" postponed').waitFor();
    await visit.screenshot("recent-waiting");
    assert.deepEqual(await violations(page, "waiting now"), []);
    await page.locator(".recent-list li").first().hover();
    await page.getByText("paused while you read").waitFor();
    saved.send({ type: "close" });
    await waiting.waitFor({ state: "detached" });
  });
});

Deno.test({
  name:
    "a problem counts down to the next attempt, and leaves when its actor is parked or has recovered",
  ignore,
}, async () => {
  await using shown = await startInspectedNode({
    durable: { store: new MemoryStore() },
  });
  let isDown = true;
  const charge = fromPromise(() =>
    isDown ? Promise.reject(new Error("The bank is down")) : Promise.resolve()
  );
  const machine = machineOf(
    {
      initial: "paying",
      states: {
        paying: { invoke: { src: "charge", onDone: "paid" } },
        paid: {},
      },
    },
    { charge },
  );
  shown.node.host("slow", machine, {
    work: { charge: { attempts: 9, pauseMs: 600_000 } },
  });
  shown.node.host("order", machine, {
    work: { charge: { attempts: 2, pauseMs: 1 } },
  });
  const slow = shown.node.actor("slow", "1"),
    order = shown.node.actor("order", "1");
  await slow.create(undefined, patiently);
  await order.create(undefined, patiently);
  await using visit = await browser.visit(
    `${shown.loginAddress}&view=problems`,
  );
  const { page } = visit, rows = page.locator(".problems .problem");
  const secondsLeft = async (within: Locator): Promise<number> =>
    Number(/in (\d+) s, after this/.exec(await within.innerText())![1]);
  const next = rows.filter({ hasText: "next attempt of actors/slow/1" });
  const first = await secondsLeft(next);
  await eventually(async () => assert(await secondsLeft(next) < first));
  await rows.filter({ hasText: "parked until retry()" }).waitFor();
  await rows.filter({ hasText: "next attempt of actors/order/1" })
    .waitFor({ state: "detached" });
  await visit.screenshot("problems-current");

  // With a critical problem and a warning, the row is still as high as its neighbours.
  await sideOf(page).getByRole("button", { name: /^Infrastructure/ }).click();
  const heightOf = async (name: RegExp): Promise<number> =>
    (await sideOf(page).getByRole("button", { name }).boundingBox())!.height;
  assert(await heightOf(/^Problems.*critical/) <= 32);
  await visit.screenshot("problems-tight");

  // The banner above an actor counts down too.
  await using phone = await browser.visit(
    `${shown.loginAddress}&durable=slow/1`,
    { device: "phone", theme: "dark" },
  );
  const banner = phone.page.getByRole("region", {
    name: "Its current problems",
  });
  const before = await secondsLeft(banner);
  await eventually(async () => assert(await secondsLeft(banner) < before));
  await phone.screenshot("problems-banner-phone");

  isDown = false;
  await order.retry(patiently);
  await slow.retry(patiently);
  await page.getByRole("heading", { name: "No known problems" }).waitFor();
  await banner.waitFor({ state: "detached" });
});
