/** What the left column keeps in sight on a laptop. */
import assert from "node:assert/strict";
import { createMachine } from "xstate";
import {
  noBrowser as ignore,
  openBrowser,
} from "../support/browser/browser.ts";
import {
  clusterSettings,
  patiently,
  startInspectedDemo,
  startInspectedNode,
} from "../support/browser/nodes.ts";
import {
  assertWithin,
  chartShown,
  resize,
  rowOf,
  selectActor,
  sideOf,
  waitForBoxes,
} from "../support/browser/page.ts";
import { takingTurns } from "../support/soak.ts";

const browser = openBrowser();

/** The gate has one of these two nodes. */
const inTurn = takingTurns("browser side", 2);

Deno.test(inTurn({
  name: "a node without actors of its own keeps those of its cluster in sight",
  ignore,
  fn: async () => {
    const together = clusterSettings();
    await using viewer = await startInspectedNode(together);
    await using game = await startInspectedNode({
      ...together,
      name: "game@127.0.0.1",
    });
    game.node.spawn("lamp", createMachine({}));
    game.node.host("room", createMachine({}), { store: false });
    await game.node.actor("room", "hall").snapshot(patiently);
    await viewer.node.connect(game.node.name);
    await using visit = await browser.visit(viewer.loginAddress);
    const { page } = visit, side = sideOf(page);
    await resize(page, 1_280, 720);
    // The page has chosen its first actor, which opens Infrastructure.
    await side.getByRole("treeitem", { selected: true }).waitFor();
    await side.getByText("lamp", { exact: true }).waitFor();
    await side.getByText("room", { exact: true }).waitFor();
    await visit.screenshot("onlooker");
  },
}));

Deno.test(inTurn({
  name:
    "a long Infrastructure shows all branches of the root, and opens those that matter",
  ignore,
  fn: async () => {
    await using demo = await startInspectedDemo();
    await using visit = await browser.visit(demo.loginAddress);
    const { page } = visit;
    await resize(page, 1_366, 768);
    await chartShown(page);
    await selectActor(page, "root");
    const list = page.getByRole("tree", { name: "Infrastructure" });
    for (const branch of ["overlays", "distribution", "http", "durable"]) {
      await waitForBoxes([rowOf(page, branch), list], assertWithin);
    }
    await visit.screenshot("branches");
    await selectActor(page, "http");
    await rowOf(page, "http/server").waitFor();
    await selectActor(page, "identity");
    assert(await rowOf(page, "http/server").isVisible(), "it stays open");
  },
}));
