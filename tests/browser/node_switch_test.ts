/**
 * Requests of the page at the moment when it switches to another node. A visit fails if the server refuses one.
 *
 * @module
 */
import assert from "node:assert/strict";
import type { Page, Route } from "playwright-core";
import { MemoryStore } from "rookery/durable";
import { createMachine } from "xstate";
import {
  noBrowser as ignore,
  openBrowser,
} from "../support/browser/browser.ts";
import {
  clusterSettings,
  startInspectedNode,
} from "../support/browser/nodes.ts";
import {
  chartOf,
  menuOf,
  panelOf,
  rowOf,
  selectActor,
  sideOf,
} from "../support/browser/page.ts";

const browser = openBrowser();

const west = "west@127.0.0.1";

const machineOf = (id: string) =>
  createMachine({ id, initial: "idle", states: { idle: {} } });

Deno.test({
  name: "after a switch to another node, no request is refused",
  ignore,
}, async (test) => {
  const together = clusterSettings();
  await using shown = await startInspectedNode({
    ...together,
    durable: { store: new MemoryStore() },
  });
  await using other = await startInspectedNode({ ...together, name: west });
  for (const name of ["lamp", "oven"]) shown.node.spawn(name, machineOf(name));
  shown.node.host("order", machineOf("order"));
  await shown.node.actor("order", "7").create();
  other.node.spawn("pong", machineOf("pong"));
  await shown.node.connect(west);
  const open = (place: string) =>
    browser.visit(`${shown.loginAddress}#${place}`);

  await test.step("an actor was selected within the same frame", async () => {
    await using visit = await open("path=actors/lamp");
    const { page } = visit;
    await drawn(page, "lamp");
    await pongOf(page).waitFor();
    await rowOf(page, "actors/oven").evaluate(
      async (oven: Clickable, pong) => {
        oven.click();
        // The page renders in a microtask, and runs its effects after the next frame.
        await Promise.resolve();
        (pong as unknown as Clickable).click();
      },
      await pongOf(page).elementHandle(),
    );
    await drawn(page, "pong");
  });

  await test.step("a selection is on its way", async () => {
    await using visit = await open("path=actors/lamp");
    const { page } = visit;
    await panelOf(page).locator(".context").filter({ hasNotText: "Loading…" })
      .waitFor();
    const held = Promise.withResolvers<Route>();
    await page.route("**/viewers/*", held.resolve, { times: 1 });
    const sent = page.waitForRequest("**/viewers/*");
    await selectActor(page, "actors/oven");
    await sent;
    await pongOf(page).click();
    await drawn(page, "pong");
    await (await held.promise).continue();
    assert.equal((await (await sent).response())?.status(), undefined);
  });

  await test.step("a durable actor is shown that the other node doesn't host", async () => {
    await using visit = await open("durable=order/7");
    await drawn(visit.page, "7");
    await switchToWest(visit.page);
    await selectActor(visit.page, "actors/pong");
    await drawn(visit.page, "pong");
  });

  await test.step("a durable actor is on its way", async () => {
    await using visit = await open("path=actors/lamp");
    const { page } = visit;
    await drawn(page, "lamp");
    const isHeld = (request: { postDataJSON(): { what: string } | null }) =>
      request.postDataJSON()?.what === "actor";
    const switched = Promise.withResolvers<void>();
    await page.route("**/inspector/durable", async (route) => {
      if (isHeld(route.request())) await switched.promise;
      await route.continue();
    });
    const asked = page.waitForRequest(isHeld);
    await page.evaluate(`location.hash = "durable=order/7"`);
    await asked;
    await switchToWest(page);
    switched.resolve();
    await (await (await asked).response())!.finished();
    await selectActor(page, "actors/pong");
    await drawn(page, "pong");
  });
});

/** The part of a DOM element in use. Tests have no DOM types. */
interface Clickable {
  click(): void;
}

/** The button that leads to the actor on the other node. */
function pongOf(page: Page) {
  return sideOf(page).getByRole("button", { name: /pong west/ });
}

async function switchToWest(page: Page): Promise<void> {
  await menuOf(page).click();
  await page.getByRole("group", { name: "Nodes" })
    .getByRole("button", { name: west }).click();
  await rowOf(page, "actors/pong").waitFor();
}

async function drawn(page: Page, name: string): Promise<void> {
  await chartOf(page).getByRole("heading", { name }).waitFor();
  await chartOf(page).locator(".chart-state").first().waitFor();
}
