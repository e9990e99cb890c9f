/** The page never shows something stale as live. */
import assert from "node:assert/strict";
import type { Page } from "playwright-core";
import { MemoryStore } from "rookery/durable";
import { createMachine } from "xstate";
import type { NodeSettings } from "../../mod.ts";
import {
  noBrowser as ignore,
  openBrowser,
} from "../support/browser/browser.ts";
import {
  clusterSettings,
  patiently,
  startInspectedNode,
  startNodeProcess,
  token,
} from "../support/browser/nodes.ts";
import {
  chartShown,
  openPart,
  resize,
  selectActor,
  sideOf,
  waitForConnectionState,
} from "../support/browser/page.ts";
import { Program } from "../support/browser/program.ts";
import { eventually } from "../support/eventually.ts";
import { freePort } from "../support/free_port.ts";
import { takingTurns } from "../support/soak.ts";

const browser = openBrowser();

/** Errors that Chromium logs while a node is away, and for a chart that the restarted node doesn't know yet. */
const expectedErrors =
  /ERR_CONNECTION_(?:REFUSED|RESET)|ERR_EMPTY_RESPONSE|ERR_INCOMPLETE_CHUNKED|status of (?:401|404|503)/;

function machineWith(id: string, state: string) {
  return createMachine({
    id,
    initial: "open",
    states: { open: { on: { fire: state } }, [state]: {} },
  });
}

/** Starts a node with an actor of each kind, whose machines have this state. */
async function deploy(state: string, settings: NodeSettings, port?: number) {
  const shown = await startInspectedNode(settings, port), { node } = shown;
  node.spawn("till", machineWith("till", state));
  node.host("order", machineWith("order", state));
  node.host("room", machineWith("room", state), { store: false });
  await node.actor("order", "1").create();
  await node.actor("room", "1").snapshot(patiently);
  return shown;
}

function waitUntilDrawn(page: Page, state: string): Promise<void> {
  return page.locator(".stage svg .text-name", { hasText: state }).first()
    .waitFor({ state: "attached" });
}

/** The gate has two of these ways to become outdated. */
const inTurn = takingTurns("browser staleness", 3);

Deno.test(inTurn({
  name:
    "after a restart with new code, the page draws the new chart of each kind of actor",
  ignore,
  fn: async () => {
    const settings = { durable: { store: new MemoryStore() } };
    let version = 0, shown = await deploy("version0", settings, freePort());
    await using _last = { [Symbol.asyncDispose]: () => shown.node.stop() };
    await using visit = await browser.visit(shown.loginAddress, {
      expectedErrors,
    });
    const { page } = visit;
    await waitForConnectionState(page, "live");
    for (
      const [place, heading] of [
        ["durable=order/1", /^order \/ 1$/],
        ["durable=order", /^order$/],
        ["durable=room/1", /^room \/ 1$/],
        ["path=actors/till", /till$/],
      ] as const
    ) {
      await page.evaluate(`location.hash = "${place}"`);
      await page.locator(".stage h2", { hasText: heading }).waitFor();
      await waitUntilDrawn(page, `version${version}`);
      await shown.node.stop();
      await waitForConnectionState(page, "lost");
      // The request for the chart can overtake the one that tells the node about it.
      await page.route(
        "**/charts/order",
        (route) => route.fulfill({ status: 404 }),
        { times: 1 },
      );
      shown = await deploy(`version${++version}`, settings, shown.port);
      await waitUntilDrawn(page, `version${version}`);
      await page.unrouteAll();
    }
  },
}));

Deno.test(inTurn({
  name:
    "a recent event of another node has the chart of the code that the node runs now",
  ignore,
  fn: async () => {
    const settings = { ...clusterSettings(), recent_events: true };
    await using shown = await startInspectedNode(settings);
    await using visit = await browser.visit(shown.loginAddress, {
      expectedErrors,
    });
    const { page } = visit;
    await sideOf(page).getByRole("button", { name: "Recent events" }).click();
    for (const state of ["cooking", "preparing"]) {
      await using west = await startInspectedNode({
        ...settings,
        name: "west@127.0.0.1",
      });
      await west.node.connect(shown.node.name);
      west.node.spawn("till", machineWith("till", state))
        .send({ type: "fire" });
      await page.locator(".recent-search").getByText(state).first().click();
      await waitUntilDrawn(page, state);
      await page.getByRole("button", { name: "Close" }).click();
      await page.mouse.move(0, 0);
    }
  },
}));

function silenceNotice(page: Page, node: string) {
  return page.getByRole("status").filter({
    hasText: `No response from ${node}.`,
  });
}

Deno.test(inTurn({
  name: "each view says that its node is silent, until the node goes on",
  ignore,
  fn: async () => {
    const name = "paused@127.0.0.1", port = freePort();
    await using paused = await startNodeProcess({
      name,
      http: { port, inspector_token: token, local_token: false },
    });
    await using visit = await browser.visit(
      `http://127.0.0.1:${port}/#token=${token}`,
    );
    const { page } = visit, notice = silenceNotice(page, name);
    await selectActor(page, "http");
    await chartShown(page);
    await sideOf(page).getByText("No known problems").waitFor();
    {
      paused.kill("SIGSTOP");
      using _ = { [Symbol.dispose]: () => paused.kill("SIGCONT") };
      await notice.waitFor();
      await page.getByRole("button", { name: "Silent" }).waitFor();
      assert.match(await page.title(), /^\(silent\) /);
      await visit.screenshot("silent");
      for (const name of [/^Problems/, /^Recent events/, /^Cluster/]) {
        await sideOf(page).getByRole("button", { name }).click();
        assert(await notice.isVisible(), String(name));
      }
      await resize(page, 390, 844);
      for (const part of ["Actors", "Events", "Chart"] as const) {
        await openPart(page, part, "phone");
        assert(await notice.isVisible(), part);
        await visit.screenshot(`silent-${part}`);
      }
    }
    await notice.waitFor({ state: "detached" });
    await page.getByRole("button", { name: "Live", exact: true }).waitFor();
  },
}));

Deno.test(inTurn({
  name:
    "the page says that another node is silent, while its own server responds",
  ignore,
  fn: async () => {
    const together = clusterSettings(), name = "west@127.0.0.1";
    await using shown = await startInspectedNode(together);
    await using west = await startNodeProcess({ ...together, name });
    await shown.node.connect(name);
    await using visit = await browser.visit(
      `${shown.loginAddress}&node=${name}&path=identity`,
      { expectedErrors },
    );
    const { page } = visit;
    await page.clock.install();
    await page.reload();
    await chartShown(page);
    {
      west.kill("SIGSTOP");
      using _ = { [Symbol.dispose]: () => west.kill("SIGCONT") };
      // The server gives up on the node after 10 s, so a slow page mustn't wait in real time.
      await eventually(async () => {
        await page.clock.runFor(5_000);
        assert(await silenceNotice(page, name).isVisible());
      });
    }
    await page.locator(".lost-notice").waitFor({ state: "detached" });
  },
}));

Deno.test(inTurn({
  name: "an idle program, which sends no frames, isn't called silent",
  ignore,
  fn: async () => {
    await using program = new Program();
    await using visit = await browser.visit(program.address, {
      expectedErrors,
    });
    const { page } = visit;
    await waitForConnectionState(page, "live");
    const staysLive = async (status: number) => {
      // The page asks every two seconds, and would say it after five.
      for (let asked = 0; asked < 6; asked++) {
        await page.waitForResponse((response) =>
          response.url().endsWith("/about") && response.status() === status
        );
      }
      await page.getByRole("button", { name: "Live", exact: true }).waitFor();
    };
    await staysLive(200);
    // A refusal is a response too, as when the session has expired while the stream is open.
    await page.route("**/about", (route) => route.fulfill({ status: 401 }));
    await staysLive(401);
  },
}));

Deno.test(inTurn({
  name: "a state's box has its new colour as soon as its name has",
  ignore,
  fn: async () => {
    await using program = new Program();
    await using visit = await browser.visit(program.address);
    const { page } = visit;
    await page.emulateMedia({ reducedMotion: "no-preference" });
    await selectActor(page, "lamp");
    await page.locator(".chart-state.leaf:not(.active)").waitFor();
    const [before, after, active] = await page.evaluate(`{
      document.body.classList.remove("overloaded");
      const fillOf = (state) => getComputedStyle(state.querySelector(".box")).fill;
      const active = document.querySelector(".chart-state.leaf.active");
      const state = document.querySelector(".chart-state.leaf:not(.active)");
      const before = fillOf(state);
      state.classList.add("active");
      [before, fillOf(state), fillOf(active)];
    }`) as string[];
    assert.notEqual(before, active);
    assert.equal(after, active);
  },
}));
