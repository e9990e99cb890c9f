import assert from "node:assert/strict";
import type { Page } from "playwright-core";
import { append, fromDurable, logOf, MemoryStore } from "rookery/durable";
import { createMachine, fromPromise } from "xstate";
import { overflowPx, violations } from "../support/browser/accessibility.ts";
import {
  noBrowser as ignore,
  openBrowser,
} from "../support/browser/browser.ts";
import { patiently, startInspectedNode } from "../support/browser/nodes.ts";
import { eventually } from "../support/eventually.ts";
import { chartShown, sideOf } from "../support/browser/page.ts";

const browser = openBrowser();

const chat = createMachine({
  types: { events: {} as { type: "say"; text: string } },
  invoke: {
    src: fromPromise(({ self }) =>
      logOf(self, "answer").pipe(["<i>Hi", " there</i>"])
    ),
  },
  initial: "idle",
  states: { idle: {} },
  on: {
    say: {
      actions: append(
        "messages",
        ({ event: { text } }) => ({ role: "user", text }),
      ),
    },
  },
});

Deno.test({
  name: "the logs of a durable actor are shown page by page",
  ignore,
}, async () => {
  await using shown = await startInspectedNode({
    durable: { store: new MemoryStore() },
  });
  shown.node.host("chat", chat);
  for (let n = 1; n <= 45; n++) {
    await shown.node.actor("chat", "7").ask(
      { type: "say", text: `No. ${n}` },
      patiently,
    );
  }
  await using visit = await browser.visit(shown.loginAddress);
  const { page } = visit;
  await openOnly(page, /^chat/);
  const logs = page.getByRole("region", { name: "Logs" });
  const shows = async (first: number, last: number): Promise<void> => {
    for (const n of [first, last]) await logs.getByText(`"No. ${n}"`).waitFor();
    assert.equal(await logs.getByText("No. ").count(), last - first + 1);
  };
  const click = (name: string) => logs.getByRole("button", { name }).click();
  await logs.getByText("2 entries, piped").click();
  await logs.getByText("<i>Hi there</i>").waitFor();
  await click("Show entries");
  await logs.getByText('"<i>Hi"').waitFor();
  await logs.getByText("45 entries").click();
  await shows(26, 45);
  await click("Earlier");
  await shows(6, 25);
  await visit.screenshot("logs");
  await click("Earlier");
  await shows(1, 5);
  assert.equal(await logs.getByText("Earlier").count(), 0);
  await click("Later");
  await shows(6, 25);
  await click("Later");
  await shows(26, 45);
  assert.equal(await logs.getByText("Later").count(), 0);
  await chartShown(page);
  assert.deepEqual(await violations(page, "logs"), []);
  assert.equal(await overflowPx(page), 0);
});

Deno.test({
  name: "links lead from a durable actor to its child, and back",
  ignore,
}, async () => {
  await using shown = await startInspectedNode({
    durable: { store: new MemoryStore() },
  });
  const resting = { initial: "idle", states: { idle: {} } };
  const failing = { src: fromPromise(() => Promise.reject(new Error("no"))) };
  shown.node.host("helper", createMachine({ ...resting, invoke: failing }));
  shown.node.host(
    "boss",
    createMachine({ ...resting, invoke: { src: fromDurable("helper") } }),
  );
  await shown.node.actor("boss", "7").create();
  await eventually(async () =>
    assert.equal(await shown.node.count("helper"), 1)
  );
  await using visit = await browser.visit(shown.loginAddress);
  const { page } = visit;
  await sideOf(page).getByRole("button", { name: /^boss.*1 stuck/ }).click();
  await page.getByRole("button", { name: /^Stuck/ }).click();
  await page.getByText(/^no · held up by helper\/\w{8}$/).waitFor();
  await openOnly(page, /^boss/);
  const link = (name: string) =>
    page.getByRole("navigation", { name }).getByRole("button");
  await page.locator(".durable-waiting.stuck").getByText(
    /Stuck at helper\/\w{8}: /,
  ).waitFor();
  assert.equal(
    await link("Held up by").textContent(),
    await link("Children").textContent(),
  );
  await link("Held up by").click();
  await page.getByRole("heading", { name: /^helper of boss\/7 \w{8}$/ })
    .waitFor();
  assert.equal(await link("Parent").textContent(), "boss/7");
  await visit.screenshot("child");
  await link("Parent").click();
  await page.getByRole("heading", { name: /^boss/ }).waitFor();
});

/** Selects the one actor of a type. */
async function openOnly(page: Page, name: RegExp): Promise<void> {
  await page.getByRole("region", { name: "Durable", exact: true })
    .getByRole("button", { name }).click();
  await page.locator(".durable-key").click();
}
