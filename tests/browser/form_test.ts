import assert from "node:assert/strict";
import { setTimeout as pause } from "node:timers/promises";
import type { Locator, Page } from "playwright-core";
import { postpone } from "rookery";
import { MemoryStore } from "rookery/durable";
import {
  answer,
  change,
  log,
  machineOf,
  type Step,
} from "../postpone/machines.ts";
import {
  noBrowser as ignore,
  openBrowser,
} from "../support/browser/browser.ts";
import { patiently, startInspectedNode } from "../support/browser/nodes.ts";
import { overflowPx } from "../support/browser/accessibility.ts";
import {
  openPart,
  panelOf,
  waitForNotification,
} from "../support/browser/page.ts";
import { eventually } from "../support/eventually.ts";
import { takingTurns } from "../support/soak.ts";

const browser = openBrowser();

function nextOf(page: Page, type: string): Locator {
  return panelOf(page).getByRole("region", { name: "Next" })
    .getByRole("button", { name: new RegExp(`^${type}\\b`) });
}

async function openForm(page: Page, type: string): Promise<Locator> {
  await nextOf(page, type).click();
  const form = page.getByRole("form", { name: `Send ${type}` });
  await form.locator("button.main[aria-disabled=false]").waitFor();
  return form;
}

/** The gate has one of these special cases. */
const inTurn = takingTurns("browser form", 2);

Deno.test(
  inTurn({ name: "the form says that a busy key keeps its event", ignore }),
  async () => {
    // A drain that is cut short leaves a timer of 10 ms, which Deno would take for a leak.
    await using _lastTimer = { [Symbol.asyncDispose]: () => pause(20) };
    const durable = { store: new MemoryStore() };
    await using shown = await startInspectedNode({ durable, drain_ms: 0 });
    shown.node.host(
      "till",
      machineOf({
        initial: "busy",
        states: {
          busy: { on: { pay: postpone, free: "idle" } },
          idle: { on: { pay: "paid" } },
          paid: { on: { tip: { actions: log } } },
        },
      }),
    );
    const till = shown.node.actor("till", "1");
    await till.create(undefined, patiently);
    await using visit = await browser.visit(
      `${shown.loginAddress}&durable=till/1`,
    );
    const form = await openForm(visit.page, "pay");
    await form.getByText("It would postpone this event").waitFor();
    await form.getByRole("button", { name: "Send" }).click();
    await waitForNotification(visit.page, /^Sent pay .* keeps the event/);
    till.send({ type: "free" });
    await till.waitFor((state) => state.matches("paid"), patiently);

    // The history has no payloads by default, and what it shows in their place must not be sent.
    await till.ask({ type: "tip", cents: 5 }, patiently);
    await panelOf(visit.page).locator(".event", { hasText: "tip" }).waitFor();
    const empty = await openForm(visit.page, "tip");
    assert.equal(await empty.getByLabel("Payload as JSON").inputValue(), "{}");
  },
);

Deno.test({ name: "the form sends what it shows", ignore }, async (test) => {
  await using shown = await startInspectedNode();
  const received: Record<string, unknown>[] = [];
  let counted = 0;
  const desk = shown.node.spawn(
    "desk",
    machineOf({
      initial: "idle",
      context: { credit: 1, log: [] },
      on: {
        note: {
          actions: ({ event }: Step) =>
            void received.push(structuredClone(event)),
        },
        double: { actions: answer(({ event }) => 2 * event.n) },
        count: { actions: answer(() => ++counted) },
        credit: { actions: change(({ event }) => ({ credit: event.to })) },
      },
      states: {
        idle: {
          on: {
            buy: {
              guard: ({ context }: Step) => context.credit > 0,
              target: "sold",
            },
            print: { ...postpone, target: "warming" },
          },
        },
        warming: { entry: log, on: { print: postpone } },
        sold: {},
      },
    }),
  );
  await using visit = await browser.visit(
    `${shown.loginAddress}&path=actors/desk`,
  );
  const { page } = visit;

  await test.step("it fills in no value that was shortened or replaced", async () => {
    const whole = { id: 7, lines: "one\ntwo", dots: "and so on…" };
    const cut = {
      text: "x".repeat(3_000),
      list: Array(101).fill(0),
      nested: { at: new Date(0), n: 1 },
      seats: new Map([[1, "ann"]]),
      error: "postgres://app:hunter2@db/shop is down",
    };
    await panelOf(page).getByRole("region", { name: "Context" }).getByText(
      "credit",
    ).waitFor();
    desk.send({ type: "note", ...whole, ...cut });
    await panelOf(page).locator(".event", { hasText: "note" }).waitFor();
    const form = await openForm(page, "note");
    await form.getByText("text, list, nested, seats, error").waitFor();
    assert.equal(await form.getByLabel("lines").inputValue(), '"one\\ntwo"');
    await visit.screenshot("form-left-out");
    await page.keyboard.press("Enter");
    await eventually(() =>
      assert.deepEqual(received[1], { type: "note", ...whole })
    );
    await form.waitFor({ state: "detached" });
  });

  await test.step("a request is filled in whole, and shows its answer", async () => {
    await shown.node.actor("desk").ask({ type: "double", n: 21 }, patiently);
    await panelOf(page).locator(".event", { hasText: "double" }).waitFor();
    const form = await openForm(page, "double");
    await form.getByText("Filled from the last one").waitFor();
    assert.equal(await form.getByText("Not filled in").count(), 0);
    await page.keyboard.press("Enter");
    await form.getByRole("status", { name: "Answer" }).getByText("42")
      .waitFor();
    await page.keyboard.press("Escape");
  });

  await test.step("a held key or a double click sends once", async () => {
    const form = await openForm(page, "count");
    const answered = (text: string): Promise<void> =>
      form.getByRole("status", { name: "Answer" }).getByText(text).waitFor();
    await page.keyboard.down("Control");
    await page.keyboard.down("Enter");
    await answered("1");
    await page.keyboard.down("Enter");
    await page.keyboard.up("Enter");
    await page.keyboard.up("Control");
    // The second click comes after the answer.
    const button = form.getByRole("button", { name: "Send", exact: true });
    await button.hover();
    await page.mouse.down({ clickCount: 2 });
    await page.mouse.up({ clickCount: 2 });
    await button.waitFor();
    assert.equal(counted, 1);
    await page.keyboard.press("Escape");
  });

  await test.step("it refuses a payload that names another type", async () => {
    const form = await openForm(page, "count");
    const json = form.getByLabel("Payload as JSON");
    await json.fill('{ "type": "credit" }');
    await form.getByText("The payload has another type").waitFor();
    await form.locator("button.main[aria-disabled=true]").waitFor();
    await json.fill('{ "type": "count" }');
    await form.locator("button.main[aria-disabled=false]").waitFor();
    await page.keyboard.press("Escape");
  });

  await test.step("its preview follows the context", async () => {
    const form = await openForm(page, "buy");
    await form.getByText("idle → sold").waitFor();
    desk.send({ type: "credit", to: 0 });
    await form.getByText("It would ignore this event.").waitFor();
    desk.send({ type: "credit", to: 1 });
    await form.getByText("idle → sold").waitFor();
    await page.keyboard.press("Escape");
  });

  await test.step("postpone with a target says both", async () => {
    await nextOf(page, "print").getByText("postpone → warming").waitFor();
    const form = await openForm(page, "print");
    await form.getByText("It would postpone this event").waitFor();
    await form.getByText("idle → warming").waitFor();
    assert.equal(await form.getByText("Runs").count(), 0);
    await visit.screenshot("form-postpone");
  });

  await test.step("it fits on a phone", async () => {
    desk.send({ type: "note", text: "x".repeat(3_000), id: 8 });
    await using phone = await browser.visit(
      `${shown.loginAddress}&path=actors/desk`,
      { device: "phone", theme: "dark" },
    );
    await openPart(phone.page, "Events", "phone");
    const form = await openForm(phone.page, "note");
    await form.getByText("Not filled in").waitFor();
    await phone.screenshot("form-phone");
    assert.equal(await overflowPx(phone.page), 0);
  });
});

Deno.test(
  inTurn({ name: "the form sends no integer that JSON would round", ignore }),
  async () => {
    await using shown = await startInspectedNode();
    shown.node.spawn("till", machineOf({ on: { pay: { actions: log } } }));
    await using visit = await browser.visit(
      `${shown.loginAddress}&path=actors/till`,
    );
    const form = await openForm(visit.page, "pay");
    const json = form.getByLabel("Payload as JSON");
    await json.fill('{"id": 9007199254740991}');
    await form.getByRole("button", { name: "Form" }).click();
    const field = form.getByLabel("id");
    await field.fill("9007199254740993");
    assert.match(
      await field.evaluate((input) => Reflect.get(input, "validationMessage")),
      /Write it as a string/,
    );

    await form.getByRole("button", { name: "JSON" }).click();
    await json.fill('{"id": 9007199254740993}');
    await form.getByRole("alert").getByText("Write it as a string").waitFor();
    await form.locator("button.main[aria-disabled=true]").waitFor();
  },
);
