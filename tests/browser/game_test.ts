/**
 * The game of docs/guides/keyed.md. Its nodes, a balancer and Chromium share a network namespace.
 *
 * @module
 */
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import type { Page } from "playwright-core";
import {
  chromiumOn,
  fetchForBundle,
  look,
  startBalancer,
  startExample,
} from "../support/browser/example_host.ts";
import { eventually } from "../support/eventually.ts";
import { needs } from "../support/needs.ts";
import { loneHost } from "../support/netns.ts";
import { patienceMs } from "../support/node_process.ts";
import { oldBrowser } from "../support/browser/old_browser.ts";
import { isFullRun } from "../support/sim_scenario.ts";

const game = fileURLToPath(
  new URL("../../docs/examples/game/", import.meta.url),
);

Deno.test({
  name: "a game goes on while each of its nodes is replaced",
  ignore: needs("chromium", "ip", "curl"),
}, async (t) => {
  await using made = new AsyncDisposableStack();
  fetchForBundle(`${game}page.tsx`);
  const host = made.use(await loneHost());
  const ports = ["3001", "3002", "3003", "3004", "3005", "3006"];
  await startBalancer(host, ports);
  const startNode = (PORT: string) =>
    startExample(host, `${game}main.ts`, { env: { PORT } });
  const first = await Promise.all(
    ports.slice(0, isFullRun ? 3 : 2).map(startNode),
  );

  const browser = made.use(await chromiumOn(host, made));
  const errors: Error[] = [], withSockets = new Set<Page>();
  async function open(): Promise<Page> {
    const page = await browser.newPage();
    await page.addInitScript(oldBrowser);
    page.on("pageerror", (error) => errors.push(error));
    page.on("websocket", (socket) =>
      socket.on("framesent", ({ payload }) => {
        if (payload.includes("direction")) withSockets.add(page);
      }));
    page.setDefaultTimeout(patienceMs);
    await page.goto("http://127.0.0.1:3000");
    return page;
  }
  const [ada, bob, guest] = [await open(), await open(), await open()];
  const listed = (players: number) =>
    guest.getByText(`Join hall ${players} playing`).waitFor();

  await t.step("players meet through the lobby", async () => {
    await guest.getByText("Nobody is playing yet").waitFor();
    await ada.getByLabel("Your name").fill("ada");
    await ada.getByRole("button", { name: "Play" }).click();
    await bob.getByLabel("Your name").fill("bob");
    await bob.getByLabel("Room").fill("other");
    await bob.getByRole("button", { name: "Join hall" }).click();
    await listed(2);
    for (const page of [ada, bob]) await expectSteps(page, { ada: 0, bob: 0 });
    await ada.getByText(/Runs on game-300[123]@/).waitFor();
    await look(guest, "game-lobby");
    await look(ada, "game-room");
  });

  await t.step("a rolling restart loses no move and no player", async () => {
    let steps = 0, isRestarting = true;
    async function restart(): Promise<void> {
      for (const [at, node] of first.entries()) {
        await startNode(ports[3 + at]!);
        node.kill("SIGTERM");
        assert.equal((await node.status).code, 0, node.lines.join("\n"));
      }
    }
    async function play(): Promise<void> {
      for (; isRestarting; steps++) {
        await ada.keyboard.press("ArrowRight");
        await bob.keyboard.press("ArrowUp");
        await sleep(150);
      }
    }
    await Promise.all([restart().finally(() => isRestarting = false), play()]);
    assert(steps > 3);
    await bob.getByRole("button", { name: "Move left" }).click();
    // A player who had left for a moment would have started again at 0.
    for (const page of [ada, bob]) {
      await expectSteps(page, { ada: steps, bob: steps + 1 });
      await page.getByText(/Runs on game-300[456]@/).waitFor();
      assert(withSockets.has(page));
    }
    await listed(2);
  });

  await t.step(
    "a player who closes the page leaves the room and the lobby's count",
    async () => {
      await bob.close();
      await ada.getByText("bob:").waitFor({ state: "detached" });
      await listed(1);
    },
  );
  assert.deepEqual(errors, []);
});

function expectSteps(
  page: Page,
  expected: Record<string, number>,
): Promise<void> {
  return eventually(async () => {
    const rows = await page.getByRole("listitem").allTextContents();
    const shown = rows.map((
      row,
    ) => [row.split(":")[0], Number(row.split(" ").at(-1))]);
    assert.deepEqual(Object.fromEntries(shown), expected);
  });
}
