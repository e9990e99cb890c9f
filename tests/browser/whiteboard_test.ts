/**
 * docs/examples/whiteboard in Chromium: as one command on SQLite, and as three nodes on PostgreSQL.
 *
 * @module
 */
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import type { Browser, Locator, Page } from "playwright-core";
import { documents } from "../architecture/documents.ts";
import { root } from "../architecture/source.ts";
import {
  chromiumOn,
  fetchForBundle,
  look,
  startBalancer,
  startExample,
} from "../support/browser/example_host.ts";
import { eventually } from "../support/eventually.ts";
import { needs } from "../support/needs.ts";
import { loneHost, type RunningProcess } from "../support/netns.ts";
import { patienceMs } from "../support/node_process.ts";
import { PostgresServer } from "../support/postgres.ts";
import { oldBrowser } from "../support/browser/old_browser.ts";
import { inSoak } from "../support/soak.ts";
import { inFullRun } from "../support/sim_scenario.ts";

const path = "docs/examples/whiteboard/main.ts";
const main = fileURLToPath(new URL(path, root));
const script = main.replace("main.ts", "page/main.tsx");
const errors: Error[] = [];

Deno.test({
  name: "two users share a whiteboard, which SQLite keeps across a restart",
  ignore: needs("chromium", "ip", "curl"),
}, async (t) => {
  const readme = documents().find(({ path }) => path === "README.md")!;
  assert(readme.text.includes(`deno run -A ${path}`));
  await using made = new AsyncDisposableStack();
  fetchForBundle(script);
  const cwd = made.adopt(
    await Deno.makeTempDir(),
    (folder) => Deno.remove(folder, { recursive: true }),
  );
  const host = made.use(await loneHost());
  const node = await startExample(host, main, { cwd });
  const browser = made.use(await chromiumOn(host, made));
  const board = "<b>Plan</b> & ü/?#", other = "<i>Ω</i> 2";
  const one = await enter(browser, "User 1", board);
  const two = await enter(browser, other, board);
  const markup = `<img src=x onerror="throw 1">`;

  await t.step("each sees the other, and the other's cursor", async () => {
    await expectPeople(one, ["User 1 (you)", other]);
    await expectPeople(two, ["User 1", `${other} (you)`]);
    assert.equal(await one.getByRole("heading").textContent(), board);
    await two.mouse.move(700, 500);
    await expectPlace(one.locator(".cursor", { hasText: other }), 700, 500);
    assert.equal(await two.locator(".cursor", { hasText: other }).count(), 0);
  });

  await t.step("a mouse adds, drags and colours a note", async () => {
    await one.mouse.dblclick(40, 100);
    await one.keyboard.type(markup);
    await expectTexts(two, [markup]);
    await one.mouse.move(140, 110);
    await one.mouse.down();
    await one.mouse.move(160, 170, { steps: 5 });
    await one.mouse.up();
    await one.getByRole("button", { name: "Make it green" }).click();
    await expectPlace(two.locator(".note.green"), 60, 160);
    // A click that slips a little still goes to the text.
    await one.mouse.move(140, 200);
    await one.mouse.down();
    await one.mouse.move(142, 200);
    await one.mouse.up();
    await one.locator("textarea:focus").waitFor();
    await look(one, "whiteboard");
  });

  await t.step("a finger drags it", async () => {
    const input = await two.context().newCDPSession(two);
    for (
      const [type, y] of [
        ["Start", 210],
        ["Move", 240],
        ["Move", 260],
        ["End"],
      ] as const
    ) {
      await input.send("Input.dispatchTouchEvent", {
        type: `touch${type}`,
        touchPoints: y ? [{ x: 100, y }] : [],
      });
    }
    await expectPlace(one.locator(".note"), 60, 210);
  });

  await t.step("a keyboard adds, moves, colours and deletes one", async () => {
    await two.getByRole("button", { name: "Add note" }).press("Enter");
    await two.keyboard.type("keys");
    await expectTexts(one, [markup, "keys"]);
    const { x, y } = (await one.locator(".note").last().boundingBox())!;
    await press(two, "Shift+Tab", "ArrowRight", "ArrowDown", "ArrowDown");
    await press(two, "Tab", "Tab", "Tab", "Tab", "Enter");
    await expectPlace(one.locator(".note.blue"), x + 20, y + 40);
    await press(two, "Tab", "Tab", "Tab", "Enter");
    await two.locator("section:focus").waitFor();
    await expectTexts(one, [markup]);
  });

  await t.step("typing that crosses on its way is kept whole", async () => {
    // The other's edit leaves a caret between the same letters.
    const field = two.getByRole("textbox");
    await one.getByRole("textbox").fill("mn");
    await expectTexts(two, ["mn"]);
    await field.press("Home");
    await field.press("ArrowRight");
    for (const [text, caret] of [["mn!", 1], ["> mn!", 3]] as const) {
      await one.getByRole("textbox").fill(text);
      await expectTexts(two, [text]);
      assert.equal(
        await field.evaluate((it) => Object(it).selectionStart),
        caret,
      );
    }
    await one.getByRole("textbox").fill("a");
    await expectTexts(two, ["a"]);
    await two.getByText("User 1 is typing").waitFor({ state: "detached" });
    for (const page of [one, two]) {
      await page.getByRole("textbox").press("Home");
    }
    await whilePaused(node, () =>
      Promise.all([
        one.keyboard.type("first "),
        two.keyboard.type("second "),
      ]));
    await Promise.all([one.keyboard.type("and "), two.keyboard.type("and ")]);
    for (const page of [one, two]) {
      await expectTexts(page, ["first and a", "second and a"]);
    }
  });

  await t.step("who joins another's typing continues in a copy", async () => {
    await one.mouse.dblclick(600, 100);
    await one.keyboard.type("z");
    await expectTexts(two, ["first and a", "second and a", "z"]);
    await two.getByRole("textbox").last().press("End");
    // Each key holds the note for three seconds, however slow the other page is.
    let isTyping = true;
    const typing = (async () => {
      for (; isTyping; await sleep(100)) await press(one, "!", "Backspace");
    })();
    try {
      await two.locator(".note.busy").last().waitFor();
      await look(two, "whiteboard-typing");
      await two.keyboard.type("xy");
    } finally {
      isTyping = false;
      await typing;
    }
    await eventually(async () =>
      assert.match((await texts(one)).join(), /,z,zxy!?$/)
    );
  });

  await t.step("two windows with one name keep both texts", async () => {
    const first = await enter(browser, "Twin", "twins");
    const second = await enter(browser, "Twin", "twins");
    await add(first, "-");
    await expectTexts(second, ["-"]);
    await second.getByText("Twin is typing").waitFor({ state: "detached" });
    await second.getByRole("textbox").press("Home");
    await whilePaused(node, () =>
      Promise.all([
        first.keyboard.type("abcdefghij"),
        second.keyboard.type("0123456789"),
      ]));
    for (const page of [first, second]) {
      await expectTexts(page, ["-abcdefghij", "0123456789-"]);
    }
    for (const page of [first, second]) await page.close();
  });

  await t.step(
    "a deletion takes no text that its user hasn't seen",
    async () => {
      const writer = await enter(browser, "Writer", "deletions");
      const deleter = await enter(browser, "Deleter", "deletions");
      const remove = async (): Promise<void> => {
        await deleter.getByRole("textbox").focus();
        await deleter.getByRole("button", { name: "Delete" }).click();
        await expectTexts(deleter, []);
      };
      await writer.mouse.dblclick(40, 100);
      await writer.keyboard.type("a");
      await writer.getByRole("button", { name: "Make it green" }).click();
      await deleter.locator(".note.green").waitFor();
      await writer.getByRole("textbox").press("End");

      await whileOffline(writer, async () => {
        await writer.keyboard.type("bc");
        await remove();
        await eventually(async () => assert(await mayLeave(deleter)));
      });
      for (const page of [deleter, writer]) await expectTexts(page, ["abc"]);
      // Playwright scrolls the board if it has to repeat a click.
      await deleter.evaluate(
        'document.querySelectorAll("*").forEach((each) => each.scrollTo(0, 0))',
      );
      await expectPlace(deleter.locator(".note.green"), 40, 100);

      await deleter.getByText("is typing").waitFor({ state: "detached" });
      await whileOffline(deleter, async () => {
        await remove();
        await writer.keyboard.type("d");
        await eventually(async () => assert(await mayLeave(writer)));
      });
      for (const page of [deleter, writer]) await expectTexts(page, ["abcd"]);

      await remove();
      await expectTexts(writer, []);
      for (const page of [writer, deleter]) await page.close();
    },
  );

  await t.step("a user is typing in one note at a time", async () => {
    const writer = await enter(browser, "Writer", "typing");
    const reader = await enter(browser, "Reader", "typing");
    // A slow test could miss labels that last three seconds, so the page counts them. A cursor would cover the text.
    await reader.evaluate(`
      globalThis.most = 0;
      new MutationObserver(() => {
        most = Math.max(most, document.querySelectorAll(".busy, .cursor").length);
      }).observe(document.body, { subtree: true, childList: true, characterData: true })`);
    for (const [at, text] of ["one", "two", "three"].entries()) {
      await writer.mouse.dblclick(30 + 60 * at, 110 + 190 * at);
      await writer.keyboard.type(text);
    }
    await expectTexts(reader, ["one", "two", "three"]);
    assert.equal(await reader.evaluate("most"), 1);
    await look(reader, "whiteboard-one-label");
    for (const page of [writer, reader]) await page.close();
  });

  await t.step("bad events are refused, and a board has a limit", async () => {
    const id = crypto.randomUUID();
    const create = { type: "add", id, x: 0, y: 0, colour: "pink" };
    const write = { type: "write", id, text: "", before: "", copyId: id };
    for (
      const [status, event, key = "full", user = "name=a"] of [
        [200, create],
        [200, write],
        [200, { type: "move", id: crypto.randomUUID(), x: 0, y: 0 }], // adds nothing
        [400, { ...create, id: "constructor" }],
        [400, { ...create, x: -1 }],
        [400, { ...create, colour: "red" }],
        [400, { ...create, by: "User 1" }],
        [400, { ...write, text: "x".repeat(281) }],
        [400, { type: "point", x: 1e9, y: 0 }],
        [403, { type: "located", node: "x" }],
        [403, create, "x".repeat(41)],
        [401, create, "full", "name=%00"],
      ] as [number, object, string?, string?][]
    ) {
      assert.deepEqual(
        await post(one, key, user, [event]),
        [status],
        JSON.stringify(event),
      );
    }
    const more = Array.from(
      { length: 200 },
      () => ({ ...create, id: crypto.randomUUID() }),
    );
    const copy = { ...write, before: null, copyId: crypto.randomUUID() };
    assert.deepEqual(
      await post(one, "full", "name=b", [...more, copy]),
      [...Array(199).fill(200), 409, 409],
    );
    const late = await enter(browser, "Late", "full");
    await late.locator(".note").nth(199).waitFor();
    await late.mouse.dblclick(700, 400);
    await late.getByRole("alert").getByText("The board is full").waitFor();
    await look(late, "whiteboard-full");
    await late.close();
  });

  await t.step("a name that the server would refuse isn't used", async () => {
    const page = await browser.newPage();
    page.setDefaultTimeout(patienceMs);
    await page.goto("http://127.0.0.1:3000");
    await page.getByLabel("Board").fill("  ");
    await page.getByLabel("Your name").fill("a\tb");
    assert.equal(await page.locator("input:invalid").count(), 2);
    // The links to boards pass the form by.
    await page.getByRole("link", { name: board }).click();
    await page.getByText(/Guest \d+ \(you\)/).waitFor();
    await page.close();
  });

  // In the gate, serve/optimistic_test.ts keeps edits through a long outage, and a step above takes pages offline.
  await t.step({
    ...inFullRun("the edits of two users outlast 45 s offline"),
    async fn() {
      const pages = [
        await enter(browser, "A", "tunnel"),
        await enter(browser, "B", "tunnel"),
      ];
      // Chromium's offline mode lets open connections live, so the packets are dropped instead.
      const rule = [
        "pref",
        "1",
        "ipproto",
        "tcp",
        "dport",
        "3000",
        "blackhole",
      ];
      await host.run(["ip", "rule", "add", "pref", "2", "lookup", "local"]);
      await host.run(["ip", "rule", "del", "pref", "0"]);
      await host.run(["ip", "rule", "add", ...rule]);
      try {
        for (const [at, page] of pages.entries()) {
          await add(page, `early ${at}`);
        }
        await sleep(45_000);
        for (const [at, page] of pages.entries()) {
          await page.getByText("Connecting…").waitFor();
          await add(page, `late ${at}`);
          assert.deepEqual(await texts(page), [`early ${at}`, `late ${at}`]);
          assert.equal(await mayLeave(page), false);
        }
      } finally {
        await host.run(["ip", "rule", "del", ...rule]);
      }
      pages.push(await enter(browser, "C", "tunnel"));
      for (const page of pages) {
        await expectTexts(page, ["early 0", "early 1", "late 0", "late 1"]);
        await eventually(async () => assert(await mayLeave(page)));
        assert.equal(await page.getByRole("alert").textContent(), "");
      }
      for (const page of pages) await page.close();
    },
  });

  await t.step("after a restart, the boards are listed and whole", async () => {
    await add(one, "last");
    await eventually(async () => assert((await texts(two)).includes("last")));
    const before = await texts(two);
    await stop(node);
    await startExample(host, main, { cwd });
    await one.getByRole("link", { name: "All boards" }).click();
    await one.getByRole("link", { name: "full 200 notes" }).waitFor();
    await look(one, "whiteboard-list");
    await one.getByRole("link", { name: `${board} ${before.length} notes` })
      .click();
    await expectTexts(one, before);
    await add(one, "again");
    await expectTexts(two, [...before, "again"]);
  });
  assert.deepEqual(errors, []);
});

// In the gate, game_test.ts replaces the nodes of a page, and hostile/saved_hosts_test.ts kills one that saves to PostgreSQL.
Deno.test(
  inSoak({
    name: "a whiteboard on three nodes survives their replacement, and a kill",
    ignore: needs("chromium", "ip", "curl", "postgres"),
  }),
  async (t) => {
    await using made = new AsyncDisposableStack();
    fetchForBundle(script);
    const postgres = made.use(await PostgresServer.start());
    const DATABASE_URL = await postgres.newSchema(postgres.folder);
    const host = made.use(await loneHost());
    const ports = ["3001", "3002", "3003", "3004", "3005", "3006"];
    const nodes = new Map<string, RunningProcess>();
    async function start(PORT: string): Promise<void> {
      nodes.set(
        PORT,
        await startExample(host, main, { env: { PORT, DATABASE_URL } }),
      );
    }
    await startBalancer(host, ports);
    await Promise.all(ports.slice(0, 3).map(start));
    const browser = made.use(await chromiumOn(host, made));
    const one = await enter(browser, "User 1", "Plan");
    const two = await enter(browser, "User 2", "Plan");
    const portOfBoard = async () =>
      /\d+/.exec((await one.getByText("Runs on").textContent())!)![0];
    const written: string[] = [];

    await t.step("a rolling restart loses no note and no user", async () => {
      let isRestarting = true;
      async function restart(): Promise<void> {
        for (const at of [0, 1, 2]) {
          await start(ports[3 + at]!);
          await stop(nodes.get(ports[at]!)!);
        }
      }
      async function work(page: Page, prefix: string): Promise<void> {
        for (let count = 0; isRestarting && count < 90; count++) {
          await add(page, prefix + count);
          written.push(prefix + count);
          assert.equal(await page.getByRole("listitem").count(), 2);
          assert.equal(await page.getByRole("alert").textContent(), "");
          await sleep(600);
        }
      }
      await expectPeople(one, ["User 1 (you)", "User 2"]);
      await Promise.all([
        restart().finally(() => isRestarting = false),
        work(one, "a"),
        work(two, "b"),
      ]);
      assert(written.length > 3);
      for (const page of [one, two]) {
        await expectTexts(page, written);
        await page.getByText(/Runs on node-300[456]/).waitFor();
      }
    });

    await t.step(
      "a kill loses about a second, and presence is right",
      async () => {
        const three = await enter(browser, "User 3", "Plan");
        await add(one, "moving");
        await expectTexts(two, [...written, "moving"]);
        const note = two.locator(".note").last();
        const left = async () =>
          parseInt((await note.getAttribute("style"))!.split("left:")[1]!);
        const port = await portOfBoard(),
          seen: { x: number; atMs: number }[] = [];
        await one.keyboard.press("Shift+Tab");
        // Longer than the loss that is allowed below.
        for (let x = await left(); seen.length < 30; await sleep(200)) {
          x += 20;
          await one.keyboard.press("ArrowRight");
          await eventually(async () => assert.equal(await left(), x));
          seen.push({ x, atMs: performance.now() });
          if (seen.length === 30) nodes.get(port)!.kill("SIGKILL");
        }
        await three.close();
        await eventually(async () =>
          assert.notEqual(await portOfBoard(), port)
        );
        await expectPeople(one, ["User 1 (you)", "User 2"]);
        await expectPeople(two, ["User 1", "User 2 (you)"]);
        await expectTexts(two, [...written, "moving"]);
        const kept = await left(), last = seen.at(-1)!;
        const lostMs = last.atMs -
          (seen.find(({ x }) => x > kept) ?? last).atMs;
        console.log(`The kill lost ${Math.round(lostMs)} ms of moves`);
        // A busy machine delays writes. tests/keyed/saved checks the exact limit, in simulated time.
        assert(lostMs < 4_000);
        await add(two, "after");
        await expectTexts(one, [...written, "moving", "after"]);
      },
    );
    assert.deepEqual(errors, []);
  },
);

async function enter(browser: Browser, user: string, board: string) {
  const page = await browser.newPage({
    viewport: { width: 1_100, height: 780 },
    hasTouch: true,
  });
  await page.addInitScript(oldBrowser);
  await page.addInitScript(holdableSockets);
  page.on("pageerror", (error) => errors.push(error));
  page.setDefaultTimeout(patienceMs);
  await page.goto("http://127.0.0.1:3000");
  await page.getByLabel("Your name").fill(user);
  await page.getByLabel("Board").fill(board);
  await page.getByRole("button", { name: "Open" }).click();
  await page.getByText("Runs on").waitFor();
  return page;
}

/** Chromium's offline mode lets open connections live. So while `held` is a list, a page's sockets leave their traffic in it. */
const holdableSockets = `
  const later = (act) => globalThis.held ? held.push(act) : act();
  globalThis.WebSocket = class extends WebSocket {
    constructor(...given) {
      super(...given);
      this.addEventListener("message", (event) => {
        if (!globalThis.held) return;
        event.stopImmediatePropagation();
        later(() => this.dispatchEvent(new MessageEvent("message", { data: event.data })));
      });
    }
    send(data) {
      later(() => super.send(data));
    }
  }`;

async function whileOffline(
  page: Page,
  act: () => Promise<void>,
): Promise<void> {
  await page.context().setOffline(true);
  await page.evaluate("globalThis.held = []");
  await act();
  await page.context().setOffline(false);
  await page.evaluate(
    "const all = held; held = undefined; all.forEach((act) => act())",
  );
}

async function whilePaused(
  node: RunningProcess,
  act: () => Promise<unknown>,
): Promise<void> {
  node.kill("SIGSTOP");
  try {
    await act();
  } finally {
    node.kill("SIGCONT");
  }
}

async function stop(node: RunningProcess): Promise<void> {
  node.kill("SIGTERM");
  assert.equal((await node.status).code, 0, node.lines.join("\n"));
}

async function add(page: Page, text: string): Promise<void> {
  await page.getByRole("button", { name: "Add note" }).click();
  await page.keyboard.type(text);
}

async function press(page: Page, ...keys: string[]): Promise<void> {
  for (const key of keys) await page.keyboard.press(key);
}

/** Sends the events as another program would, and returns the status of each answer. */
function post(page: Page, key: string, user: string, events: object[]) {
  return page.evaluate(async ({ key, user, events }) => {
    const statuses = [];
    for (const event of events) {
      const response = await fetch("/api/send", {
        method: "POST",
        headers: { "content-type": "application/json", "x-user": user },
        body: JSON.stringify({ type: "board", key, event }),
      });
      await response.text();
      statuses.push(response.status);
    }
    return statuses;
  }, { key, user, events });
}

function mayLeave(page: Page): Promise<boolean> {
  return page.evaluate(() =>
    dispatchEvent(new Event("beforeunload", { cancelable: true }))
  );
}

function texts(page: Page): Promise<string[]> {
  return page.evaluate(
    `[...document.querySelectorAll("textarea")].map((it) => it.value).sort()`,
  );
}

function expectTexts(page: Page, expected: string[]): Promise<void> {
  return eventually(async () =>
    assert.deepEqual(await texts(page), expected.toSorted())
  );
}

function expectPeople(page: Page, expected: string[]): Promise<void> {
  return eventually(async () => {
    const shown = await page.getByRole("listitem").allTextContents();
    assert.deepEqual(shown.sort(), expected.toSorted());
  });
}

function expectPlace(element: Locator, x: number, y: number): Promise<void> {
  return eventually(async () => {
    const box = (await element.boundingBox())!;
    assert.deepEqual([box.x, box.y], [x, y]);
  });
}
