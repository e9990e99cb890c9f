import assert from "node:assert/strict";
import {
  noBrowser as ignore,
  openBrowser,
} from "../support/browser/browser.ts";
import {
  clusterSettings,
  startInspectedDemo,
  startInspectedNode,
  startNodeProcess,
} from "../support/browser/nodes.ts";
import {
  openPart,
  panelOf,
  resize,
  rowOf,
  selectActor,
  showInfrastructure,
  sideOf,
  subjectsOf,
  waitForConnectionState,
  waitUntilEqual,
} from "../support/browser/page.ts";
import { patienceMs } from "../support/browser/visit.ts";
import { eventually } from "../support/eventually.ts";
import { freePort } from "../support/free_port.ts";
import { takingTurns } from "../support/soak.ts";

const browser = openBrowser();

/** Errors that Chromium logs when a stream ends. */
const expectedErrors = /status of (?:404|503)|ERR_INCOMPLETE_CHUNKED/;

const name = "west@127.0.0.1";

/** The gate has the map, and two of these clusters with faults or without actors. */
const inTurn = takingTurns("browser cluster", 2);

Deno.test(inTurn({
  name:
    "a node shows the actors of another one, and the page says when that one is killed",
  ignore,
  fn: async () => {
    const together = clusterSettings();
    await using shown = await startInspectedNode(together);
    await using west = await startNodeProcess({ ...together, name });
    await shown.node.connect(name);
    await using visit = await browser.visit(shown.loginAddress, {
      expectedErrors,
    });
    const { page } = visit;
    await sideOf(page).getByRole("button", { name: /of 2 nodes$/ }).click();
    await page.getByRole("group", { name: "Nodes" })
      .getByRole("button", { name }).click();
    await rowOf(page, "distribution/inspector").waitFor();
    assert.equal(await rowOf(page, "http/server").count(), 0);
    const panel = await selectActor(page, "distribution/processes");
    await panel.getByRole("region", { name: "Next" }).waitFor();
    await visit.screenshot("other-node");

    west.kill("SIGKILL");
    await waitForConnectionState(page, "lost");
    await page.getByRole("status").filter({
      hasText: `Lost connection to ${name}.`,
    }).waitFor();
    await visit.screenshot("other-node-lost");

    await using _again = await startNodeProcess({ ...together, name });
    await shown.node.connect(name);
    // An attempt during the start of the node may time out after 10 s. The next one follows 5 s later.
    await waitForConnectionState(page, "live", 2 * patienceMs);
    await rowOf(page, "distribution/inspector").waitFor();
    assert.match(page.url(), /node=west%40127\.0\.0\.1/);
  },
}));

Deno.test(inTurn({
  name: "a killed node stays on the map as disconnected",
  ignore,
  fn: async () => {
    const together = clusterSettings();
    await using shown = await startInspectedNode(together);
    await using west = await startNodeProcess({ ...together, name });
    await shown.node.connect(name);
    await using visit = await browser.visit(shown.loginAddress, {
      expectedErrors,
    });
    const { page } = visit;
    await openPart(page, "Cluster", "desktop");
    const well = page.getByRole("cell", { name: "no known problems" });
    await well.nth(1).waitFor();
    west.kill("SIGKILL");
    await page.getByRole("row", { name }).filter({ hasText: "disconnected" })
      .waitFor();
    await waitUntilEqual(page, () => well.count(), () => 1);
    await visit.screenshot("cluster-disconnected");
  },
}));

Deno.test(inTurn({
  name:
    "a node that misses one visit of the map is visited again without a pause",
  ignore,
  fn: async () => {
    const together = clusterSettings();
    await using shown = await startInspectedNode(together);
    await using _west = await startInspectedNode({ ...together, name });
    await shown.node.connect(name);
    await using visit = await browser.visit(shown.loginAddress, {
      expectedErrors,
    });
    const { page } = visit;
    // A pause never ends while the date stands still.
    await page.evaluate(
      `globalThis.now = Date.now; Date.now = () => ${Date.now()}`,
    );
    await page.route(/stream\?node=west/, () => {}, { times: 1 });
    await openPart(page, "Cluster", "desktop");
    const visits = () =>
      visit.requests.filter((url) => url.includes("stream?node=west"));
    await eventually(() => Promise.resolve(assert(visits().length > 1)));
    await page.evaluate("Date.now = now");
    await page.getByRole("cell", { name: "no known problems" }).nth(1)
      .waitFor();
  },
}));

Deno.test({
  name: "the map of the cluster lists all nodes, and each links to its actors",
  ignore,
  fn: async () => {
    await using shown = await startInspectedDemo();
    await using visit = await browser.visit(shown.loginAddress);
    const { page } = visit;
    await openPart(page, "Cluster", "desktop");
    await subjectsOf(page).getByRole("button", { name: /^Nodes/ }).click();
    const nodes = page.getByRole("main").getByRole("row");
    for (const name of ["north", "south", "west"]) {
      await nodes.filter({ hasText: name }).filter({ hasText: /\d/ }).waitFor();
    }
    await visit.screenshot("cluster-nodes");
    assert.equal(await panelOf(page).count(), 0, "no actor beside the map");
    await resize(page, 1_366, 600);
    const assertWholeRows = async (lists: number): Promise<void> => {
      const heights = await page.locator(".tree, .side-list").evaluateAll(
        (all: { clientHeight: number }[]) =>
          all.map((list) => list.clientHeight),
      );
      assert(
        heights.length >= lists &&
          heights.every((px) => px > 0 && px % 30 === 0),
        `whole rows: ${heights}`,
      );
    };
    await assertWholeRows(3);
    await showInfrastructure(page);
    await assertWholeRows(2);
    // Beside the open tree, west's actors fold away once those of other nodes are listed.
    await sideOf(page).getByRole("button", { name: /^Infrastructure/ }).click();
    await resize(page, 1_280, 800);
    await nodes.getByRole("button", { name: "west" }).click();
    await rowOf(page, "actors/pong").waitFor();
    assert.equal(await rowOf(page, "actors/lights").count(), 0);
    const title = page.getByRole("heading", { level: 1 });
    await title.getByText("west@127.0.0.1").waitFor();
  },
});

Deno.test(
  inTurn({
    name:
      "a node without actors opens on its beacon, and says how to connect the peer that it has discovered",
    ignore,
  }),
  async () => {
    const topologies = {
      gossip: { announce: true, port: freePort(), multicast_if: "127.0.0.1" },
    };
    await using shown = await startInspectedNode({ topologies });
    await using _west = await startInspectedNode({ topologies, name });
    await using visit = await browser.visit(shown.loginAddress);
    const { page } = visit;
    await page.getByRole("treeitem", {
      name: /^beacon, machine, announcing/,
      selected: true,
    }).waitFor();
    await sideOf(page).getByRole("button", { name: /1 node, 1 discovered$/ })
      .click();
    await page.getByRole("region", { name: "How to connect" }).getByText(
      "--cookie SECRET",
    ).waitFor();
    await page.getByRole("row", { name }).getByText("not connected").waitFor();
    await subjectsOf(page).getByRole("button", { name: /^topology gossip/ })
      .click();
    await page.getByRole("region", { name: "Peers" }).getByRole("button", {
      name,
    }).click();
    await panelOf(page).getByRole("heading", { name }).waitFor();
  },
);
