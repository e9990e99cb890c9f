import assert from "node:assert/strict";
import { connect } from "rookery/client";
import { MemoryStore } from "rookery/durable";
import { serve } from "rookery/serve";
import { assign, createMachine } from "xstate";
import { overflowPx, violations } from "../support/browser/accessibility.ts";
import {
  noBrowser as ignore,
  openBrowser,
} from "../support/browser/browser.ts";
import {
  clusterSettings,
  patiently,
  startInspectedNode,
} from "../support/browser/nodes.ts";
import {
  chartOf,
  openPart,
  panelOf,
  search,
  waitForBoxes,
} from "../support/browser/page.ts";

const browser = openBrowser();

const room = createMachine({
  initial: "open",
  states: { open: { on: { close: "closed" } }, closed: {} },
});

Deno.test({
  name:
    "keys are listed with their nodes, and the page follows one while its node stops",
  ignore,
}, async () => {
  const together = clusterSettings(), name = "west@127.0.0.1";
  await using shown = await startInspectedNode(together);
  await using west = await startInspectedNode({ ...together, name });
  await shown.node.connect(name);
  for (const { node } of [shown, west]) {
    node.host("room", room, { store: false });
  }
  const roomOf = (key: string) => shown.node.actor("room", key);
  await Promise.all(
    [..."abcdefgh"].map((key) => roomOf(`<i>/${key}`).snapshot(patiently)),
  );
  await using visit = await browser.visit(shown.loginAddress);
  const { page } = visit;
  await page.getByText("8 keys in the memory of 2 nodes").waitFor();
  assert.deepEqual(await violations(page, "keys"), []);
  const listed = page.getByRole("region", { name }).getByRole("button").first();
  const key = (await listed.getAttribute("title"))!;
  await listed.click();
  await chartOf(page).getByText(`on ${name}`).waitFor();
  await roomOf(key).ask({ type: "close" }, patiently);
  const event = panelOf(page).getByRole("button", {
    name: /^close .*open → closed/,
  });
  await event.waitFor();
  await west.node.stop();
  await chartOf(page).getByText(`moved from ${name}`).waitFor();
  await chartOf(page).locator('[aria-label^="State closed, active"]').waitFor();
  assert.equal(await event.count(), 1);
  assert.equal(await overflowPx(page), 0);
});

Deno.test({
  name:
    "a node that hosts nothing finds a key, and shows its pages, its save, its changes and its crash",
  ignore,
}, async () => {
  const together = clusterSettings(), name = "west@127.0.0.1";
  await using shown = await startInspectedNode(together);
  await using west = await startInspectedNode({
    ...together,
    name,
    durable: { store: new MemoryStore() },
  });
  await shown.node.connect(name);
  const game = createMachine({
    context: { level: 0.7877934114076197, players: [{ x: 0 }] },
    on: {
      move: {
        actions: assign(({ context: { level, players } }) => ({
          level: level * 0.99713,
          players: players.map(({ x }) => ({ x: x + 1 })),
        })),
      },
      fall: { actions: () => assert.fail("no such <b>square</b>") },
    },
  });
  west.node.host("game", game, { store: { everyMs: 100 } });
  west.node.host("board", game, { store: { everyMs: 100 }, idleMs: 100 });
  const board = west.node.actor("board", "a b/c");
  await assert.rejects(board.ask({ type: "fall" }, patiently));
  const hall = west.node.actor("game", "hall");
  await hall.snapshot(patiently);
  await assert.rejects(
    west.node.actor("game", "attic").ask({ type: "fall" }, patiently),
  );
  const api = serve(west.node, {
    game: { events: [], authorize: () => true, view: () => ({}) },
  });
  using undo = new DisposableStack();
  undo.defer(api.close);
  undo.defer(
    connect("http://shop/api", {
      fetch: (url, init) => api(new Request(url, init)),
    })
      .actor("game", "hall").subscribe(() => {}).unsubscribe,
  );
  await using visit = await browser.visit(shown.loginAddress);
  const { page } = visit;
  await page.getByRole("button", { name: /^game 1 actors 1 crashed/ }).click();
  const crash = page.getByRole("region", { name: "Crashes" }).getByRole(
    "button",
    { name: /^attic crashed .* no such <b>/ },
  );
  await crash.waitFor();
  assert.deepEqual(await violations(page, "crashes of keys"), []);
  await crash.click();
  await panelOf(page).getByText("Crashed while handling fall").waitFor();
  await panelOf(page).getByText("Context before the crash").waitFor();
  assert.deepEqual(await violations(page, "crashed key"), []);

  await board.ask({ type: "move" }, patiently);
  await page.getByRole("button", { name: /^board 0 actors/ }).click();
  await page.getByRole("region", { name: "In the store" })
    .getByRole("button", { name: /^a b\/c saved/ }).waitFor();
  assert.deepEqual(await violations(page, "saved keys"), []);
  await search(page, "a b");
  await page.getByRole("option", { name: /^board\/a b\/c ?saved/ }).click();
  await page.getByText(/^Not in memory.* its last save, from/).waitFor();
  const earlier = page.getByRole("button", { name: /^Crashed / });
  await earlier.waitFor();
  assert.equal(await chartOf(page).locator(".actor-state").count(), 0);
  await earlier.click();
  await panelOf(page).getByText("Context before the crash").waitFor();

  await search(page, "ha");
  await page.getByRole("option", { name: /^game\/hall/ }).click();
  await chartOf(page).getByText("watched by 1 page").waitFor();
  for (let x = 0; x < 3; x++) await hall.ask({ type: "move" }, patiently);
  await panelOf(page).getByRole("button", { name: /players.0.x ?2 ?3$/ })
    .waitFor();
  assert.match(
    await panelOf(page).locator("time").first().innerText(),
    /\.\d{3}$/,
  );
  await chartOf(page).getByText(/^saved .* ago$/).waitFor();
  const context = page.getByRole("region", { name: "Context" });
  await waitForBoxes(
    [context.locator(".changed").first(), context.locator(".sparkline")],
    (number, line) => assert(number.right <= line.left, "they overlap"),
  );
  await openPart(page, "Cluster", "desktop");
  await assert.rejects(hall.ask({ type: "fall" }, patiently));
  await page.getByRole("row", { name: /^west.*an actor crashed/ }).waitFor();
});
