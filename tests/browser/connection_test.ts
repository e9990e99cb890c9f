import assert from "node:assert/strict";
import type { Route } from "playwright-core";
import { sessionMsMax } from "../../src/http/access/sessions.ts";
import {
  noBrowser as ignore,
  openBrowser,
} from "../support/browser/browser.ts";
import { logIn } from "../support/browser/login.ts";
import { root, startInspectedNode } from "../support/browser/nodes.ts";
import {
  chartOf,
  chartShown,
  confirm,
  menuOf,
  panelOf,
  rowOf,
  selectActor,
  waitForConnectionState,
  waitForState,
} from "../support/browser/page.ts";
import { Program } from "../support/browser/program.ts";
import { freePort } from "../support/free_port.ts";
import { takingTurns } from "../support/soak.ts";

const browser = openBrowser();

/** Errors that Chromium logs for requests that are unauthorized, or that meet a server while or after it stops. */
const expectedErrors =
  /ERR_CONNECTION_(?:REFUSED|RESET)|ERR_EMPTY_RESPONSE|ERR_INCOMPLETE_CHUNKED|status of (?:401|503)/;

/** The gate has two of these disturbances. */
const inTurn = takingTurns("browser connection", 4);

Deno.test(inTurn({
  name:
    "the page reconnects to a restarted program, with the same actor selected",
  ignore,
  fn: async () => {
    const first = new Program({ port: freePort() });
    const { port, address } = first;
    await using visit = await browser.visit(address, { expectedErrors });
    const { page } = visit;
    await selectActor(page, "rooms/cellar");
    await chartShown(page);
    await panelOf(page).getByText("presses").waitFor();
    first.at("rooms/cellar").send({ type: "press" });
    await waitForState(page, "rooms/cellar", "on");
    await first[Symbol.asyncDispose]();
    await waitForConnectionState(page, "lost");
    await visit.screenshot("lost");

    await using _second = new Program({ port });
    await waitForConnectionState(page, "live");
    await waitForState(page, "rooms/cellar", "off");
    await chartOf(page).getByRole("heading", { name: /cellar$/ }).waitFor();
    await panelOf(page).getByText("presses").waitFor();
    assert.equal(
      await rowOf(page, "rooms/cellar").getAttribute("aria-selected"),
      "true",
    );
  },
}));

Deno.test(inTurn({
  name:
    "after the restart of a node, the page shows the same actor, and asks for a login only if the token has changed",
  ignore,
  fn: async () => {
    await using first = await startInspectedNode({}, freePort());
    const { port, loginAddress } = first;
    await using visit = await browser.visit(loginAddress, { expectedErrors });
    const { page } = visit;
    await selectActor(page, "http/server");
    await chartShown(page);
    await first.node.stop();
    await waitForConnectionState(page, "lost");

    await using second = await startInspectedNode({}, port);
    await waitForConnectionState(page, "live");
    await second.node.stop();

    const http = { superuser: root, inspector_token: "x".repeat(32) };
    await using _third = await startInspectedNode({ http }, port);
    await logIn(page, root);
    await chartOf(page).getByRole("heading", { name: /server$/ }).waitFor();
    await waitForConnectionState(page, "live");
  },
}));

Deno.test(inTurn({
  name: "a tab doesn't renew a session that has expired",
  ignore,
  fn: async () => {
    await using shown = await startInspectedNode();
    await using visit = await browser.visit(shown.loginAddress, {
      expectedErrors,
    });
    const { page } = visit;
    await waitForConnectionState(page, "live");
    await page.clock.setFixedTime(Date.now() + sessionMsMax);
    // This ends the session without telling the page, as an expiry does.
    await page.request.post(`${shown.address}inspector/logout`);
    await page.getByRole("button", { name: "Log in" }).waitFor();
  },
}));

Deno.test(inTurn({
  name: "after a logout, no tab logs in again with its token",
  ignore,
  fn: async () => {
    await using shown = await startInspectedNode();
    await using visit = await browser.visit(shown.loginAddress, {
      expectedErrors,
    });
    await waitForConnectionState(visit.page, "live");
    const other = await visit.openPage(shown.address);
    await waitForConnectionState(other, "live");
    await menuOf(other).click();
    await other.getByRole("button", { name: "Log out" }).click();
    await other.getByRole("button", { name: "Log in" }).waitFor();
    await visit.page.getByRole("button", { name: "Log in" }).waitFor();

    await other.goto(shown.loginAddress);
    await menuOf(other).click();
    await other.getByRole("button", { name: "Log out" }).click();
    await other.getByRole("button", { name: "Log in" }).waitFor();
  },
}));

Deno.test(inTurn({
  name: "a page under another path sends requests only below that path",
  ignore,
  fn: async () => {
    const token = "token-of-this-program";
    await using program = new Program({ token, allow: { restart: true } });
    const mount = `${program.address}tools/house/`;
    await using visit = await browser.visit(`${mount}#token=${token}`);
    const { page, requests } = visit;
    await selectActor(page, "lamp");
    await chartOf(page).locator(".chart-state").first().waitFor();
    program.at("lamp").send({ type: "press" });
    await waitForState(page, "lamp", "on");
    await confirm(page, "Restart");
    await waitForState(page, "lamp", "off");
    const kinds = ["page.js", "elk-worker.js", "stream", "charts/", "actions"];
    for (const kind of kinds) {
      assert(requests.some((url) => url.includes(kind)), kind);
    }
    assert.deepEqual(requests.filter((url) => !url.startsWith(mount)), []);
  },
}));

Deno.test(inTurn({
  name: "a chart is shown although its node was too slow once",
  ignore,
  fn: async () => {
    await using program = new Program();
    await using visit = await browser.visit(program.address, {
      expectedErrors: /status of 503/,
    });
    const { page } = visit;
    await chartShown(page);
    await page.route(
      "**/charts/radio",
      (route) => route.fulfill({ status: 503 }),
      { times: 1 },
    );
    const panel = await selectActor(page, "radio");
    await panel.getByRole("region", { name: "Next" }).getByText("power")
      .waitFor();
    await chartShown(page);
  },
}));

Deno.test(inTurn({
  name: "a pasted link wins over a selection made before the page notices it",
  ignore,
  fn: async () => {
    await using program = new Program();
    await using visit = await browser.visit(program.address);
    const { page } = visit;
    await selectActor(page, "lamp");
    await rowOf(page, "radio").evaluate((row: { click(): void }) => {
      location.hash = "path=rooms/cellar";
      row.click();
    });
    await chartOf(page).getByRole("heading", { name: /cellar$/ }).waitFor();
    assert.equal(await page.evaluate("location.hash"), "#path=rooms/cellar");
  },
}));

Deno.test(inTurn({
  name: "a delayed request doesn't undo a later selection",
  ignore,
  fn: async () => {
    await using program = new Program();
    await using visit = await browser.visit(program.address);
    const { page } = visit;
    await selectActor(page, "lamp");
    await panelOf(page).getByText("presses").waitFor();
    const held = Promise.withResolvers<Route>();
    await page.route("**/viewers/*", held.resolve, { times: 1 });
    await selectActor(page, "radio");
    const slow = await held.promise;
    await selectActor(page, "rooms/cellar");
    await slow.continue();
    await slow.request().response();
    program.at("rooms/cellar").send({ type: "knock" });
    await panelOf(page).locator(".event").filter({ hasText: "knock" })
      .waitFor();
    await panelOf(page).getByText("presses").waitFor();
  },
}));
