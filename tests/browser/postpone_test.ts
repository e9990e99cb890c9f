// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { startNode } from "rookery";
import { serve } from "rookery/serve";
import { shop } from "../postpone/pages.ts";
import { launchChromium, noBrowser } from "../support/browser/browser.ts";
import { eventually } from "../support/eventually.ts";
import { needs, whereIs } from "../support/needs.ts";
import { patienceMs } from "../support/node_process.ts";
import { someOf } from "../support/sim_scenario.ts";

const html = `<!doctype html><p id="sold"></p><p id="answers"></p>
<script type="module">
  import { connect, optimistic, postpone, reply } from "/client.js";
  const show = (id, text) => document.getElementById(id).textContent += text + ";";
  const actor = connect("/api").actor("shop", "1"), stop = new AbortController();
  const store = optimistic(actor, ({ sold }, { item }) => ({ sold: sold + item }));
  let last;
  store.subscribe((view) => view && view.sold !== last && show("sold", last = view.sold));
  window.buy = (item, options) => void actor.ask({ type: "buy", item }, { timeoutMs: ${patienceMs}, ...options })
    .then((answer) => show("answers", answer), (error) => show("answers", error.name));
  Object.assign(window, { actor, store, stopping: stop, exported: [typeof postpone.guard, typeof reply] });
</script>`;

/** Serves the page and a durable shop. `options` are those of `serve`. */
async function startShop(made: AsyncDisposableStack, options: object) {
  const { stdout: script } = await new Deno.Command(Deno.execPath(), {
    args: [
      ...["bundle", "--quiet", "--platform=browser"],
      fileURLToPath(new URL("../../src/client/mod.ts", import.meta.url)),
    ],
    stderr: "inherit",
  }).output();
  const folder = made.adopt(
    await Deno.makeTempDir(),
    (path) => Deno.remove(path, { recursive: true }),
  );
  const node = made.use(
    await startNode<any>({
      topologies: {},
      warnings: false,
      durable: { store: `${folder}/shop.db` },
    }),
  );
  node.host("shop", shop);
  const errors: unknown[] = [], paths: string[] = [];
  const api: any = serve(node, {
    shop: {
      events: ["buy", "slow", "open", "note"],
      authorize: () => true,
      view: {
        snapshot: ({ context: { sold } }: any) => ({ sold }),
        replies: { buy: (sold: string) => sold },
      },
    },
  } as any, {
    ...options,
    onError: (error) => errors.push(error),
  });
  const listening = { hostname: "127.0.0.1", port: 0, onListen() {} };
  const server = made.use(Deno.serve(listening, (request) => {
    const { pathname } = new URL(request.url);
    paths.push(pathname);
    if (pathname.startsWith("/api")) return api(request);
    const isScript = pathname === "/client.js";
    return new Response(isScript ? script : html, {
      headers: { "content-type": isScript ? "text/javascript" : "text/html" },
    });
  }));
  const own: any = node.actor("shop", "1");
  const waitFor = (count: number): Promise<unknown> =>
    eventually(async () =>
      assert.equal((await own.waiting()).postponed ?? 0, count)
    );
  const origin = `http://127.0.0.1:${server.addr.port}`;
  return { origin, own, errors, paths, waitFor };
}

Deno.test({
  name:
    "a page in Chromium withdraws one postponed ask, ends the wait of another, and keeps its waiting edits, over a WebSocket",
  ignore: noBrowser,
}, async () => {
  await using made = new AsyncDisposableStack();
  const { origin, own, errors, paths, waitFor } = await startShop(made, {
    upgrade: Deno.upgradeWebSocket,
  });
  const page = await made.use(await launchChromium()).newPage();
  page.setDefaultTimeout(patienceMs);
  const isOnSocket = page.waitForEvent("websocket").then((socket) =>
    socket.waitForEvent(
      "framereceived",
      ({ payload }) => String(payload).includes("bodyBytes"),
    )
  );
  await page.goto(origin);
  await isOnSocket;
  const shows = (id: string, hasText: RegExp): Promise<void> =>
    page.locator(`#${id}`, { hasText }).waitFor();
  await shows("sold", /^;$/);
  assert.deepEqual(await page.evaluate("exported"), ["function", "function"]);

  await page.evaluate(`buy("x", { signal: stopping.signal }), buy("a")`);
  await waitFor(2);
  await page.evaluate("stopping.abort()");
  await waitFor(1);
  await page.evaluate(`actor.send({ type: "open" })`);
  await shows("answers", /^AbortError;a;$/);
  await shows("sold", /^;a;$/);

  await page.evaluate(
    `Promise.all([..."bcd"].map((item) => store.send({ type: "slow", item })))`,
  );
  assert.equal((await own.snapshot()).context.sold, "abcd");
  assert.equal(await page.locator("#sold").textContent(), ";a;ab;abc;abcd;");
  assert.ok(!paths.includes("/api/events") && !paths.includes("/api/ask"));
  assert.deepEqual(errors, []);
});

const leaves =
  "a page in Chromium withdraws its ask when it is closed, but keeps its place while the Back button can bring it back";
const ways = {
  alone: {},
  batches: { batches: true },
  socket: { upgrade: Deno.upgradeWebSocket },
};

for (const [way, options] of someOf(leaves, Object.entries(ways))) {
  Deno.test(`${leaves} (${way})`, { ignore: needs("chromium") }, async () => {
    await using made = new AsyncDisposableStack();
    const { origin, own, errors, waitFor } = await startShop(made, options);
    // Playwright would turn off the cache for the Back button, which the headless shell lacks.
    const browser = made.use(
      await launchChromium(whereIs("chromium"), [
        "--disable-back-forward-cache",
      ]),
    );
    const buy = async (item: string) => {
      const page = await browser.newPage();
      page.setDefaultTimeout(patienceMs);
      await page.goto(origin);
      await page.locator("#sold", { hasText: ";" }).waitFor();
      // Once a later event has its answer, the page knows that the ask waits.
      await page.evaluate(
        `buy("${item}"), actor.send({ type: "note", item: "" })`,
      );
      await waitFor(1);
      return page;
    };
    await (await buy("x")).close({ runBeforeUnload: true });
    await waitFor(0);

    const page = await buy("a");
    await page.goto(`${origin}/elsewhere`);
    own.send({ type: "buy", item: "b" });
    await waitFor(2);
    await page.evaluate("history.back()");
    await own.ask({ type: "open" });
    await eventually(async () =>
      assert.equal(
        await page.evaluate(`document.getElementById("answers").textContent`),
        "a;",
      )
    );
    assert.equal((await own.snapshot()).context.sold, "ab");
    assert.deepEqual(errors, []);
  });
}
