import assert from "node:assert/strict";
import { fromSteps, MemoryStore } from "rookery/durable";
import { overflowPx, violations } from "../support/browser/accessibility.ts";
import {
  noBrowser as ignore,
  openBrowser,
} from "../support/browser/browser.ts";
import { patiently, startInspectedNode } from "../support/browser/nodes.ts";
import { resize } from "../support/browser/page.ts";
import { eventually } from "../support/eventually.ts";

const browser = openBrowser();

Deno.test({
  name:
    "a function shows its steps in place of a chart, and a button repeats a final failure",
  ignore,
}, async () => {
  await using shown = await startInspectedNode({
    durable: { store: new MemoryStore() },
  });
  let payments = 0;
  const book = fromSteps(async ({ step }) => {
    await step("<i>seat</i>", () => 7);
    try {
      return await step("pay", () => {
        if (++payments === 1) throw new Error("no <b>money</b>");
        return "paid";
      });
    } catch (error) {
      await step("release", () => {});
      throw error;
    }
  });
  shown.node.host("book", book, { work: { book: { attempts: 1 } } });
  const booking = shown.node.actor("book", "7");
  await booking.create();
  await eventually(async () =>
    assert.equal((await booking.waiting()).for, "nothing")
  );
  await using visit = await browser.visit(
    `${shown.loginAddress}#durable=book/7`,
    { device: "phone" },
  );
  const { page } = visit;
  const list = page.getByRole("region", { name: "Steps" });
  await list.getByText("no <b>money</b>").waitFor();
  assert.deepEqual(await list.getByRole("listitem").allTextContents(), [
    "<i>seat</i>done",
    "payattempt 1 of 1 failed, and the function went onno <b>money</b>Retry step",
    "releasedone",
  ]);
  await page.locator(".film-bar.shown").getByText("failed").waitFor();
  assert.equal(await page.locator(".chart, .actor-card").count(), 0);
  assert.equal(await overflowPx(page), 0);
  await resize(page, 1_366, 768);
  assert.deepEqual(await violations(page, "steps"), []);
  await list.getByRole("button", { name: "Retry step pay" }).click();
  await page.getByRole("dialog").getByRole("button", { name: "Repeat" })
    .click();
  assert.equal(await booking.result(patiently), "paid");
  await page.locator(".film-bar").getByText("done").waitFor({
    state: "attached",
  });
  await page.locator(".film-bar").getByText("failed").waitFor();
});
