import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { fileURLToPath } from "node:url";
import { startNode } from "rookery";
import { MemoryStore } from "rookery/durable";
import { accounts, type Actors, deposit } from "../serve/world.ts";
import { account } from "../support/account.ts";
import { launchChromium, noBrowser } from "../support/browser/browser.ts";
import { patienceMs } from "../support/node_process.ts";

const html =
  `<!doctype html><p id="status"></p><p id="cents"></p><p id="totals"></p>
<script type="module">
  import { connect } from "/client.js";
  const show = (id, text) => document.getElementById(id).textContent += text + ";";
  const client = connect("/api", { headers: { user: "ann" } });
  const actor = client.actor("account", "1");
  client.connection.subscribe(({ status }) => show("status", status));
  actor.subscribe((view) => view && show("cents", view.context.cents));
  // A gap before the first snapshot only says that the stream took more than 5 s to open.
  const onMissed = () => actor.getSnapshot() && show("totals", "gap");
  actor.on("deposited", ({ total }) => show("totals", total), { onMissed });
  Object.assign(window, { connect, actor });
</script>`;

Deno.test({
  name: "the client in Chromium",
  ignore: noBrowser,
}, async (test) => {
  const { stdout: script } = await new Deno.Command(Deno.execPath(), {
    args: [
      ...["bundle", "--quiet", "--platform=browser"],
      fileURLToPath(new URL("../../src/client/mod.ts", import.meta.url)),
    ],
    stderr: "inherit",
  }).output();
  await using made = new AsyncDisposableStack();
  const node = made.use(
    await startNode<Actors>({
      topologies: {},
      durable: { store: new MemoryStore() },
    }),
  );
  node.host("account", account);
  const errors: unknown[] = [];
  const api = accounts(node, { onError: (error) => errors.push(error) });
  let isCut = false;
  const listening = async () => {
    const server = made.use(createServer((request, response) => {
      if (isCut) request.socket.destroy();
      else if (request.url!.startsWith("/api")) api.listener(request, response);
      else if (request.url === "/client.js") {
        response.setHeader("content-type", "text/javascript").end(script);
      } else response.setHeader("content-type", "text/html").end(html);
    }));
    await once(server.listen(0, "127.0.0.1"), "listening");
    const { port } = server.address() as AddressInfo;
    return { server, origin: `http://127.0.0.1:${port}` };
  };
  const { server, origin } = await listening(), other = await listening();
  const page = await made.use(await launchChromium()).newPage();
  page.setDefaultTimeout(patienceMs);
  await page.goto(origin);
  const shows = (id: string, hasText: RegExp): Promise<void> =>
    page.locator(`#${id}`, { hasText }).waitFor();

  await test.step("comes back after its stream is cut, with the state and the events that it has missed", async () => {
    const own = node.actor("account", "1");
    await shows("cents", /^0;$/);
    await own.ask(deposit);
    await shows("totals", /^5;$/);
    await shows("cents", /^0;5;$/);
    using undo = new DisposableStack();
    undo.defer(() => isCut = false);
    isCut = true;
    server.closeAllConnections();
    await shows("status", /reconnecting;$/);
    await own.ask(deposit);
    await own.ask(deposit);
    isCut = false;
    await shows("status", /reconnecting;connected;$/);
    await shows("cents", /^0;5;15;$/);
    await own.ask(deposit);
    await shows("totals", /^5;10;15;20;$/);
  });

  await test.step("knows for certain that an event was too large", async () => {
    const failed = await page.evaluate(
      `actor.send({ type: "note", text: "x".repeat(8e6) }).catch((e) => [e.code, e.isUncertain])`,
    );
    assert.deepEqual(failed, ["invalid", false]);
  });

  await test.step("is named in the server's log if its origin is refused", async () => {
    assert.deepEqual(errors, []);
    // A call to a spawned actor isn't repeated, so it fails at once.
    await page.evaluate(
      `connect("${other.origin}/api").actor("till").send({ type: "close" }).catch(() => {})`,
    );
    assert.ok(String(errors).includes(`origin "${origin}"`), String(errors));
  });
});
