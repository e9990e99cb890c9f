import assert from "node:assert/strict";
import { createMachine } from "xstate";
import { violations } from "../support/browser/accessibility.ts";
import {
  noBrowser as ignore,
  openBrowser,
} from "../support/browser/browser.ts";
import { startInspectedNode } from "../support/browser/nodes.ts";
import {
  chartOf,
  isWithin,
  panelOf,
  selectActor,
  waitUntilEqual,
} from "../support/browser/page.ts";
import { BreakableStore, hostOrders } from "../support/stuck_orders.ts";

const browser = openBrowser();

/** Time limit for the first chart, whose layout loads an engine. */
const drawingMs = 60_000;

Deno.test({
  name: "the page says why an order is stuck",
  ignore,
  fn: async (test) => {
    const store = new BreakableStore(), bank = { isOpen: false };
    await using shown = await startInspectedNode({
      drain_ms: 0,
      durable: { store },
    });
    const { node } = shown;
    hostOrders(node, bank);
    node.spawn(
      "till",
      createMachine({
        on: {
          quote: {
            actions: ({ event }) =>
              event.reply(Promise.resolve({ cents: 4711 })),
          },
        },
      }),
    );
    for (
      const [key, type] of Object.entries({
        event: "quote",
        timer: "cool",
        work: "print",
        limit: "print",
        retry: "pay",
      })
    ) {
      await node.actor("order", key).ask({ type });
    }
    const many = Array.from(
      { length: 60 },
      (_, n) => node.actor("order", `${100 + n}`),
    );
    await Promise.all(many.map((order) => order.ask({ type: "pay" })));
    await store.addMisfit("order/version", "order/event");
    await using visit = await browser.visit(
      `${shown.loginAddress}#durable=order`,
    );
    const { page } = visit;
    const open = (id: string): Promise<unknown> =>
      page.evaluate(`location.hash = "#durable=${id}"`);
    const says = (text: RegExp): Promise<void> =>
      chartOf(page).locator(".durable-waiting").getByText(text).waitFor();
    const screenshots = async (name: string): Promise<void> => {
      for (const colorScheme of ["dark", "light"] as const) {
        await page.emulateMedia({ colorScheme });
        await visit.screenshot(`waiting-${name}-${colorScheme}`);
      }
    };
    const keys = page.locator(".durable-key"),
      piles = page.locator(".durable-pile");

    await test.step("the chart shows where actors pile up, and a click lists them", async () => {
      await piles.filter({ hasText: /^61oldest .*61 stuck$/ }).waitFor({
        timeout: drawingMs,
      });
      assert.deepEqual(await violations(page, "piles"), []);
      await screenshots("piles");
      await piles.filter({ hasText: /^2oldest/ }).click();
      await keys.getByText("limit").waitFor();
      assert.deepEqual(await keys.allTextContents(), ["limit", "work"]);
    });

    await test.step("its numbers stay readable in a small window", async () => {
      const size = page.viewportSize()!;
      await page.setViewportSize({ width: 900, height: 720 });
      const badge = page.locator(".durable-count.stuck rect");
      assert((await badge.boundingBox())!.height >= 12);
      await page.setViewportSize(size);
    });

    await test.step("it fills its box and has the numbers inside the states, also on a phone", async () => {
      const size = page.viewportSize()!;
      const box = page.locator(".durable-chart");
      const drawn = box.locator(".chart-state.root > .box");
      for (const [width, height] of [[1_920, 1_080], [390, 844], [844, 390]]) {
        await page.setViewportSize({ width: width!, height: height! });
        await waitUntilEqual(page, async () => {
          const [a, b] = [await drawn.boundingBox(), await box.boundingBox()];
          return Math.max(a!.width / b!.width, a!.height / b!.height) > 0.88;
        }, () => true);
        for (const pile of await piles.all()) {
          assert(await isWithin(pile, pile.locator(".durable-place")));
        }
      }
      await page.setViewportSize(size);
    });

    await test.step("Back returns to the list with its search", async () => {
      await page.getByRole("searchbox").fill("w");
      await keys.getByText("limit").waitFor({ state: "detached" });
      await keys.getByText("work").click();
      await says(/print/);
      await page.goBack();
      await keys.getByText("work").waitFor();
      assert.deepEqual(await keys.allTextContents(), ["work"]);
      assert.equal(await page.getByRole("searchbox").inputValue(), "w");
      await page.getByRole("searchbox").clear();
    });

    const reasons = {
      event: /^Waits for the event "pay", "print", "cool" or "quote"$/,
      timer: /^Waits for the timer "cooling", which fires in 3 d/,
      work: /^Waits for "print", which started on shown@127.0.0.1 \d+ \w+ ago$/,
      limit: /^Waits for the limit of "print"/,
      version: /stored version 1: The state "draft" no longer exists/,
      store: /^Waits for the store, which fails: disk on fire$/,
      retry:
        /^Retries "charge" in \d+ min, after attempt 1 of 3 failed: no <b>bank<\/b>$/,
    };
    for (const [reason, text] of Object.entries(reasons)) {
      await test.step(`it waits for: ${reason}`, async () => {
        store.isBroken = reason === "store";
        await open(`order/${store.isBroken ? "event" : reason}`);
        await says(text);
        if (store.isBroken) {
          await panelOf(page).getByText("They are not loaded.").waitFor();
        }
        await screenshots(reason);
      });
    }

    await test.step("Retry now works before it is parked", async () => {
      await panelOf(page).getByRole("button", {
        name:
          /^attempt failed \d+ \w+.*, \d\d:\d\d:\d\d charge, attempt 1: no <b>bank<\/b>$/,
      }).waitFor();
      await panelOf(page).getByText("paying done").waitFor();
      bank.isOpen = true;
      await page.getByRole("button", { name: "Retry now" }).click();
      await says(/is done/);
    });

    await test.step("retrying more than a page of actors shows its progress", async () => {
      await open("order");
      await piles.getByText("60 stuck").click();
      await page.getByRole("button", { name: "Retry 60 now" }).click();
      const seen = Promise.withResolvers<void>();
      await page.route("**/inspector/durable*", async (route) => {
        if (route.request().postDataJSON().id === "order/120") {
          await seen.promise;
        }
        await route.continue();
      });
      await page.getByRole("dialog").getByRole("button", { name: "Retry" })
        .click();
      await page.getByText("Retried 20 of 60").waitFor();
      await screenshots("progress");
      seen.resolve();
      await page.getByText("Retried 60 of 60").waitFor();
      await page.unrouteAll({ behavior: "wait" });
      await Promise.all(
        many.map((order) => order.result({ timeoutMs: 30_000 })),
      );
    });

    await test.step("the answer to a request appears, from a durable and a spawned actor", async () => {
      for (
        const select of [
          () => open("order/event"),
          () => selectActor(page, "actors/till"),
        ]
      ) {
        await select();
        await panelOf(page).getByRole("region", { name: "Next" }).getByRole(
          "button",
          { name: /quote/ },
        ).click();
        const form = page.getByRole("form", { name: "Send quote" });
        await form.getByRole("button", { name: "Send" }).click();
        await form.getByRole("status", { name: "Answer" }).getByText(
          '"cents": 4711',
        ).waitFor();
        await screenshots("answer");
        await form.getByRole("button", { name: "Close" }).click();
      }
    });
  },
});
