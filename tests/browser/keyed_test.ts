import assert from "node:assert/strict";
import { createMachine } from "xstate";
import { overflowPx, violations } from "../support/browser/accessibility.ts";
import {
  noBrowser as ignore,
  openBrowser,
} from "../support/browser/browser.ts";
import {
  clusterSettings,
  patiently,
  startInspectedNode,
} from "../support/browser/nodes.ts";
import { chartOf, panelOf } from "../support/browser/page.ts";

const browser = openBrowser();

const room = createMachine({
  initial: "open",
  states: { open: { on: { close: "closed" } }, closed: {} },
});

Deno.test({
  name:
    "keys are listed with their nodes, and the page follows one while its node stops",
  ignore,
}, async () => {
  const together = clusterSettings(), name = "west@127.0.0.1";
  await using shown = await startInspectedNode(together);
  await using west = await startInspectedNode({ ...together, name });
  await shown.node.connect(name);
  for (const { node } of [shown, west]) {
    node.host("room", room, { store: false });
  }
  const roomOf = (key: string) => shown.node.actor("room", key);
  await Promise.all(
    [..."abcdefgh"].map((key) => roomOf(`<i>/${key}`).snapshot(patiently)),
  );
  await using visit = await browser.visit(shown.loginAddress);
  const { page } = visit;
  await page.getByText("8 keys in the memory of 2 nodes").waitFor();
  assert.deepEqual(await violations(page, "keys"), []);
  const listed = page.getByRole("region", { name }).getByRole("button").first();
  const key = (await listed.getAttribute("title"))!;
  await listed.click();
  await chartOf(page).getByText(`on ${name}`).waitFor();
  await roomOf(key).ask({ type: "close" }, patiently);
  const event = panelOf(page).getByRole("button", {
    name: /^close .*open → closed/,
  });
  await event.waitFor();
  await west.node.stop();
  await chartOf(page).getByText(`moved from ${name}`).waitFor();
  await chartOf(page).locator('[aria-label^="State closed, active"]').waitFor();
  assert.equal(await event.count(), 1);
  assert.equal(await overflowPx(page), 0);
});
