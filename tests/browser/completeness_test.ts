/** The page says what it leaves out: nodes that don't answer, actors in closed rows, and the rest of long lists. */
import assert from "node:assert/strict";
import { createMachine } from "xstate";
import { violations } from "../support/browser/accessibility.ts";
import {
  noBrowser as ignore,
  openBrowser,
} from "../support/browser/browser.ts";
import {
  clusterSettings,
  patiently,
  startInspectedNode,
  startNodeProcess,
} from "../support/browser/nodes.ts";
import {
  resize,
  search,
  selectActor,
  sideOf,
} from "../support/browser/page.ts";
import { cardOf } from "../support/browser/subtree.ts";
import { takingTurns } from "../support/soak.ts";

const browser = openBrowser();

const idle = createMachine({});

const jamming = createMachine({
  initial: "printing",
  states: { printing: {} },
  on: { jam: { actions: () => assert.fail("Jam") } },
});

/** The gate has one of these lists. */
const inTurn = takingTurns("browser completeness", 3);

Deno.test(
  inTurn({
    name:
      "lists and counts name a frozen node, and a page that opens after its death still shows it",
    ignore,
  }),
  async () => {
    const name = "west@127.0.0.1";
    const distribution = {
      ...clusterSettings().distribution!,
      down_after_ms: patiently.timeoutMs,
    };
    await using shown = await startInspectedNode({ distribution });
    await using west = await startNodeProcess({
      distribution,
      name,
      withActors: true,
    });
    const { node } = shown;
    await node.connect(name);
    await node.actor("printer").snapshot(patiently);
    node.host("room", idle, { store: false });
    await Promise.all(
      Array.from(
        { length: 40 },
        (_, key) => node.actor("room", `${key}`).snapshot(patiently),
      ),
    );
    await using visit = await browser.visit(shown.loginAddress, {
      expectedErrors: /status of (404|50\d)/,
    });
    const { page } = visit, side = sideOf(page);
    const missing = side.getByRole("region", { name: "Nodes left out" });
    await side.getByRole("button", { name: "room 40 actors" }).click();
    {
      west.kill("SIGSTOP");
      using _ = { [Symbol.dispose]: () => west.kill("SIGKILL") };
      await side.getByRole("button", { name: /^room ≥ \d+ actors/ }).waitFor();
      await missing.getByRole("button", { name: `${name} no answer` })
        .waitFor();
      await page.getByText(/^At least \d+ keys/).waitFor();
      await visit.screenshot("node-left-out");
      assert.deepEqual(await violations(page, "left out"), []);
      await search(page, "printer");
      await page.getByRole("dialog").getByText(
        `missing from ${name} (no answer)`,
      )
        .waitFor();
    }
    await page.reload();
    await side.getByRole("button", { name: "Cluster 1 node, 1 gone" }).click();
    await page.getByRole("row", { name: /west@.*disconnected/ }).waitFor();
    await missing.waitFor({ state: "detached" });
  },
);

Deno.test(
  inTurn({
    name:
      "closed rows warn of unhealthy actors, and only the viewer folds the user's actors",
    ignore,
  }),
  async () => {
    await using shown = await startInspectedNode({
      ...clusterSettings(),
      warnings: false,
    });
    const { node } = shown, hall = node.supervisor("hall");
    // The page selects this actor at first, so the stations stay closed.
    node.spawn("door", jamming).send({ type: "jam" });
    for (let n = 0; n < 60; n++) {
      const src = createMachine({
        initial: n === 1 ? "jammed" : "turning",
        states: { turning: {}, jammed: { tags: "troubled" } },
      });
      hall.spawn(
        `station${n}`,
        createMachine({
          invoke: { src },
          on: { jam: { actions: () => assert.fail("Jam") } },
        }),
      );
    }
    await using visit = await browser.visit(shown.loginAddress);
    const { page } = visit, side = sideOf(page);
    await resize(page, 1_366, 900);
    await side.getByRole("treeitem", { name: /60 actors, 1 unhealthy/ })
      .waitFor();
    node.actor("station2").send({ type: "jam" });
    await side.getByRole("treeitem", { name: /60 actors, 2 unhealthy/ })
      .waitFor();

    await side.getByRole("button", { name: "Supervision tree" }).click();
    await cardOf(page, "actors/door").waitFor();
    await visit.screenshot("closed-rows-warn");
    for (let n = 0; n < 20; n++) {
      node.spawn(`lamp${n}`, idle);
      node.host(`room${n}`, idle, { store: false });
    }
    await side.getByRole("button", { name: /^room19 / }).waitFor();
    await side.getByRole("tree", { name: "Your actors" }).waitFor();
    await selectActor(page, "distribution");
    await side.getByRole("button", { name: /^Your actors [12] unhealthy/ })
      .waitFor();
    await visit.screenshot("folded-actors-warn");
  },
);

Deno.test(
  inTurn({
    name:
      "a long list shows its length, a red card its name, and a problem its whole duration",
    ignore,
  }),
  async () => {
    await using shown = await startInspectedNode({
      ...clusterSettings(),
      warnings: false,
    });
    const { node } = shown;
    const items = Array.from({ length: 20_000 }, (_, id) => id);
    node.spawn("catalog", createMachine({ context: { items } }));
    await using visit = await browser.visit(shown.loginAddress);
    const { page } = visit, side = sideOf(page);
    await resize(page, 1_366, 768);
    await page.getByText("20,000 entries").click();
    await page.getByText("19900 more").waitFor();

    const printer = node.supervisor("hall").spawn("receipt-printer-2", jamming);
    await side.getByRole("button", { name: "Supervision tree" }).click();
    const card = cardOf(page, "actors/hall/receipt-printer-2");
    await card.waitFor();
    printer.send({ type: "jam" });
    await card.locator(".tally.died").waitFor();
    assert.equal(
      await card.locator("b").evaluate((it) =>
        Object(it).scrollWidth - Object(it).clientWidth
      ),
      0,
    );
    await visit.screenshot("red-card");

    const row = { count: 27, ageMs: 108_000 };
    const json = await page.evaluate(async () =>
      await (await fetch("inspector/problems")).json()
    );
    Object.assign(json[0].rows[0], row);
    await page.route(
      "**/inspector/problems",
      (route) => route.fulfill({ json }),
    );
    await side.getByRole("button", { name: /^Problems/ }).click();
    await page.getByText("27 times in 1 min 48 s").waitFor();
  },
);
