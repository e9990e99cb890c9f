import assert from "node:assert/strict";
import { createMachine } from "xstate";
import { violations } from "../support/browser/accessibility.ts";
import {
  noBrowser as ignore,
  openBrowser,
} from "../support/browser/browser.ts";
import { patiently, startInspectedNode } from "../support/browser/nodes.ts";
import {
  assertWithin,
  chartOf,
  keepSize,
  panelOf,
  resize,
  selectActor,
  waitForBoxes,
} from "../support/browser/page.ts";
import { BreakableStore, hostOrders } from "../support/stuck_orders.ts";
import { eventually } from "../support/eventually.ts";

const browser = openBrowser();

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
      await node.actor("order", key).ask({ type }, patiently);
    }
    const many = Array.from(
      { length: 60 },
      (_, n) => node.actor("order", `${100 + n}`),
    );
    await Promise.all(
      many.map((order) => order.ask({ type: "pay" }, patiently)),
    );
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
      await piles.filter({ hasText: /^61oldest .*61 stuck$/ }).waitFor();
      assert.deepEqual(await violations(page, "piles"), []);
      await screenshots("piles");
      await piles.filter({ hasText: /^2oldest/ }).click();
      await keys.getByText("limit").waitFor();
      assert.deepEqual(await keys.allTextContents(), ["limit", "work"]);
    });

    await test.step("its numbers stay readable in a small window", async () => {
      await using _size = keepSize(page);
      await resize(page, 900, 720);
      const badge = page.locator(".durable-count.stuck rect");
      await waitForBoxes([badge], ({ height }) => assert(height >= 12));
    });

    await test.step("it fills its box and has the numbers inside the states, also on a phone", async () => {
      await using _size = keepSize(page);
      const box = page.locator(".durable-chart");
      const drawn = box.locator(".chart-state.root > .box");
      const counted = await piles.all();
      assert.equal(counted.length, 4);
      const shapeOf = (): Promise<string | null> =>
        box.locator("svg").getAttribute("viewBox");
      const wide = await shapeOf();
      for (
        const [width, height] of [
          [1_920, 1_080],
          [390, 844],
          [844, 390],
        ] as const
      ) {
        await resize(page, width, height);
        // On a narrow screen, a worker lays the chart out again.
        await eventually(async () =>
          assert.equal(await shapeOf() !== wide, width === 390)
        );
        await waitForBoxes([drawn, box], (a, b) => {
          const share = Math.max(a.width / b.width, a.height / b.height);
          assert(share > 0.88, `${share} at ${width} × ${height}`);
        });
        for (const pile of counted) {
          await waitForBoxes(
            [pile, pile.locator(".durable-place")],
            assertWithin,
          );
        }
      }
    });

    await test.step("Back returns to the list with its search", async () => {
      await using undo = new AsyncDisposableStack();
      undo.defer(async () => {
        await open("order");
        await page.getByRole("searchbox").clear();
      });
      await page.getByRole("searchbox").fill("w");
      await keys.getByText("limit").waitFor({ state: "detached" });
      await keys.getByText("work").click();
      await says(/print/);
      await page.goBack();
      await keys.getByText("work").waitFor();
      assert.deepEqual(await keys.allTextContents(), ["work"]);
      assert.equal(await page.getByRole("searchbox").inputValue(), "w");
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
        using undo = new DisposableStack();
        undo.defer(() => store.isBroken = false);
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
      await open("order/retry");
      await panelOf(page).getByRole("button", {
        name:
          /^attempt failed \d+ \w+.*, \d\d:\d\d:\d\d charge, attempt 1: no <b>bank<\/b>$/,
      }).waitFor();
      await panelOf(page).getByText("paying done").waitFor();
      bank.isOpen = true;
      await page.getByRole("button", { name: /^Retry now: / })
        .click();
      await says(/is done/);
    });

    await test.step("retrying more than a page of actors shows its progress", async () => {
      await open("order");
      await piles.getByText("60 stuck").click();
      await page.getByRole("button", { name: "Retry 60 now" }).click();
      const seen = Promise.withResolvers<void>();
      await using undo = new AsyncDisposableStack();
      undo.defer(() => {
        seen.resolve();
        return page.unrouteAll({ behavior: "wait" });
      });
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
      await Promise.all(
        many.map((order) => order.result(patiently)),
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
