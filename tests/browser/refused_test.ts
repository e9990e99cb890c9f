import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { MemoryStore } from "rookery/durable";
import { hostInvoices } from "../durable/refused_shop.ts";
import { overflowPx, violations } from "../support/browser/accessibility.ts";
import {
  noBrowser as ignore,
  openBrowser,
} from "../support/browser/browser.ts";
import { look } from "../support/browser/example_host.ts";
import { startInspectedNode } from "../support/browser/nodes.ts";
import { chartShown, sideOf } from "../support/browser/page.ts";

const browser = openBrowser();

Deno.test({
  name:
    "a type and an actor show their refused events as text, with the command that delivers them",
  ignore,
}, async () => {
  await using shown = await startInspectedNode({
    durable: { store: new MemoryStore() },
  });
  hostInvoices(shown.node, () => true);
  const text = "<b>it's $HOME</b>", key = "7 & 8";
  for (let n = 0; n < 30; n++) {
    await shown.node.actor("invoice", "1").enqueue({ type: "book", n });
  }
  await using visit = await browser.visit(shown.loginAddress);
  const { page } = visit, refused = page.locator(".durable-refused");
  await sideOf(page).getByRole("button", { name: /^invoice \d/ }).click();
  await refused.getByText("30 refused events").click();
  await shown.node.actor("invoice", key).enqueue({ type: "withdraw", text });
  await refused.getByText("31 refused events").waitFor();
  assert.equal(await refused.getByRole("button").count(), 20);
  assert.deepEqual(await refused.getByRole("heading").allTextContents(), [
    `Frozen: ${text}`,
    "TypeError: no price",
  ]);
  await visit.screenshot("refused_type");

  await refused.getByRole("button", { name: key }).click();
  await refused.getByText(/^1 refused event$/).click();
  await refused.getByText(JSON.stringify({ type: "withdraw", text })).waitFor();
  const command = await refused.locator("code").textContent();
  assert.equal(
    String(execFileSync("sh", ["-c", `printf '%s|' ${command}`])),
    `rookery|durable|refused|invoice/${key}|--store|STORE|--retry|--error|Frozen: ${text}|`,
  );
  await chartShown(page);
  assert.deepEqual(await violations(page, "refused events"), []);
  assert.equal(await overflowPx(page), 0);
  await look(page, "refused_actor");
});
