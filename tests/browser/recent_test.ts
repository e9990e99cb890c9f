/**
 * The view of recent events, and what the list of one actor says about its events.
 *
 * @module
 */
import assert from "node:assert/strict";
import { nodeOf } from "rookery";
import { MemoryStore } from "rookery/durable";
import { assign, createMachine, fromCallback, sendTo, setup } from "xstate";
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
  startInspectedNode,
} from "../support/browser/nodes.ts";
import { panelOf, search, selectActor } from "../support/browser/page.ts";
import {
  detailOf,
  recentOf,
  rowsIn,
  waitForRows,
} from "../support/browser/recent.ts";
import { eventually } from "../support/eventually.ts";
import { takingTurns } from "../support/soak.ts";

const browser = openBrowser();

const door = setup({
  actors: {
    bell: fromCallback(({ receive, sendBack }) =>
      receive(() => sendBack({ type: "rang" }))
    ),
  },
  guards: { hasKey: ({ event }) => event.key === true },
}).createMachine({
  id: "door",
  initial: "shut",
  invoke: { src: "bell" },
  states: {
    shut: {
      on: {
        push: { guard: "hasKey", target: "open" },
        ring: { actions: sendTo("0.door", { type: "ring" }) },
        kick: {
          actions: () => {
            throw new Error("It broke");
          },
        },
      },
    },
    open: { type: "final" },
  },
});

const lamp = createMachine({
  initial: "off",
  states: { off: { on: { press: "on" } }, on: {} },
});

const markup = "<b>u&1#</b>";

/** The gate has the view, and one of these further places of events. */
const inTurn = takingTurns("browser recent", 2);

Deno.test({ name: "the view of recent events", ignore }, async (test) => {
  const cluster = clusterSettings();
  await using shown = await startInspectedNode({
    ...cluster,
    recent_events: true,
    durable: { store: new MemoryStore() },
  });
  await using west = await startInspectedNode({
    ...cluster,
    name: "west@127.0.0.1",
  });
  const { node } = shown;
  await node.connect(west.node.name);
  const front = node.spawn("front", door, { restart: "temporary" });
  front.send({ type: "push", by: markup });
  await front.ask({ type: "push", by: markup, key: true }, patiently);
  const lamps = [1, 2, 3, 4].map((n) => node.spawn(`lamp-${n}`, lamp));
  for (const one of lamps) one.send({ type: "dusk" });
  node.host("light", lamp);
  node.host("lantern", lamp, { store: { everyMs: 100 }, idleMs: 1 });
  west.node.host("torch", lamp, { store: false, idleMs: 1 });
  await node.actor("light", "a/b").ask({ type: "press" }, patiently);
  await assert.rejects(
    node.actor("light", "a/b").ask({ type: "dim" }, patiently),
  );

  const ignored = `push {"by":"${markup}"} ignored in shut (false: hasKey)`;
  const handled = `push {"by":"${markup}","key":true} shut → open`;
  await using visit = await browser.visit(shown.loginAddress);
  const { page } = visit, view = recentOf(page);
  const sideButton = page.getByRole("button", { name: "Recent events" });

  await test.step("the palette leads to a search, and markup stays text", async () => {
    await sideButton.waitFor();
    await search(page, markup);
    await page.getByRole("option", { name: "Search recent events" }).click();
    await waitForRows(
      view,
      [ignored, handled].map((row) => `front on shown ${row}`),
    );
    assert.match(
      await view.getByRole("list", { name: "Searched nodes" }).innerText(),
      /shown since \d.*west\s+unknown.*recent_events: true/s,
    );
  });

  await test.step("a reader's phone shows the same from the URL, without the switch", async () => {
    await view.getByRole("button", { name: /^Only ignored/ }).click();
    await waitForRows(view, [`front on shown ${ignored}`]);
    await view.locator(".recent-row").click();
    await detailOf(page).locator(".chart-label.skipped").waitFor();
    assert.deepEqual(await violations(page, "desktop"), []);

    await using phone = await browser.visit(page.url(), {
      device: "phone",
      theme: "dark",
      expectedErrors: /401/,
    });
    await logIn(phone.page, reader);
    await detailOf(phone.page).locator(".active.leaf", { hasText: "shut" })
      .waitFor();
    await phone.page.getByRole("button", { name: "Close" }).click();
    await waitForRows(recentOf(phone.page), [`front on shown ${ignored}`]);
    await phone.page.locator(".recent-row:focus").waitFor();
    assert.equal(
      await phone.page.getByRole("button", { name: "Turn o" }).count(),
      0,
    );
    assert.equal(await overflowPx(phone.page), 0);
    assert.deepEqual(await violations(phone.page, "phone"), []);
    await phone.screenshot("recent-phone");
  });

  await test.step("an actor that has ended shows its events", async () => {
    await page.getByRole("link", { name: "Open the actor" }).click();
    await waitForRows(panelOf(page), [handled, ignored]);
  });

  await test.step("a durable actor shows what its history lacks", async () => {
    await sideButton.click();
    await view.getByRole("searchbox").fill("dim");
    await view.getByRole("button", { name: "light/a/b" }).click();
    await page.getByRole("link", { name: "Open the actor" }).click();
    await panelOf(page).locator(".event", { hasText: "press" }).waitFor();
    await panelOf(page).locator(".recent-row", { hasText: /dim.*ignored/ })
      .waitFor();
    await visit.screenshot("recent-durable");
  });

  await test.step("a broadcast folds", async () => {
    await sideButton.click();
    await view.getByRole("searchbox").fill("dusk");
    await waitForRows(view, ["lamp-1 on shown dusk ignored in off"]);
    await view.getByRole("button", { name: "Show 3 similar events" }).click();
    assert.equal((await rowsIn(view)).length, 4);
  });

  await test.step("a control character can't reverse the text after it", async () => {
    node.actor("light", "x\u202e").send({ type: "flip\u202e", by: "\u202e" });
    await view.getByRole("searchbox").fill("flip");
    const row = view.getByRole("button", { name: /flip.*ignored/ });
    await row.click();
    for (const part of [row, detailOf(page)]) {
      assert.match(await part.innerText(), /x\\u202e.*flip\\u202e.*"\\u202e"/s);
    }
    await page.getByRole("button", { name: "Close" }).click();
    await view.getByRole("searchbox").fill("dusk");
  });

  await test.step("the superuser turns all nodes off and on", async () => {
    await view.getByRole("button", { name: "Turn off" }).click();
    await page.getByRole("dialog").getByRole("button", { name: "Turn off" })
      .click();
    await view.getByText("Recent events are off").waitFor();
    await view.getByRole("button", { name: "Turn on" }).click();
    await view.getByText("0 events from 2 nodes").waitFor();
    west.node.spawn("lamp-5", lamp).send({ type: "dusk" });
    await waitForRows(view, ["lamp-5 on west dusk ignored in off"]);
  });

  await test.step("a key that has left memory shows its events, also from another node", async () => {
    for (
      const [type, host] of Object.entries({ lantern: node, torch: west.node })
    ) {
      const key = host.actor(type, "1");
      await key.ask({ type: "press" }, patiently);
      key.send({ type: "wave" });
      await view.getByRole("searchbox").fill(type);
      await view.getByRole("button", { name: `${type}/1` }).first().click();
      await page.getByRole("link", { name: "Open the actor" }).click();
      await page.getByText(/^(No node says that it runs|Not in memory)/)
        .waitFor();
      // The page may have seen the key run.
      await page.reload();
      await panelOf(page).locator(".recent-row", { hasText: "off → on" })
        .waitFor();
      await sideButton.click();
    }
  });
});

Deno.test(
  inTurn({ name: "the events of one actor, with recent events off", ignore }),
  async (test) => {
    const cluster = clusterSettings();
    await using shown = await startInspectedNode(cluster);
    await using west = await startInspectedNode({
      ...cluster,
      name: "west@127.0.0.1",
    });
    await shown.node.connect(west.node.name);
    const front = shown.node.spawn("front", door);
    west.node.spawn("porch", lamp);
    await assert.rejects(front.ask({ type: "kick", by: "ann" }, patiently));
    await using visit = await browser.visit(
      `${shown.loginAddress}&path=actors/front`,
    );
    const { page } = visit;
    const events = page.getByRole("region", { name: "Events" });
    const event = (name: RegExp) => events.getByRole("button", { name });

    await test.step("an earlier crash shows its event", async () => {
      await event(/^kick/).click();
      await events.locator(".payload").getByText("ann").waitFor();
      await page.keyboard.press("l");
      // The list stands still under the pointer.
      await page.mouse.move(0, 0);
    });

    await test.step("an ignored event is marked, and a sender is true or absent", async () => {
      west.node.actor("front").send({ type: "push" });
      await event(
        /^push ignored from west@127.0.0.1 .* Skipped → open if hasKey/,
      ).waitFor();
      front.send({ type: "ring" });
      await event(/^rang ignored from bell /).waitFor();
      assert.doesNotMatch(await event(/^ring/).innerText(), /from|ignored/);
      await visit.screenshot("ignored");
    });

    await test.step("a visit to another node keeps them", async () => {
      await page.getByRole("button", { name: /porch west/ }).click();
      await page.getByRole("treeitem", { name: /^porch/ }).waitFor();
      await page.goBack();
      await selectActor(page, "actors/front");
      await event(/^ring/).waitFor();
    });

    await test.step("the filter finds the ignored ones", async () => {
      await event(/^Filter events/).click();
      await events.getByRole("searchbox").fill("ignored");
      await event(/^ring/).waitFor({ state: "detached" });
      assert.equal(await events.getByRole("listitem").count(), 2);
    });
  },
);

/** Its chart is too high for the pane, and `run` passes through the first half of it. */
const line = createMachine(
  {
    id: "line",
    context: { owner: "nobody" },
    initial: "idle",
    states: {
      idle: {
        on: {
          run: [
            { guard: "isBroken", target: "s0" },
            {
              target: "s1",
              actions: [
                assign({ owner: markup }),
                sendTo(({ self }) => nodeOf(self).actor("lamp").ref, {
                  type: "press",
                }),
              ],
            },
          ],
        },
      },
      ...Object.fromEntries(Array.from({ length: 16 }, (_, n) => {
        const next = `s${(n + 1) % 16}`;
        return [`s${n}`, n < 7 ? { always: next } : { on: { next } }];
      })),
    },
  },
  { guards: { isBroken: () => false } },
);

Deno.test(
  inTurn({ name: "the details of a recent event", ignore }),
  async (test) => {
    await using shown = await startInspectedNode({
      ...clusterSettings(),
      recent_events: true,
    });
    const actor = shown.node.spawn("line", line);
    shown.node.spawn("lamp", lamp).send({ type: "dusk" });
    await using visit = await browser.visit(
      `${shown.loginAddress}&view=recent`,
    );
    const { page } = visit, view = recentOf(page);

    await test.step("the page says how to turn them on, and does it", async () => {
      await view.getByRole("button", { name: /dusk/ }).click();
      await detailOf(page).getByText("recent_details: true").waitFor();
      await visit.screenshot("recent-without-details");
      const button = view.getByRole("button", { name: "Keep details" });
      await button.click();
      await button.waitFor({ state: "detached" });
      await actor.ask({ type: "run", id: "TX417" }, patiently);
    });

    await test.step("a search without a match says why, or shows another letter case", async () => {
      await view.getByRole("searchbox").fill("TX4");
      await view.getByText("finds whole words").waitFor();
      await view.getByRole("searchbox").fill("tx417");
      await view.getByText("another letter case").waitFor();
      await waitForRows(view, [
        'line on shown run {"id":"TX417"} idle → s7',
        "line on shown press sent to lamp",
      ]);
    });

    await test.step("a click lists changes and sends, and brings the way into view", async () => {
      await view.locator(".recent-row").first().click();
      await detailOf(page).waitFor();
      await using phone = await browser.visit(page.url(), {
        device: "phone",
        theme: "dark",
        expectedErrors: /401/,
      });
      await logIn(phone.page, reader);
      for (
        const [device, each] of [["desktop", visit], ["phone", phone]] as const
      ) {
        const detail = detailOf(each.page);
        const lines =
          (await detail.getByRole("list", { name: "Details" }).innerText())
            .split(
              "\n",
            );
        assert.deepEqual(lines.slice(1), [
          "false: isBroken",
          `changed: owner: "nobody" → "${markup}"`,
          "sent: press to lamp",
        ]);
        await detail.locator(".chart-label.skipped").waitFor();
        await eventually(async () => {
          const pane = (await detail.locator(".chart").boundingBox())!;
          const labels = await detail.locator(
            ".chart-label:is(.taken, .skipped)",
          )
            .all();
          assert.equal(labels.length, 8);
          for (const label of labels) {
            const { y, height } = (await label.boundingBox())!;
            assert(y >= pane.y && y + height <= pane.y + pane.height);
          }
        });
        assert.equal(await overflowPx(each.page), 0);
        assert.deepEqual(await violations(each.page, device), []);
        await each.screenshot(`recent-details-${device}`);
      }
    });
  },
);
