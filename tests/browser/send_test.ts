import assert from "node:assert/strict";
import type { Page } from "playwright-core";
import { type Reply, reply } from "rookery";
import { MemoryStore } from "rookery/durable";
import * as v from "valibot";
import { assign, fromPromise, setup } from "xstate";
import { violations } from "../support/browser/accessibility.ts";
import {
  noBrowser as ignore,
  openBrowser,
} from "../support/browser/browser.ts";
import {
  patiently,
  reader,
  startInspectedNode,
} from "../support/browser/nodes.ts";
import {
  chartShown,
  panelOf,
  selectActor,
  waitForNotification,
} from "../support/browser/page.ts";
import { someOf } from "../support/sim_scenario.ts";
import { takingTurns } from "../support/soak.ts";

const browser = openBrowser();

const pay = v.object({
  type: v.literal("pay"),
  cents: v.pipe(v.number(), v.minValue(1)),
  method: v.picklist(["card", "invoice"]),
  address: v.object({ city: v.string() }),
  note: v.optional(v.string()),
});
type Pay = v.InferOutput<typeof pay>;

const accepts = v.variant("type", [
  pay,
  v.object({ type: v.literal("price") }),
  v.object({ type: v.literal("quote") }),
]);

let charges = 0, answers = 0;

const order = setup({
  types: {
    context: {} as { payment: Pay | null },
    events: {} as
      | Pay
      | { type: "price"; reply: Reply<number> }
      | { type: "quote"; reply: Reply<number> },
  },
  guards: { isEnough: ({ event }) => "cents" in event && event.cents >= 500 },
  actors: { charge: fromPromise(() => Promise.resolve(charges++)) },
}).createMachine({
  context: { payment: null },
  initial: "open",
  states: {
    open: {
      on: {
        pay: [
          {
            guard: "isEnough",
            target: "paying",
            actions: assign({
              payment: ({ event }) => JSON.parse(JSON.stringify(event)),
            }),
          },
          { target: "open" },
        ],
        price: { actions: reply(() => ++answers) },
        quote: { actions: ({ event }) => event.reply(500) },
      },
    },
    paying: { invoke: { id: "charging", src: "charge", onDone: "paid" } },
    paid: {},
  },
});

const payment = {
  type: "pay",
  cents: 500,
  method: "invoice",
  address: { city: "Oslo" },
} as const;

async function openForm(page: Page, type: string) {
  await panelOf(page).getByTitle(`Send ${type}`).click();
  const form = page.getByRole("form", { name: `Send ${type}` });
  const send = () => form.getByRole("button", { name: "Send" }).click();
  return { form, send, preview: form.getByRole("region", { name: "Preview" }) };
}

/** The gate has the schema, the read access, and one of these other forms. */
const inTurn = takingTurns("browser send", 3);

for (const kind of someOf("schemas", ["spawned", "durable"])) {
  Deno.test({
    name:
      `the schema of a ${kind} actor provides the form, and refuses invalid events`,
    ignore,
    fn: async () => {
      const durable = { store: new MemoryStore() };
      await using shown = await startInspectedNode({ durable });
      const { node, loginAddress } = shown;
      if (kind === "durable") node.host("order", order, { accepts });
      else node.spawn("order", order, { accepts });
      const [actor, place] = kind === "durable"
        ? [node.actor("order", "42"), "durable=order/42"]
        : [node.actor("order"), "path=actors/order"];
      await actor.ask({ type: "price" }, patiently);
      charges = 0;
      await using visit = await browser.visit(`${loginAddress}#${place}`, {
        expectedErrors: /status of 409/,
      });
      const { page } = visit;
      const { form, preview, send } = await openForm(page, "pay");
      await preview.getByText(/cents: .*>=1/).waitFor();
      await send();
      await waitForNotification(page, /cents: .*>=1/);

      await form.getByLabel("cents").fill("499");
      await preview.getByText("Skips → paying if isEnough").waitFor();
      await form.getByLabel("method").selectOption("invoice");
      await form.getByLabel("address.city").fill("Oslo");
      await form.getByLabel("cents").fill("500");
      await preview.getByText("Takes → paying if isEnough").waitFor();
      await preview.getByText("Runs charge").waitFor();
      assert.equal(charges, 0);
      await chartShown(page);
      await visit.screenshot(`send-${kind}`);
      assert.deepEqual(await violations(page, "the form"), []);
      await send();
      const { context } = await actor.waitFor(
        (state) => state.matches("paid"),
        patiently,
      );
      assert.deepEqual(context, { payment });
      assert.equal(charges, 1);
      await panelOf(page).getByText("open → paying").waitFor();
    },
  });
}

Deno.test(inTurn({
  name: "without a schema, the form has the nested fields of the last event",
  ignore,
  fn: async () => {
    await using shown = await startInspectedNode();
    const actor = shown.node.spawn("order", order);
    await using visit = await browser.visit(shown.loginAddress);
    const panel = await selectActor(visit.page, "actors/order");
    await actor.ask(
      { ...payment, cents: 1, address: { city: "Rome" } },
      patiently,
    );
    await panel.locator(".event").getByText("pay").waitFor();
    const { form, send } = await openForm(visit.page, "pay");
    assert.equal(await form.getByLabel("address.city").inputValue(), "Rome");
    await form.getByLabel("address.city").fill("Oslo");
    await form.getByLabel("cents").fill("500");
    await send();
    const { context } = await actor.waitFor(
      (state) => state.matches("paid"),
      patiently,
    );
    assert.deepEqual(context, { payment });
  },
}));

Deno.test(inTurn({
  name:
    "a request is answered only when it is sent, and doesn't crash the actor",
  ignore,
  fn: async () => {
    await using shown = await startInspectedNode();
    const actor = shown.node.spawn("order", order);
    await using visit = await browser.visit(shown.loginAddress);
    const panel = await selectActor(visit.page, "actors/order");
    for (const type of ["price", "quote"] as const) {
      await actor.ask({ type }, patiently);
      answers = 0;
      await panel.locator(".event").getByText(type).waitFor();
      const { preview, send } = await openForm(visit.page, type);
      await preview.getByText("Runs").waitFor();
      assert.equal(answers, 0);
      await send();
      await waitForNotification(visit.page, `Sent ${type} to order.`);
      assert.equal(answers, type === "price" ? 1 : 0);
      await visit.page.keyboard.press("Escape");
    }
    const crashes = shown.events.filter(({ type }) => type === "actor_crashed");
    assert.deepEqual(crashes, []);
  },
}));

Deno.test(inTurn({
  name: "an open form doesn't move to another actor",
  ignore,
  fn: async () => {
    await using shown = await startInspectedNode();
    for (const name of ["one", "other"]) shown.node.spawn(name, order);
    await using visit = await browser.visit(shown.loginAddress);
    await selectActor(visit.page, "actors/one");
    const { form } = await openForm(visit.page, "pay");
    await form.waitFor();
    await selectActor(visit.page, "identity");
    await selectActor(visit.page, "actors/other");
    assert.equal(await form.count(), 0);
  },
}));

Deno.test("a user with read access can't send events to durable actors", async () => {
  const store = new MemoryStore();
  await using shown = await startInspectedNode({ durable: { store } });
  shown.node.host("order", order);
  for (const what of ["preview", "send"]) {
    const response = await fetch(`${shown.address}inspector/durable`, {
      method: "POST",
      headers: {
        authorization: `Basic ${btoa(`${reader.username}:${reader.password}`)}`,
        "content-type": "application/json",
      },
      body: JSON.stringify({ what, id: "order/42", event: payment }),
    });
    assert.equal(response.status, 403);
    assert.match(await response.text(), /not allowed to send events/);
  }
  assert.equal(await store.load("order/42"), undefined);
});
