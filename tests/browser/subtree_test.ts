/**
 * The drawing of a supervisor's subtree, compared with the real actors of a node.
 *
 * @module
 */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import type { Page } from "playwright-core";
import { record } from "rookery/inspector";
import { supervisor } from "../../src/otp/mod.ts";
import { overflowPx, violations } from "../support/browser/accessibility.ts";
import {
  noBrowser as ignore,
  openBrowser,
} from "../support/browser/browser.ts";
import { logIn } from "../support/browser/login.ts";
import {
  clusterSettings,
  patiently,
  reader,
  startInspectedDemo,
  startInspectedNode,
} from "../support/browser/nodes.ts";
import {
  chartOf,
  confirm,
  panelOf,
  resize,
  selectActor,
  sideOf,
  waitUntilEqual,
} from "../support/browser/page.ts";
import {
  actorsOf,
  cardOf,
  crowd,
  drawnMarks,
  drawnTree,
  eachCard,
  realTree,
  restartsOf,
  team,
  worker,
} from "../support/browser/subtree.ts";
import { eventually } from "../support/eventually.ts";
import { someOf } from "../support/sim_scenario.ts";
import { takingTurns } from "../support/soak.ts";

const browser = openBrowser();

async function crashFromCard(page: Page, path: string): Promise<void> {
  await cardOf(page, path).hover();
  await cardOf(page, path).getByRole("button", { name: /^Crash / }).click();
  await page.getByRole("dialog").getByRole("button", { name: "Crash" }).click();
}

const placesOf = (page: Page) =>
  eachCard<string>(page, "card.style.left + card.style.top");

const arrowsOf = (page: Page) =>
  page.evaluate<string[]>(
    `[...document.querySelectorAll(".subtree-arrow")].map(({ dataset }) => dataset.from + " " + dataset.to).sort()`,
  );

/** The gate has the first test, and one of these further trees. */
const inTurn = takingTurns("browser subtree", 4);

Deno.test({
  name: "the drawing agrees with the node's tree",
  ignore,
}, async (test) => {
  await using shown = await startInspectedNode({ allow_chaos: true });
  const at = actorsOf(shown.node);
  await using visit = await browser.visit(shown.loginAddress);
  const { page } = visit, panel = panelOf(page);
  const agree = (top: string) =>
    waitUntilEqual(page, () => drawnTree(page), () => realTree(at(top)));
  const marked = (top: string, marks: Record<string, string>) =>
    waitUntilEqual(page, () => drawnMarks(page, top), () => marks);
  const show = async (name: string, logic: ReturnType<typeof team>) => {
    shown.node.spawn(name, logic);
    await selectActor(page, `actors/${name}`);
    await agree(`actors/${name}`);
    return `actors/${name}`;
  };

  for (
    const [strategy, sentence, others] of someOf(
      "strategies",
      [
        ["one_for_one", /only that child restarts/, []],
        ["rest_for_one", /children that started after it/, ["c"]],
        ["one_for_all", /all children restart/, ["a", "c"]],
      ] as const,
    )
  ) {
    await test.step(`after a crash under ${strategy}`, async () => {
      const top = await show(strategy, team(strategy));
      const places = await placesOf(page), names = ["a", "b", "c"];
      for (const name of names) at(`${top}/${name}`).send({ type: "work" });
      await agree(top);
      await crashFromCard(page, `${top}/b`);
      await marked(top, {
        b: "crashed",
        ...Object.fromEntries(others.map((name) => [name, "restarted"])),
      });
      await agree(top);
      const fresh = names.filter((name) =>
        at(`${top}/${name}`).getSnapshot().value === "idle"
      );
      assert.deepEqual(fresh, ["b", ...others].toSorted());
      assert.deepEqual(await placesOf(page), places);
      await panel.getByText(sentence).waitFor();
      await panel.getByText("2 of 3 restarts per 10 min left").waitFor();
      assert.doesNotMatch((await panel.textContent())!, /id, logic/);
    });
  }

  await test.step("after an escalation, whose marks lead to the explanation", async () => {
    const top = await show(
      "plant",
      supervisor({
        id: "plant",
        strategy: "rest_for_one",
        children: [
          { id: "gate", logic: worker },
          { id: "line", logic: team("one_for_one", 0) },
          { id: "store", logic: worker },
        ],
      }),
    );
    at(`${top}/line/b`).send({ type: "boom" });
    await marked(top, {
      "line": "gave-up",
      "line/a": "restarted",
      "line/b": "crashed",
      "line/c": "restarted",
      "store": "restarted",
    });
    await cardOf(page, `${top}/line/b`).click();
    const crash = panel.getByRole("region", { name: "Crash", exact: true });
    await crash.getByText("the belt has snapped").first().waitFor();
    await page.goBack();
    await panel.getByRole("region", { name: "Latest crashes" })
      .getByRole("button", { name: /gave up/ }).click();
    await crash.getByText(/line gave up: b needed more than 0/).waitFor();
    await page.getByRole("button", { name: "Go live" }).click();
    await selectActor(page, top);
    // The card says "gave up" in place of the strategy, for as long as it is marked.
    await waitUntilEqual(
      page,
      async () =>
        (await drawnTree(page)).map((card) =>
          card.replace("gave up", "one_for_one")
        ),
      () => realTree(at(top)),
    );
    await visit.screenshot("subtree-escalation");
  });

  await test.step("after a restart by hand, which marks no crash", async () => {
    const top = await show("desk", team("one_for_one"));
    await confirm(page, "Restart");
    const renewed = ["", "a", "b", "c"].map((name) => [name, "renewed"]);
    await marked(top, Object.fromEntries(renewed));
    await agree(top);
    await panel.getByText("None.").waitFor();
  });

  await test.step("in a backoff, which the time bar shows again later", async () => {
    const top = await show(
      "till",
      team("rest_for_one", 3, { intensity: restartsOf(0) }),
    );
    const waiting = { b: "backoff", c: "held" };
    // A slow page can miss a short backoff, and each crash doubles it.
    await eventually(async () => {
      at(`${top}/b`)?.send({ type: "boom" });
      await page.getByRole("button", { name: /^Pause/ }).click();
      const marks = await drawnMarks(page, top);
      if (marks.b === "backoff") return assert.deepEqual(marks, waiting);
      await page.getByRole("button", { name: "Go live" }).click();
      assert.fail("no backoff is drawn");
    });
    await waitUntilEqual(
      page,
      () => Promise.resolve(4),
      () => realTree(at(top)).length,
    );
    // The event list then has rows from after the shown moment, which axe checks too.
    await page.locator(".event-later").first().waitFor();
    assert.deepEqual(await drawnMarks(page, top), waiting);
    assert.deepEqual(await violations(page, "backoff"), []);
    await page.getByRole("button", { name: "Go live" }).click();
    await agree(top);
  });

  await test.step("by keyboard, with only the arrows of the focused card, and names as text", async () => {
    const top = await show("post", team("one_for_one"));
    const what = "<img src=x>";
    const tell = () => {
      at(`${top}/a`).send({ type: "tell", to: `${top}/b`, what });
      at(`${top}/b`).send({ type: "tell", to: `${top}/c`, what: "ping" });
    };
    const arrowsAre = (...arrows: string[]) =>
      eventually(async () => {
        tell();
        assert.deepEqual(await arrowsOf(page), arrows);
      });
    await page.mouse.move(0, 0);
    await arrowsAre(`${top}/a ${top}/b`, `${top}/b ${top}/c`);
    await cardOf(page, top).focus();
    await page.keyboard.press("ArrowRight");
    await arrowsAre(`${top}/a ${top}/b`);
    await page.locator(".subtree-label").getByText(what).waitFor();
    assert.equal(
      await cardOf(page, `${top}/a`).getAttribute("aria-description"),
      `Sends ${what} to b.`,
    );
    assert.deepEqual(await violations(page, "focus"), []);
    for (const key of ["End", "Tab", "Enter", "Tab", "Enter"]) {
      await page.keyboard.press(key);
    }
    await marked(top, { c: "crashed" });
    for (const key of ["ArrowUp", "Enter"]) await page.keyboard.press(key);
    await chartOf(page).getByRole("heading", { name: "post / b" }).waitFor();
  });

  await test.step("with the statechart one click away, until another supervisor is selected", async () => {
    await selectActor(page, "actors/desk");
    await chartOf(page).getByRole("button", { name: "Statechart" }).click();
    await page.locator(".chart-state", { hasText: "supervising" }).first()
      .waitFor();
    await selectActor(page, "actors/post");
    await agree("actors/post");
  });
});

Deno.test(
  inTurn({
    name: "a fold's counts lead to their actors, in dark mode on a phone",
    ignore,
  }),
  async () => {
    await using shown = await startInspectedNode({ allow_chaos: true });
    const at = actorsOf(shown.node);
    shown.node.spawn(
      "shop",
      supervisor({
        id: "shop",
        strategy: "one_for_one",
        children: [
          { id: "carts", logic: crowd },
          { id: "till", logic: worker },
        ],
      }),
    );
    const carts = at("actors/shop/carts");
    const tell = (id: string, type: string) =>
      carts.send({ type: "pool.send", id, event: { type } });
    for (let i = 0; i < 60; i++) {
      carts.send({ type: "pool.start", id: `c${i}` });
    }
    await using visit = await browser.visit(
      `${shown.loginAddress}#path=actors/shop`,
      { theme: "dark", device: "phone" },
    );
    const { page } = visit;
    const names = () =>
      eachCard<string>(page, `card.querySelector("b").textContent`);
    await waitUntilEqual(
      page,
      names,
      () => ["shop", "carts", "60 idle", "till"],
    );
    const till = (await placesOf(page)).at(-1);
    tell("c7", "jam");
    await waitUntilEqual(
      page,
      names,
      () => ["shop", "carts", "59 idle", "1 stuck", "c7", "till"],
    );
    tell("c9", "boom");
    await cardOf(page, "actors/shop/carts/c9").waitFor();
    assert.equal((await placesOf(page)).at(-1), till);
    assert.deepEqual(await violations(page, "fold"), []);
    assert.equal(await overflowPx(page), 0);

    await page.getByRole("treeitem", { name: /^59 idle/ }).click();
    const list = page.getByRole("region", { name: "Folded actors" });
    await list.getByRole("button", { name: /^Show more/ }).click();
    await visit.screenshot("subtree-fold");
    await list.getByRole("button", { name: /^c59/ }).click();
    await chartOf(page).getByRole("heading", { name: /c59$/ }).waitFor();
  },
);

Deno.test(
  inTurn({
    name:
      "the card of a type in memory shows that one of its keys has crashed, also in a fold",
    ignore,
  }),
  async () => {
    await using shown = await startInspectedNode();
    shown.node.host("room", worker, { store: false });
    await assert.rejects(
      shown.node.actor("room", "1").ask({ type: "boom" }, patiently),
    );
    await using visit = await browser.visit(
      `${shown.loginAddress}#path=actors`,
    );
    await cardOf(visit.page, "actors/room").locator(".tally.died").waitFor();
    await visit.page.getByRole("treeitem", { name: /hosted type.*1 crashed/ })
      .waitFor();
    await visit.screenshot("subtree-type");
    for (let at = 0; at < 30; at++) shown.node.spawn(`worker-${at}`, worker);
    await visit.page.locator(".subtree-card.kind-count").first().waitFor();
    assert.equal(await cardOf(visit.page, "actors/room").count(), 1);
  },
);

Deno.test(
  inTurn({
    name:
      "a reader sees the tree of another node and of an earlier release's recording, and can crash nothing",
    ignore,
  }),
  async () => {
    const together = { ...clusterSettings(), allow_chaos: true };
    const name = "west@127.0.0.1";
    await using shown = await startInspectedNode(together);
    await using west = await startInspectedNode({ ...together, name });
    const at = actorsOf(west.node), top = "actors/desk";
    west.node.spawn("desk", team("rest_for_one"));
    await shown.node.connect(name);
    await using visit = await browser.visit(
      `${shown.address}#node=${name}&path=${top}`,
      { expectedErrors: /status of 401/ },
    );
    const { page } = visit;
    await logIn(page, reader);
    await waitUntilEqual(page, () => drawnTree(page), () => realTree(at(top)));
    await eventually(async () => {
      at(`${top}/a`).send({ type: "tell", to: `${top}/c`, what: "ping" });
      assert.deepEqual(await arrowsOf(page), [`${top}/a ${top}/c`]);
    });
    assert.equal(await page.locator(".subtree-crash").count(), 0);

    using recorder = record(west.node);
    at(`${top}/b`).send({ type: "boom" });
    // Earlier releases have neither of these fields.
    const text = JSON.stringify(
      JSON.parse(recorder.text()),
      (key, value) =>
        ["strategy", "messages"].includes(key) ? undefined : value,
    );

    await page.getByLabel("Open a recording").setInputFiles({
      name: "old.json",
      mimeType: "application/json",
      buffer: Buffer.from(text),
    });
    await page.locator(".link-file").waitFor();
    await selectActor(page, top);
    await waitUntilEqual(
      page,
      () => drawnMarks(page, top),
      () => ({ b: "crashed", c: "restarted" }),
    );
    assert.equal((await drawnTree(page))[0], `1 ${top} supervising`);
    await visit.screenshot("subtree-recording");
  },
);

Deno.test(
  inTurn({
    name:
      "the demo's whole tree is one click away and fits a laptop, and a crash takes two more",
    ignore,
  }),
  async () => {
    await using shown = await startInspectedDemo();
    await using visit = await browser.visit(shown.loginAddress);
    const { page } = visit, town = "overlays/town";
    await resize(page, 1_366, 768);
    await sideOf(page).getByRole("button", { name: "Supervision tree" })
      .click();
    await cardOf(page, "actors/order").getByText(/^\d+ actors$/).waitFor();
    const hidden = await page.evaluate(
      `(({ scrollWidth, clientWidth, scrollHeight, clientHeight }) => [scrollWidth - clientWidth, scrollHeight - clientHeight])(document.querySelector(".subtree-pane"))`,
    );
    assert.deepEqual(hidden, [0, 0]);

    await cardOf(page, `${town}/streams`).hover();
    await waitUntilEqual(page, () => arrowsOf(page), () => [
      `${town}/bridge ${town}/streams`,
      `${town}/multicast ${town}/streams`,
      `${town}/streams ${town}/bridge`,
      `${town}/streams ${town}/multicast`,
    ]);
    await page.locator(".subtree-label").getByText("batch.received").first()
      .waitFor();

    await crashFromCard(page, `${town}/bridge/socket`);
    await cardOf(page, `${town}/bridge/socket`).and(page.locator(".is-crashed"))
      .waitFor();
    await cardOf(page, `${town}/bridge`).and(page.locator(".is-restarted"))
      .waitFor();
    await page.mouse.move(0, 0);
    assert.deepEqual(await violations(page, "root"), []);
    await visit.screenshot("subtree-root");

    await cardOf(page, "actors/order").locator("b").click();
    await page.waitForURL(/durable=order/);
  },
);
