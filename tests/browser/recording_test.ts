import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import type { Page } from "playwright-core";
import { record } from "rookery/inspector";
import { assign, createActor, createMachine } from "xstate";
import type { Frame } from "../../src/inspector/watch/frame.ts";
import {
  noBrowser as ignore,
  openBrowser,
} from "../support/browser/browser.ts";
import {
  chartOf,
  chartShown,
  downloadFrom,
  panelOf,
  selectActor,
  waitForConnectionState,
  waitForNotification,
  waitForState,
  waitUntilEqual,
} from "../support/browser/page.ts";
import { Program } from "../support/browser/program.ts";
import { eventually } from "../support/eventually.ts";
import { takingTurns } from "../support/soak.ts";

const browser = openBrowser();

const sliderOf = (page: Page) =>
  page.getByRole("slider", { name: "Shown moment" });
const crashesOf = (page: Page) =>
  page.getByRole("button", { name: /^Crash at .*the bulb broke/ });

/** The gate has the first test, and one of these further uses of a recording. */
const inTurn = takingTurns("browser recording", 4);

Deno.test({
  name:
    "a saved recording can be opened in another program's inspector, and has the events and the crash",
  ignore,
  fn: async () => {
    const path = await Deno.makeTempFile({ suffix: ".rookery.json" });
    await using _file = {
      [Symbol.asyncDispose]: () => Deno.remove(path),
    };
    {
      await using program = new Program();
      await using visit = await browser.visit(program.address);
      const { page } = visit;
      await selectActor(page, "lamp");
      program.at("lamp").send({ type: "press" });
      await waitForState(page, "lamp", "on");
      program.at("lamp").send({ type: "hit" });
      await waitForState(page, "lamp", "off, has crashed");
      program.at("lamp").send({ type: "press" });
      await waitForState(page, "lamp", "on, has crashed");
      const save = page.getByRole("button", { name: "Save" });
      const text = await downloadFrom(page, save);
      // The other program doesn't know this node.
      const recorded = { ...JSON.parse(text), node: "elsewhere@nowhere" };
      await Deno.writeTextFile(path, JSON.stringify(recorded));
    }
    // Nothing of this program must appear in the recording.
    await using program = new Program({ token: "token-of-another-program" });
    await using visit = await browser.visit(
      `${program.address}?token=token-of-another-program`,
    );
    const { page } = visit;
    await panelOf(page).getByText("presses").waitFor();
    await page.getByLabel("Open a recording").setInputFiles(path);
    await waitForConnectionState(page, "file");
    await waitForNotification(page, /is open/);
    await selectActor(page, "lamp");
    await waitForState(page, "lamp", "on, has crashed");
    assert(!page.url().includes("elsewhere"), "a reload would ask for it");
    await selectActor(page, "radio");
    await page.goBack();
    await chartOf(page).getByRole("heading", { name: "lamp" }).waitFor();

    await crashesOf(page).click();
    await panelOf(page).getByText("glass is brittle").waitFor();
    await chartShown(page);
    await chartOf(page).locator(
      '.chart-state.crashed[aria-label^="State on, "]',
    ).waitFor();
    await visit.screenshot("recording");
    await page.keyboard.press(",");
    await chartOf(page).getByLabel(/^State on, active/).waitFor();
    await page.keyboard.press("<");
    await eventually(async () =>
      assert.equal(await panelOf(page).getByText("glass is brittle").count(), 0)
    );
    await page.getByRole("button", { name: "Close file" }).click();
    await waitForConnectionState(page, "live");
    await waitForState(page, "lamp", "off");
  },
});

Deno.test(inTurn({
  name:
    "a crash that nobody watched is shown with the state before it and the action that threw",
  ignore,
  fn: async () => {
    await using program = new Program();
    program.at("lamp").send({ type: "press" });
    program.at("lamp").send({ type: "hit" });
    await using visit = await browser.visit(program.address);
    const { page } = visit;
    await selectActor(page, "lamp");
    await chartShown(page);
    await crashesOf(page).click();
    await chartOf(page).getByLabel(/^State on, active/).waitFor();
    await panelOf(page).getByText("glass is brittle").waitFor();
    await page.keyboard.press(".");
    await chartOf(page).getByLabel(/^State off, active/).waitFor();
    await page.keyboard.press("l");
    await page.getByRole("button", { name: "Live", pressed: true }).waitFor();
  },
}));

Deno.test(inTurn({
  name:
    "the time bar can be dragged and moved by keys, and the page shows later changes when it is live again",
  ignore,
  fn: async () => {
    await using program = new Program({ allow: { crash: true } });
    await using visit = await browser.visit(program.address);
    const { page } = visit;
    await selectActor(page, "lamp");
    for (const state of ["on", "off", "on"]) {
      program.at("lamp").send({ type: "press" });
      await waitForState(page, "lamp", state);
    }
    await chartShown(page);
    // The keys need the events, which can arrive later than the states.
    await panelOf(page).locator(".event").nth(2).waitFor();
    const chart = chartOf(page);
    for (const [key, state] of [[",", "on"], [",", "off"], [",", "on"]]) {
      await page.keyboard.press(key!);
      await chart.getByLabel(new RegExp(`^State ${state}, active`)).waitFor();
    }
    await page.keyboard.press(".");
    await chart.getByLabel(/^State off, active/).waitFor();
    assert.equal(await page.getByRole("button", { name: "Crash" }).count(), 0);

    program.at("rooms/cellar").send({ type: "press" });
    const bar = (await sliderOf(page).boundingBox())!;
    await page.mouse.move(bar.x + bar.width / 2, bar.y + 10);
    await page.mouse.down();
    await page.mouse.move(bar.x + 10, bar.y + 10, { steps: 4 });
    await page.mouse.up();
    await waitForState(page, "rooms/cellar", "not recorded");
    await page.keyboard.press(".");
    await visit.screenshot("past");
    await waitForState(page, "rooms/cellar", "off");
    await page.getByRole("button", { name: "Go live" }).click();
    await waitForState(page, "rooms/cellar", "on");
    await waitForState(page, "lamp", "on");
  },
}));

Deno.test(
  inTurn({
    name: "files that a viewer opens",
    ignore,
  }),
  async (t) => {
    await using program = new Program();
    await using visit = await browser.visit(program.address);
    const { page } = visit;

    await t.step(
      "a file that isn't a recording is refused with a reason, and the page stays live",
      async () => {
        for (
          const text of [
            "",
            "{}",
            "<html>",
            '{"rookery":"recording","version":99}',
          ]
        ) {
          await page.getByLabel("Open a recording").setInputFiles({
            name: "rubbish.json",
            mimeType: "application/json",
            buffer: Buffer.from(text),
          });
          await waitForNotification(page, /^Cannot open rubbish\.json\. \w.*/);
        }
        await waitForConnectionState(page, "live");
        program.at("lamp").send({ type: "press" });
        await waitForState(page, "lamp", "on");
      },
    );

    await t.step(
      "the recording of a test shows its crash, and the context after each event",
      async () => {
        const till = createActor(createMachine({
          id: "till",
          context: { cents: 0 },
          on: {
            add: {
              actions: assign({ cents: ({ context }) => context.cents + 70 }),
            },
            close: { actions: () => assert.fail("the drawer is stuck") },
          },
        })).start();
        till.subscribe({ error: () => {} });
        using recorder = record(till);
        for (const type of ["add", "add", "close"]) till.send({ type });

        await selectActor(page, "lamp");
        await panelOf(page).getByText("presses").waitFor();
        await page.getByLabel("Open a recording").setInputFiles({
          name: "till.rookery.json",
          mimeType: "application/json",
          buffer: Buffer.from(recorder.text()),
        });
        await waitForConnectionState(page, "file");
        await page.getByRole("button", { name: /^Crash at/ }).click();
        await panelOf(page).getByRole("heading", {
          name: "the drawer is stuck",
        })
          .waitFor();
        await chartShown(page);
        await visit.screenshot("test-recording");
        await page.keyboard.press(",");
        await page.keyboard.press(",");
        await panelOf(page).getByRole("region", { name: /^Context/ })
          .filter({ hasText: "70", hasNotText: "140" }).waitFor();
      },
    );
  },
);

Deno.test(inTurn({
  name:
    "a crash stays open when it is the last thing recorded, and when its event arrives later",
  ignore,
  fn: async () => {
    await using program = new Program();
    await using visit = await browser.visit(program.address);
    const { page } = visit;
    // The test provides the frames, to control their times.
    await page.addInitScript(
      `globalThis.EventSource = class extends EventTarget {
      constructor() { super(); globalThis.stream = this; }
      close() {}
    }`,
    );
    await page.reload();
    // The content security policy blocks `waitForFunction` after its first attempt.
    await waitUntilEqual(
      page,
      () => page.evaluate("typeof stream"),
      () => "object",
    );
    const receive = (frame: Frame) =>
      page.evaluate(
        `stream.dispatchEvent(new MessageEvent("frame", { data: '${
          JSON.stringify(frame)
        }' }))`,
      );
    const atMs = Date.now(), id = "x:1", path = "lamp";
    await receive({
      atMs,
      all: [{
        id,
        name: path,
        kind: "other",
        status: "error",
        events: 0,
        restarts: 0,
      }],
      crashes: [{
        sequence: 1,
        atMs,
        path,
        context: {},
        causes: ["it broke"],
        stack: [],
      }],
    });
    await page.getByRole("button", { name: /^Crash at/ }).dispatchEvent(
      "click",
    );
    const card = panelOf(page).getByRole("region", { name: "Crash" });
    await card.waitFor();
    const step = { number: 1, type: "shake", to: id, crash: 1 };
    await receive({ atMs: atMs + 100, steps: [{ ...step, atMs: atMs - 2 }] });
    await panelOf(page).locator(".event").getByText("shake").waitFor();
    assert(await card.isVisible());
  },
}));
