/**
 * The inspector changes nothing by looking, and says only what is so. All steps share one node and one page.
 *
 * @module
 */
import assert from "node:assert/strict";
import { fromHandlers, postpone } from "rookery";
import { fromSteps, MemoryStore } from "rookery/durable";
import { assign, createMachine, fromPromise } from "xstate";
import { overflowPx, violations } from "../support/browser/accessibility.ts";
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
  rowOf,
  search,
  selectActor,
  waitForBoxes,
  waitForNotification,
} from "../support/browser/page.ts";
import { eventually } from "../support/eventually.ts";
import { isFullRun } from "../support/sim_scenario.ts";

const browser = openBrowser();

function fail(text: string): never {
  throw new Error(text);
}

const cart = createMachine({
  id: "cart",
  types: { context: {} as { items: Map<string, number>; log: string[] } },
  context: () => ({ items: new Map<string, number>(), log: [] as string[] }),
  initial: "open",
  states: {
    open: {
      on: {
        add: {
          guard: ({ context }) => context.log.push("asked") > 0,
          actions: assign({
            items: ({ context: { items } }) => items.set("tea", items.size + 1),
          }),
        },
        pay: "paid",
      },
    },
    paid: { on: { ship: "shipped" } },
    shipped: { type: "final" },
  },
});

Deno.test({ name: "the inspector tells the truth", ignore }, async (test) => {
  await using shown = await startInspectedNode({
    durable: { store: new MemoryStore() },
    recent_events: true,
    warnings: false,
  });
  const { node } = shown;
  // Its fifth attempt fails after 15 s, while the other steps run.
  let isDown = true;
  const src = fromPromise(() => Promise.try(() => isDown && fail("No bank")));
  node.host("payout", createMachine({ invoke: { src } }));
  await node.actor("payout", "1").create();

  const oven = createMachine({
    id: "oven",
    on: { heat: { actions: () => fail("Burnt") } },
  });
  const order = node.spawn("order", cart);
  await assert.rejects(
    node.spawn("oven", oven).ask({ type: "heat" }, patiently),
  );
  await order.ask({ type: "add" }, patiently);
  await order.ask({ type: "pay" }, patiently);

  await using visit = await browser.visit(
    `${shown.loginAddress}&path=actors/oven`,
  );
  const { page } = visit, panel = panelOf(page);
  const goTo = (place: string) =>
    page.evaluate(`location.hash = ${JSON.stringify(place)}`);
  const focusIsKept = () =>
    eventually(async () =>
      assert(await page.evaluate("document.activeElement !== document.body"))
    );
  /** The other theme and the phone take a second each, so the gate leaves them out. */
  const look = async (name: string) => {
    await visit.screenshot(`truth-${name}`);
    if (!isFullRun && !Deno.env.has("ROOKERY_SCREENSHOTS")) return;
    await using _size = keepSize(page);
    await page.emulateMedia({ colorScheme: "dark" });
    await visit.screenshot(`truth-${name}-dark`);
    assert.deepEqual(await violations(page, name), []);
    await resize(page, 390, 844);
    await visit.screenshot(`truth-${name}-phone`);
    assert.equal(await overflowPx(page), 0);
    await page.emulateMedia({ colorScheme: "light" });
  };

  await test.step("a crash from before the tab shows no later values of other actors", async () => {
    await panel.locator(".event-died > button").click();
    await panel.getByRole("button", { name: "Copy as a test" }).focus();
    await search(page, "order");
    await page.getByRole("option", { name: /^actors\/order/ }).first().click();
    await panel.getByText("Not recorded, because the recording begins later")
      .waitFor();
    await focusIsKept();
    await panel.getByText("Its state at this time is not recorded").waitFor();
    await rowOf(page, "actors/order").getByText("not recorded").first()
      .waitFor();
    assert.doesNotMatch(await panel.innerText(), /tea|Map|accepts no/);
    assert.doesNotMatch(
      await chartOf(page).locator(".actor-head").innerText(),
      /paid/,
    );
    await look("past");
    await page.getByRole("slider").press("End");
    await panel.getByText("Map(1)").waitFor();
  });

  await test.step("the event that ends a named actor is listed", async () => {
    await page.evaluate("document.activeElement.blur()");
    await page.keyboard.press("e");
    await page.locator("form button.main[aria-disabled=false]").press("Enter");
    await panel.getByRole("button", { name: /^ship.*paid → shipped/ })
      .waitFor();
    await page.getByText(/It finished at \d/).waitFor();
    await focusIsKept();
    await look("ended");
  });

  await test.step("a preview shows a change in place, and makes none", async () => {
    node.spawn("cart", cart);
    node.host("memory", cart, { store: false });
    node.host("saved", cart, { store: { everyMs: 1_000 } });
    node.host("stored", cart);
    for (const type of ["cart", "memory", "saved", "stored"]) {
      const actor = type === "cart" ? node.actor(type) : node.actor(type, "1");
      await actor.ask({ type: "add" }, patiently);
      await goTo(type === "cart" ? "path=actors/cart" : `durable=${type}/1`);
      await chartOf(page).getByRole("heading", { name: new RegExp(`^${type}`) })
        .waitFor();
      await panel.getByRole("region", { name: "Next" }).getByRole("button", {
        name: /^add/,
      }).click();
      const preview = page.getByRole("region", { name: "Preview" });
      await preview.getByText("items.tea").waitFor();
      assert.deepEqual(
        await preview.locator(".change .changed").allInnerTexts(),
        ["2", '"asked"'],
      );
      if (type === "cart") await look("preview");
      await page.getByRole("button", { name: "Cancel" }).click();
      const { context } = await actor.snapshot();
      assert.deepEqual(context, {
        items: new Map([["tea", 1]]),
        log: ["asked"],
      }, type);
    }
  });

  await test.step("a map shows each of its entries, in order", async () => {
    const keys = [{ id: 1 }, { id: 2 }, { id: 2 }, 10, 1, "1", "a"];
    const seats = new Map(keys.map((key, at) => [key, `v${at}`]));
    node.spawn("hall", createMachine({ context: { seats } }));
    await selectActor(page, "actors/hall");
    const context = panel.getByRole("region", { name: "Context" });
    await context.getByText("Map(7)").waitFor();
    const closed = context.getByRole("button", { expanded: false });
    if (await closed.count() > 0) await closed.first().click();
    await context.getByText("v6").waitFor();
    assert.equal(
      (await context.innerText()).replace(/.*Map\(7\)/s, "").replaceAll(
        /\s/g,
        "",
      ),
      '[{"id":1}]"v0"[{"id":2}]"v1"[{"id":2}](2)"v2"[10]"v3"[1]"v4"["1"]"v5"a"v6"',
    );
    await look("map");
  });

  await test.step("Retry now names a final failure, and a double click retries once", async () => {
    const calls = { pay: 0, mail: 0 };
    const book = fromSteps(async ({ step }) => {
      try {
        await step("pay", () => ++calls.pay > 1 || fail("Declined"));
      } catch (error) {
        await step("release", () => {});
        throw error;
      }
      return await step("mail", () => ++calls.mail > 1 || fail("No mail"));
    });
    node.host("book", book, { work: { book: { attempts: 1 } } });
    const booking = node.actor("book", "1");
    await booking.create();
    await assert.rejects(booking.result(patiently), /Declined/);
    await goTo("durable=book/1");
    await page.getByRole("button", { name: "Retry now: book/1" }).click();
    await page.getByRole("dialog", { name: 'Repeat "pay"?' }).waitFor();
    await look("retry");
    await page.getByRole("button", { name: "Repeat" }).click();
    await waitForNotification(page, 'book/1 repeats "pay"');
    let retries = 0;
    page.on(
      "request",
      (it) => retries += Number(!!it.postData()?.includes('"retry"')),
    );
    await page.getByRole("button", { name: "Retry step mail" }).dblclick();
    await waitForNotification(page, 'book/1 repeats "mail"');
    assert.equal(await booking.result(patiently), true);
    assert.equal(retries, 1);
  });

  await test.step("a parked handler has its error and its button in view on a phone", async () => {
    const seat = fromHandlers({
      context: { holder: "ann" },
      handlers: {
        hold: ({ context: { holder }, refuse }) => refuse({ holder }),
      },
      work: {
        async pay({ step }) {
          await step("reserve", () => 1);
          await step("check", () => 1);
          await step(
            "charge",
            () =>
              fail(
                "The bank answers 503, and asks us to try again in a few minutes",
              ),
          );
        },
        async refund() {},
      },
    });
    node.host("seat", seat, { work: { pay: { attempts: 1 } } });
    await node.actor("seat", "2").create();
    await goTo("durable=seat/2");
    await panel.getByRole("button", { name: /^hold/ }).click();
    await page.getByText('hold was refused: {"reason":{"holder":"ann"}}')
      .waitFor();
    await look("refusal");
    await page.keyboard.press("Escape");
    await look("handlers");
    node.actor("seat", "2").send({ type: "pay" });
    const list = page.getByRole("region", { name: "Steps" });
    const button = list.getByRole("button", { name: "Retry step charge" });
    await button.waitFor();
    await look("parked");
    await using _size = keepSize(page);
    await resize(page, 390, 844);
    await waitForBoxes(
      [list, button, list.locator(".step-error")],
      (all, ...parts) => parts.forEach((part) => assertWithin(part, all)),
    );
  });

  await test.step("Waiting now appears for a value of the payload while an event is open", async () => {
    const shop = node.spawn(
      "shop",
      createMachine({ on: { buy: postpone, ask: { actions() {} } } }),
    );
    await shop.ask({ type: "ask", item: "p-7" }, patiently);
    await goTo("view=recent&text=p-7");
    await page.locator(".recent-list li button").first().click();
    await page.getByText("paused while you read").waitFor();
    shop.send({ type: "buy", item: "p-7" });
    await page.getByRole("region", { name: "Waiting now" }).getByText(
      /shop.*buy/,
    ).waitFor();
  });

  await test.step("problems end with what they describe", async () => {
    const sale = fromSteps(async ({ step }) => {
      await step("look", () => 0);
      fail("Sold out");
    });
    node.host("sale", sale, { work: { sale: { attempts: 2, pauseMs: 1 } } });
    node.host("later", sale, {
      work: {
        later: { attempts: 2, pauseMs: 72_000_000, pauseMsMax: 72_000_000 },
      },
    });
    await node.actor("sale", "1").create();
    await assert.rejects(node.actor("sale", "1").result(patiently), /Sold out/);
    await node.actor("later", "1").create();
    await goTo("view=problems");
    const list = page.getByRole("region", { name: "Problems" });
    const failing = list.getByText("keeps failing: No bank");
    await failing.waitFor();
    await list.getByText("next attempt of actors/later/1").waitFor();
    const text = await list.innerText();
    assert.match(
      text,
      /next attempt of actors\/later\/1\s+in \d+ h, after this failure: Sold out/,
    );
    assert.doesNotMatch(text, /next attempt of actors\/sale/);
    await look("problems");
    isDown = false;
    await node.actor("payout", "1").retry();
    await failing.waitFor({ state: "detached" });
  });
});
