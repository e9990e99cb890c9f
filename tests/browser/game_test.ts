/**
 * The game of docs/guides/keyed.md. Its nodes, a balancer and Chromium share a network namespace.
 *
 * @module
 */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import type { Page } from "playwright-core";
import { overflowPx, violations } from "../support/browser/accessibility.ts";
import { launchChromium, whereIsChromium } from "../support/browser/browser.ts";
import { resize } from "../support/browser/page.ts";
import { eventually } from "../support/eventually.ts";
import { needs } from "../support/needs.ts";
import { type Host, loneHost } from "../support/netns.ts";
import { patienceMs } from "../support/node_process.ts";

const pathOf = (path: string) => fileURLToPath(new URL(path, import.meta.url));
const game = pathOf("../../docs/examples/game/");

Deno.test({
  name: "a game goes on while each of its three nodes is replaced",
  ignore: needs("chromium", "ip", "curl"),
}, async (t) => {
  await using made = new AsyncDisposableStack();
  // Fetches the bundler and the page's packages, which the host can't.
  execFileSync(Deno.execPath(), [
    "bundle",
    "--quiet",
    "--platform=browser",
    "page.tsx",
  ], { cwd: game, stdio: "ignore" });
  const host = made.use(await loneHost());
  const ports = ["3001", "3002", "3003", "3004", "3005", "3006"];
  await host.spawn([
    Deno.execPath(),
    "run",
    "--allow-net",
    pathOf("../support/browser/round_robin.ts"),
    "3000",
    ...ports,
  ])
    .waitFor(/^listening$/);
  const first = await Promise.all(
    ports.slice(0, 3).map((port) => startNode(host, port)),
  );

  const browser = made.use(await chromiumOn(host, made));
  const errors: Error[] = [], withSockets = new Set<Page>();
  async function open(): Promise<Page> {
    const page = await browser.newPage();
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
    await look(guest, "lobby");
    await look(ada, "room");
  });

  await t.step("a rolling restart loses no move and no player", async () => {
    let steps = 0, isRestarting = true;
    async function restart(): Promise<void> {
      for (const [at, node] of first.entries()) {
        await startNode(host, ports[3 + at]!);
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

/** Resolves once the node is ready. */
async function startNode(host: Host, PORT: string) {
  const node = host.spawn([Deno.execPath(), "run", "-A", `${game}main.ts`], {
    env: { PORT },
  });
  await eventually(async () =>
    void await host.run([
      ...[
        "curl",
        "--fail",
        "--silent",
        "--noproxy",
        "*",
        "--retry",
        "10",
        "--retry-delay",
        "1",
        "--retry-all-errors",
      ],
      `http://127.0.0.1:${PORT}/readyz`,
    ])
  );
  return node;
}

/** Playwright talks to the browser through pipes, so it needn't be on the same host. */
async function chromiumOn(host: Host, made: AsyncDisposableStack) {
  const script = made.adopt(await Deno.makeTempFile(), Deno.remove);
  await Deno.writeTextFile(
    script,
    `#!/bin/sh\nexec ip netns exec ${host.name} ${whereIsChromium()} "$@"\n`,
    { mode: 0o700 },
  );
  return await launchChromium(script);
}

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

/** Checks the page on a dark phone and on a desk. With `ROOKERY_SCREENSHOTS=folder`, saves its pictures. */
async function look(page: Page, name: string): Promise<void> {
  const folder = Deno.env.get("ROOKERY_SCREENSHOTS");
  for (
    const [colorScheme, width] of [["dark", 390], ["light", 1_100]] as const
  ) {
    await page.emulateMedia({ colorScheme });
    await resize(page, width, 780);
    assert.deepEqual(await violations(page, name), []);
    assert.equal(await overflowPx(page), 0);
    if (folder) {
      await page.screenshot({
        path: `${folder}/game-${name}-${colorScheme}.png`,
      });
    }
  }
}
