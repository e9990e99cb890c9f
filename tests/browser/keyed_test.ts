import assert from "node:assert/strict";
import { startNode } from "rookery";
import { connect } from "rookery/client";
import { MemoryStore } from "rookery/durable";
import { serve } from "rookery/serve";
import { assign, createMachine } from "xstate";
import { realWorld } from "../../src/ports/real_world.ts";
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
  sideOf,
  waitForBoxes,
} from "../support/browser/page.ts";
import { someOf } from "../support/sim_scenario.ts";
import { takingTurns } from "../support/soak.ts";

const browser = openBrowser();

const room = createMachine({
  initial: "open",
  states: { open: { on: { close: "closed" } }, closed: {} },
});

/** The gate has the first test, and one of these further views of keys. */
const inTurn = takingTurns("browser keyed", 3);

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

Deno.test(
  inTurn({
    name:
      "a node that hosts nothing finds a key, and shows its pages, its save, its changes and its crash",
    ignore,
  }),
  async () => {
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
    await sideOf(page).getByRole("button", { name: /^game 2 actors 1 crashed/ })
      .click();
    const crash = page.getByRole("region", { name: "Crashes" }).getByRole(
      "button",
      { name: /^attic crashed .* no such <b>/ },
    );
    await crash.waitFor();
    assert.deepEqual(await violations(page, "crashes of keys"), []);
    await crash.click();
    // A saved key keeps running after a step has thrown.
    await page.getByRole("button", { name: /^Crashed / }).click();
    await panelOf(page).getByText("Crashed while handling fall").waitFor();
    await panelOf(page).getByText("Context before the crash").waitFor();
    assert.deepEqual(await violations(page, "crashed key"), []);
    await page.getByRole("button", { name: "Go live" }).click();

    await board.ask({ type: "move" }, patiently);
    await sideOf(page).getByRole("button", { name: /^board 0 actors/ }).click();
    await page.getByRole("region", { name: "In the store" })
      .getByRole("button", { name: /^a b\/c saved/ }).waitFor();
    assert.deepEqual(await violations(page, "saved keys"), []);
    await search(page, "a b");
    await page.getByRole("option", { name: /^board\/a b\/c ?saved/ }).click();
    await page.getByText(/^Not in memory.* its last save, from/).waitFor();
    const earlier = page.getByRole("button", { name: /^Crashed / });
    await earlier.waitFor();
    assert.equal(await panelOf(page).getByText("before the crash").count(), 0);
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
  },
);

Deno.test(
  inTurn({
    name:
      "keys that aren't in memory show their save with its timer, or their crash",
    ignore,
  }),
  async (test) => {
    const together = clusterSettings(), name = "west@127.0.0.1";
    await using shown = await startInspectedNode(together);
    // Everything on this node happens five minutes in the viewer's past.
    const world = realWorld();
    const clock = {
      ...world.clock,
      wallMs: (atMs?: number) => world.clock.wallMs(atMs) - 300_000,
    };
    await using west = await startNode(
      {
        ...together,
        name,
        topologies: {},
        warnings: false,
        durable: { store: new MemoryStore(), lease_ms: patiently.timeoutMs },
      },
      { ...world, clock },
    );
    await shown.node.connect(name);
    const lot = createMachine(
      {
        context: { bids: [] as string[], openMs: 0 },
        initial: "missing",
        on: { fall: { actions: () => assert.fail("no such lot") } },
        states: {
          missing: {
            on: {
              list: {
                target: "open",
                actions: assign(({ event }) => ({
                  bids: ["ann"],
                  openMs: event.ms,
                })),
              },
            },
          },
          open: {
            after: {
              closing: {
                guard: ({ context }) => context.bids.length > 0,
                target: "sold",
              },
            },
          },
          sold: {},
        },
      },
      { delays: { closing: ({ context }) => context.openMs } },
    );
    west.host("lot", lot, { store: { everyMs: 100 }, idleMs: 100 });
    west.host("bad", lot, { store: false });
    await west.actor("lot", "lamp").ask(
      { type: "list", ms: 290_000 },
      patiently,
    );
    await west.actor("lot", "vase").ask({ type: "list", ms: 9e6 }, patiently);
    await assert.rejects(
      west.actor("bad", "one").ask({ type: "fall" }, patiently),
    );
    await using visit = await browser.visit(shown.loginAddress);
    const { page } = visit;
    const open = async (type: RegExp, key: RegExp): Promise<void> => {
      await page.getByRole("button", { name: type }).click();
      await page.getByRole("button", { name: key }).click();
    };

    await test.step("an old crash doesn't widen the page", async () => {
      await open(/^bad 0 actors/, /^one crashed/);
      await page.getByRole("button", { name: /^Crash at/ }).waitFor();
      await page.locator(".chart-state").first().waitFor();
      await visit.screenshot("crashed-key");
      assert.equal(await overflowPx(page), 0);
    });

    await test.step("a save has its state, context, guard and timer", async () => {
      await open(/^lot 0 actors/, /^lamp open, saved/);
      await chartOf(page).locator('[aria-label^="State open, active"]')
        .waitFor();
      await chartOf(page).getByText(/next timer was due .* ago/).waitFor();
      await panelOf(page).filter({
        hasText: /sold if context.bids.length > ….*overdue.*"ann"/,
      }).waitFor();
      await visit.screenshot("saved-key");
      assert.deepEqual(await violations(page, "saved key"), []);
      await open(/^lot 0 actors/, /^vase open, saved/);
      await chartOf(page).getByText(
        /next timer is due in 2 h \d+ min. A host loads/,
      )
        .waitFor();
    });

    await test.step("a deleted key no longer shows its save", async () => {
      await west.actor("lot", "vase").delete();
      await chartOf(page).locator(".empty", { hasText: /^No node says/ })
        .waitFor();
    });
  },
);

Deno.test(
  inTurn({
    name:
      "the busiest and the largest keys are listed, and lead to their actors",
    ignore,
  }),
  async () => {
    await using shown = await startInspectedNode({
      durable: { store: new MemoryStore() },
    });
    const note = createMachine({
      context: { text: "" },
      on: { write: { actions: assign({ text: ({ event }) => event.text }) } },
    });
    shown.node.host("draft", note, { store: false });
    shown.node.host("letter", note);
    await using visit = await browser.visit(shown.loginAddress);
    const { page } = visit;
    for (const type of someOf("top keys", ["draft", "letter"])) {
      await shown.node.actor(type, "<i>long").ask({
        type: "write",
        text: "x".repeat(50_000),
      }, patiently);
      using stack = new DisposableStack();
      const write = () =>
        shown.node.actor(type, "hot").send({ type: "write", text: "hi" });
      stack.adopt(setInterval(write, 50), clearInterval);
      await page.getByRole("button", { name: new RegExp(`^${type}`) }).first()
        .click();
      await page.getByText("Busiest and largest keys").click();
      const firstOf = (name: string) =>
        page.getByRole("region", { name }).getByRole("button").first();
      await firstOf("Busiest").getByText("hot").waitFor();
      assert.match(
        await firstOf("Largest").innerText(),
        /^<i>long\s0\/s · 50\.\d kB$/,
      );
      assert.deepEqual(await violations(page, "top keys"), []);
      await visit.screenshot(`top-${type}`);
      await firstOf("Largest").click();
      await page.getByRole("heading", { name: /<i>long/ }).waitFor();
    }
  },
);
