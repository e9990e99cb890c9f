import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { fileURLToPath } from "node:url";
import { type ByKey, startNode } from "rookery";
import { serve } from "rookery/serve";
import { desk } from "../durable/desk.ts";
import { launchChromium, noBrowser } from "../support/browser/browser.ts";
import { eventually } from "../support/eventually.ts";
import { patienceMs } from "../support/node_process.ts";

const html = `<!doctype html><p id="status"></p><p id="answer"></p>
<script type="module">
  import { connect } from "/client.js";
  const show = (id, text) => document.getElementById(id).textContent += text + ";";
  const client = connect("/api");
  const actor = client.actor("desk", "1");
  client.connection.subscribe(({ status }) => show("status", status));
  actor.subscribe(() => {});
  window.wait = (name) => void actor.ask({ type: "wait", name }, { timeoutMs: ${patienceMs} })
    .then((answer) => show("answer", answer), (error) => show("answer", error.code));
</script>`;

Deno.test({
  name:
    "a page in Chromium gets its late reply once, although it reconnects to another server meanwhile",
  ignore: noBrowser,
}, async () => {
  const { stdout: script } = await new Deno.Command(Deno.execPath(), {
    args: [
      ...["bundle", "--quiet", "--platform=browser"],
      fileURLToPath(new URL("../../src/client/mod.ts", import.meta.url)),
    ],
    stderr: "inherit",
  }).output();
  await using made = new AsyncDisposableStack();
  const folder = made.adopt(
    await Deno.makeTempDir(),
    (path) => Deno.remove(path, { recursive: true }),
  );
  const start = async () => {
    const node = made.use(
      await startNode<{ desk: ByKey<typeof desk> }>({
        topologies: {},
        warnings: false,
        durable: { store: `${folder}/desk.db` },
      }),
    );
    node.host("desk", desk);
    const api = serve(node, {
      desk: {
        events: ["wait"],
        authorize: () => true,
        view: {
          snapshot: ({ value }) => ({ value }),
          replies: { wait: (text) => text },
        },
      },
    });
    return { api, actor: node.actor("desk", "1") };
  };
  const first = await start(), second = await start(), { actor } = first;
  let backend: typeof first | undefined = first;
  const server = made.use(createServer((request, response) => {
    if (!backend) request.socket.destroy();
    else if (request.url!.startsWith("/api")) {
      backend.api.listener(request, response);
    } else if (request.url === "/client.js") {
      response.setHeader("content-type", "text/javascript").end(script);
    } else response.setHeader("content-type", "text/html").end(html);
  }));
  await once(server.listen(0, "127.0.0.1"), "listening");
  const page = await made.use(await launchChromium()).newPage();
  page.setDefaultTimeout(patienceMs);
  await page.goto(`http://127.0.0.1:${(server.address() as AddressInfo).port}`);
  const shows = (id: string, hasText: RegExp): Promise<void> =>
    page.locator(`#${id}`, { hasText }).waitFor();
  const waitAndLeave = async (name: string): Promise<void> => {
    await shows("status", /connected;$/);
    await page.evaluate(`wait("${name}")`);
    await eventually(async () =>
      assert.equal((await actor.waiting()).owedReplies, 1)
    );
    backend = undefined;
    server.closeAllConnections();
    await shows("status", /reconnecting;$/);
  };

  // The answer comes after the page is back.
  await waitAndLeave("ann");
  backend = second;
  await shows("status", /connected;$/);
  await actor.ask({ type: "serve" });
  await shows("answer", /^ann;$/);

  // The answer comes while the page is away.
  await waitAndLeave("bob");
  await actor.ask({ type: "serve" });
  backend = first;
  await shows("answer", /^ann;bob;$/);
  assert.equal((await actor.snapshot()).context.steps, 2);
});
