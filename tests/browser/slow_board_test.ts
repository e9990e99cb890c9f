import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { fileURLToPath } from "node:url";
import { launchChromium } from "../support/browser/browser.ts";
import { nginxBlockIn, startNginx } from "../support/browser/nginx.ts";
import { replicated } from "../support/browser/replicas.ts";
import { slowLinkTo } from "../support/browser/slow_link.ts";
import { bundled } from "../support/bundled.ts";
import { eventually } from "../support/eventually.ts";
import { freePort } from "../support/free_port.ts";
import { needs } from "../support/needs.ts";
import { someOf } from "../support/sim_scenario.ts";
import { inSoak } from "../support/soak.ts";

const pathOf = (path: string): string =>
  fileURLToPath(new URL(path, import.meta.url));

/** Once it has its board, it edits four times a second without waiting, and every fourth time with `ask`. */
const editor =
  `<!doctype html><title>Board</title><link rel="icon" href="data:,"><script type="module">
  import { connect } from "/client.js";
  const key = location.search.slice(1), headers = () => ({ authorization: token });
  const board = connect("/api", { headers, ...key === "batches" && { WebSocket: false } }).actor("board", key);
  Object.assign(window, { board, token: "1", calls: [], failures: [] });
  const fail = (error) => failures.push(error.code + ": " + error.message);
  board.subscribe({ error: fail });
  await board.waitFor(() => true, { timeoutMs: 120_000 });
  window.editing = setInterval(() => {
    const n = calls.length + 1, edit = { type: "edit", n };
    const check = ({ edits, notes }) => edits.includes(n) && notes.length === 700 || failures.push("wrong answer " + n);
    calls.push((n % 4 ? board.send(edit) : board.ask(edit).then(check)).catch(fail));
  }, 250);
</script>`;

/** Starts two replicas behind nginx. */
async function startSite(made: AsyncDisposableStack) {
  const folder = made.adopt(
    await Deno.makeTempDir(),
    (path) => Deno.remove(path, { recursive: true }),
  );
  Deno.writeTextFileSync(`${folder}/index.html`, editor);
  execFileSync(Deno.execPath(), [
    "bundle",
    "--quiet",
    "--minify",
    "--platform=browser",
    `--output=${folder}/client.js`,
    pathOf("../../src/client/mod.ts"),
  ]);
  const ports = [freePort(), freePort()], front = freePort();
  const names = ["a@127.0.0.1", "b@127.0.0.1"], epmd = `${freePort()}`;
  async function start(at: number): Promise<Deno.ChildProcess> {
    const program = bundled("tests/support/browser/board_replica.ts"),
      port = ports[at]!;
    const args = [
      "run",
      "-A",
      program,
      folder,
      `${port}`,
      epmd,
      names[at]!,
      names[1 - at]!,
    ];
    const replica = made.use(
      new Deno.Command(Deno.execPath(), { args }).spawn(),
    );
    await eventually(async () =>
      (await Deno.connect({ hostname: "127.0.0.1", port })).close()
    );
    return replica;
  }
  const replicas = [await start(0), await start(1)];
  const advised = nginxBlockIn("docs/guides/browser.md")
    .replace(/:300([12])/g, (_, n) => `:${ports[n - 1]}`)
    .replace("listen 8080;", `listen 127.0.0.1:${front}; root ${folder};`);
  made.use(
    await startNginx(
      `types { text/html html; text/javascript js; } ${advised}`,
      front,
    ),
  );
  return { folder, front, replicas, start };
}

Deno.test(
  inSoak({
    name:
      "at 400 kbit/s, tabs edit boards of 700 kB through a new token and a rolling restart, and each edit counts once",
    ignore: needs("chromium", "nginx"),
  }, replicated.includes("slow board")),
  async () => {
    await using made = new AsyncDisposableStack();
    const { folder, front, replicas, start } = await startSite(made);
    for (const n of "12") Deno.writeTextFileSync(`${folder}/token${n}`, "");
    const context = await made.use(await launchChromium()).newContext();
    context.setDefaultTimeout(120_000);
    const transports = someOf("slow board", ["socket", "batches"]);
    const tabs = await Promise.all(transports.map(async (key) => {
      const link = made.use(await slowLinkTo(front, 400)),
        page = await context.newPage(),
        sockets: unknown[] = [];
      page.on("websocket", (socket) => sockets.push(socket));
      await page.goto(`http://127.0.0.1:${link.port}/?${key}`);
      return { key, page, sockets };
    }));
    /** Waits until each tab shows eight edits from after this moment. */
    const edited = () =>
      Promise.all(tabs.map(async ({ page }) => {
        const count = await page.evaluate("calls.length + 8");
        await page.waitForFunction(
          `failures.length || board.getSnapshot()?.edits.length >= ${count}`,
          undefined,
          { polling: 100 },
        );
        assert.deepEqual(await page.evaluate("failures"), []);
      }));
    await edited();

    for (const { page } of tabs) await page.evaluate(`token = "2"`);
    await edited();
    Deno.removeSync(`${folder}/token1`);
    await edited();

    for (const [at, replica] of replicas.entries()) {
      replica.kill("SIGTERM");
      assert.equal((await replica.status).code, 0);
      await start(at);
      await edited();
    }

    for (const { key, page, sockets } of tabs) {
      const length: number = await page.evaluate(
        "clearInterval(editing), Promise.all(calls).then(() => calls.length)",
      );
      assert.deepEqual(await page.evaluate("failures"), []);
      await eventually(async () =>
        assert.deepEqual(
          await page.evaluate("board.getSnapshot().edits"),
          Array.from({ length }, (_, at) => at + 1),
        )
      );
      assert.equal(sockets.length > 1, key === "socket");
    }
  },
);
