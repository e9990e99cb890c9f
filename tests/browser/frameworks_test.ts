/**
 * The components of docs/guides/browser.md in Chromium, mounted and hydrated.
 *
 * @module
 */
import assert from "node:assert/strict";
import type { Page } from "playwright-core";
import { serve } from "rookery/serve";
import { ref } from "vue";
import { listOf } from "../../docs/examples/frameworks/list.ts";
import { api, node } from "../../docs/examples/frameworks/api.ts";
import { snapshotFor } from "../../docs/examples/frameworks/snapshot.ts";
import { launchChromium, noBrowser } from "../support/browser/browser.ts";
import { build, frameworks } from "../support/browser/frameworks.ts";
import { eventually } from "../support/eventually.ts";
import { patienceMs } from "../support/node_process.ts";
import { someOf } from "../support/sim_scenario.ts";

Deno.test.afterAll(() => node.stop());

/** The guide's node starts on import, so its timers span the tests. */
const withNode = { sanitizeOps: false, sanitizeResources: false };

const locked = serve(node, {
  list: { events: [], authorize: () => false, view: () => ({}) },
});

/** Notes each list that the element `early` shows. */
const recorder = `globalThis.lists = [];
  new MutationObserver(() => {
    const list = [...early.querySelectorAll("li")].map((it) => it.textContent).join();
    if (list !== (lists.at(-1) ?? "")) lists.push(list);
  }).observe(early, { subtree: true, childList: true, characterData: true });`;

Deno.test("Vue's ref leaves an optimistic actor as it is", withNode, () => {
  const list = listOf("1");
  assert.equal(ref(list).value, list);
});

for (const framework of someOf("frameworks", frameworks)) {
  Deno.test({
    name: `the guide's list in ${framework.name}`,
    ignore: noBrowser,
    ...withNode,
  }, async (t) => {
    await using made = new AsyncDisposableStack();
    const folder = made.adopt(
      await Deno.makeTempDir(),
      (path) => Deno.remove(path, { recursive: true }),
    );
    const { script, render } = await build(framework, folder);
    const id = framework.name, hydratedId = `${id}, hydrated`;
    const gates = new Map<string, Promise<void>>();
    /** Holds the requests or responses of an operation. Returns a function that lets them pass. */
    function hold(gate: string): () => void {
      const { promise, resolve } = Promise.withResolvers<void>();
      gates.set(gate, promise);
      made.defer(resolve);
      return resolve;
    }
    let html = "", isLoggedOut = false;
    const server = made.use(
      Deno.serve(
        { hostname: "127.0.0.1", port: 0, onListen() {} },
        async (request) => {
          const path = request.url.split("/").at(-1);
          if (path === "script") {
            return new Response(script, {
              headers: { "content-type": "text/javascript" },
            });
          }
          if (request.method === "GET") {
            return new Response(
              `<!doctype html><div id="early">${html}</div><div id="late">${html}</div><script type="module" src="script"></script>`,
              { headers: { "content-type": "text/html" } },
            );
          }
          await gates.get(`to ${path}`);
          const response = await (isLoggedOut ? locked : api)(request);
          await gates.get(`from ${path}`);
          return response;
        },
      ),
    );
    const page = await made.use(await launchChromium()).newPage(),
      problems: unknown[] = [];
    const url = `http://127.0.0.1:${server.addr.port}/`;
    page.setDefaultTimeout(patienceMs);
    page.on("pageerror", (error) => problems.push(error.message));
    page.on(
      "console",
      (line) => /error|warn/.test(line.type()) && problems.push(line.text()),
    );
    const mayLeave = () =>
      page.evaluate(() =>
        dispatchEvent(new Event("beforeunload", { cancelable: true }))
      );

    await t.step(
      "an edit shows before the server answers, and never twice",
      async () => {
        const own = node.actor("list", id);
        await page.goto(url);
        await page.evaluate(`${recorder} void show(early, { id: "${id}" })`);
        await expectList(page, "early", "Tea,Saved");
        const passRequest = hold("to send"), passResponse = hold("from send");
        await page.getByRole("button").click();
        await expectList(page, "early", "Tea,Milk,Saving");
        assert.equal(await mayLeave(), false);
        passRequest();
        // The view with the edit overtakes the answer.
        await own.waitFor(({ context }) => context.items.length === 2, {
          timeoutMs: patienceMs,
        });
        own.send({ type: "add", text: "Jam" });
        await expectList(page, "early", "Tea,Milk,Jam,Saving");
        passResponse();
        await expectList(page, "early", "Tea,Milk,Jam,Saved");
        assert.equal(await mayLeave(), true);
        assert.deepEqual(await page.evaluate("lists"), [
          "Tea",
          "Tea,Milk",
          "Tea,Milk,Jam",
        ]);
        assert.deepEqual(problems.splice(0), []);
      },
    );

    await t.step(
      "a page that shows the connection survives a first subscription and a changing key",
      async () => {
        await page.goto(url);
        await page.evaluate(`globalThis.statuses = [];
        client.connection.subscribe(({ status }) => statuses.push(status));
        void show(early, {}, Page)`);
        const heading = page.getByRole("heading");
        for (const n of [1, 2, 3]) {
          node.actor("list", `${id} ${n}`).send({
            type: "add",
            text: `Cake ${n}`,
          });
          await heading.click();
          await expectList(page, "early", `Tea,Cake ${n},Saved`);
          await eventually(async () =>
            assert.equal(await heading.textContent(), `${n} connected`)
          );
        }
        assert.match(
          await page.evaluate<string>(`statuses.join(" ")`),
          /^(connecting (connected )?idle )*connecting connected$/,
        );
        assert.deepEqual(problems.splice(0), []);
      },
    );

    await t.step(
      "it hydrates without a mismatch, also after the actor has moved on",
      async () => {
        const props = {
          id: hydratedId,
          snapshot: await snapshotFor(new Request(url), hydratedId),
        };
        html = await render(props);
        node.actor("list", hydratedId).send({ type: "add", text: "Jam" });
        const passStream = hold("to stream");
        await page.goto(url);
        const subscribed = page.waitForRequest(/stream$/);
        await page.evaluate(`${recorder}
        globalThis.rendered = [...document.querySelectorAll("li")];
        const props = ${JSON.stringify(props)};
        wake(early, props, Promise.resolve());
        void wake(late, props, new Promise((resolve) => globalThis.wakeLate = resolve));`);
        await subscribed;
        await page.locator("#early button").click();
        await expectList(page, "early", "Tea,Milk,Saved");
        passStream();
        await expectList(page, "early", "Tea,Jam,Milk,Saved");
        await expectList(page, "late", "Tea,Saved");
        await page.evaluate("wakeLate()");
        await expectList(page, "late", "Tea,Jam,Milk,Saved");
        assert.deepEqual(
          await page.evaluate("rendered.map((it) => it.isConnected)"),
          [true, true],
        );
        assert.deepEqual(
          await page.evaluate(`lists.filter((it) => it !== "Tea")`),
          ["Tea,Milk", "Tea,Jam,Milk"],
        );
        assert.deepEqual(problems.splice(0), []);
      },
    );

    await t.step(
      "a store and a plain actor are emptied by reconnect() and by a refusal",
      async () => {
        async function expectBoth(expected: string): Promise<void> {
          await expectList(page, "early", expected);
          await expectList(page, "late", expected);
        }
        html = "";
        await page.goto(url);
        await page.evaluate(
          `show(early, { id: "a" }); void show(late, { id: "b" }, Direct)`,
        );
        await expectBoth("Tea,Saved");
        const passStream = hold("to stream");
        await page.evaluate("client.reconnect()");
        await expectBoth("Saved");
        passStream();
        await expectBoth("Tea,Saved");
        isLoggedOut = true;
        // Over HTTP, a further subscription replaces the stream.
        await page.evaluate(`void client.actor("list", "c").subscribe({})`);
        await expectBoth("Saved");
        assert.deepEqual(problems, []);
      },
    );
  });
}

function expectList(page: Page, id: string, expected: string): Promise<void> {
  return eventually(async () =>
    assert.equal(
      `${await page.locator(`#${id} :is(li, p)`).allTextContents()}`,
      expected,
    )
  );
}
