/**
 * The whiteboard and the inspector in WebKitGTK, over plain HTTP from another host.
 *
 * @module
 */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { root } from "../architecture/source.ts";
import {
  fetchForBundle,
  startExample,
} from "../support/browser/example_host.ts";
import { eventually } from "../support/eventually.ts";
import { needs } from "../support/needs.ts";
import { type Host, segment } from "../support/netns.ts";

const ignore = needs("WebKitWebDriver", "xvfb-run", "ip", "curl");
const pathOf = (path: string) => fileURLToPath(new URL(path, root));

Deno.test(
  "WebKit: two users share a whiteboard across a restart",
  { ignore },
  async () => {
    await using made = new AsyncDisposableStack();
    const cwd = await Deno.makeTempDir();
    made.defer(() => Deno.remove(cwd, { recursive: true }));
    const lan = made.use(await segment(2));
    fetchForBundle(pathOf("docs/examples/whiteboard/page/main.tsx"));
    const start = () =>
      startExample(lan.host(0), pathOf("docs/examples/whiteboard/main.ts"), {
        cwd,
        env: { HOST: "0.0.0.0" },
      });
    const node = await start();
    const url = `http://${lan.host(0).address}:3000/?board=plan`;
    const one = await open(lan.host(0), url);
    const two = await open(lan.host(1), url);
    const texts =
      '[...document.querySelectorAll("textarea")].map((it) => it.value).sort()';

    await one.click(".actions button:enabled");
    await one.type("first");
    for (const page of [one, two]) await page.expect(texts, ["first"]);
    node.kill();
    await node.status;
    await start();
    await two.expect('document.querySelectorAll(".live").length', 1);
    await two.click(".actions button:enabled");
    await two.type("second");
    await one.expect(texts, ["first", "second"]);
  },
);

Deno.test(
  "WebKit: the inspector draws a chart and the tree",
  { ignore },
  async () => {
    await using lan = await segment(2);
    const node = lan.host(0).spawn([
      // Only a terminal gets a generated token from a node that serves other hosts.
      ...["script", "--quiet", "--return", "/dev/null", "--command"],
      `'${Deno.execPath()}' run --allow-net '${pathOf("main.ts")}' --http ${
        lan.host(0).address
      }:8080 --insecure-http`,
    ]);
    const line = await node.waitFor(/inspector: http/);
    const page = await open(lan.host(1), /inspector: (\S+)/.exec(line)![1]!);
    await page.expect('document.querySelectorAll(".link-live").length', 1);
    await page.expect(
      'location.assign("#path=topologies/gossip/socket")',
      null,
    );
    await page.expect(
      'document.querySelectorAll(".chart text").length > 2',
      true,
    );
    await page.click('[title="Supervision tree"]');
    await page.click('.subtree-card[data-key="topologies/gossip/beacon"] b');
    await page.expect("location.hash", "#path=topologies/gossip/beacon");
  },
);

/** Starts a browser, which ends with its host. */
async function open(host: Host, url: string) {
  const driver =
    "exec xvfb-run --auto-servernum WebKitWebDriver --port=4455 >/dev/null 2>&1";
  host.spawn(["sh", "-c", driver], {
    env: { WEBKIT_DISABLE_COMPOSITING_MODE: "1", NO_AT_BRIDGE: "1" },
  });
  async function post(path: string, body: object) {
    const answer = await host.run([
      ...[
        "curl",
        "--silent",
        "--fail-with-body",
        "--noproxy",
        "*",
        "--max-time",
        "120",
      ],
      ...["--json", JSON.stringify(body), `http://127.0.0.1:4455/${path}`],
    ]);
    return JSON.parse(answer).value;
  }
  let session = "";
  await eventually(async () => {
    const { sessionId } = await post("session", { capabilities: {} });
    session = `session/${sessionId}`;
  });
  const page = {
    click: (selector: string) =>
      eventually(async () => {
        const found = await post(`${session}/element`, {
          using: "css selector",
          value: selector,
        });
        const [id] = Object.values(found);
        await post(`${session}/element/${id}/click`, {});
      }),
    async type(text: string) {
      await page.expect("document.activeElement.tagName", "TEXTAREA");
      const actions = [...text].flatMap((
        value,
      ) => [{ type: "keyDown", value }, { type: "keyUp", value }]);
      await post(`${session}/actions`, {
        actions: [{ type: "key", id: "keyboard", actions }],
      });
    },
    expect: (expression: string, expected: unknown) =>
      eventually(async () => {
        const script = `return ${expression}`;
        assert.deepEqual(
          await post(`${session}/execute/sync`, { script, args: [] }),
          expected,
        );
      }),
  };
  await post(`${session}/url`, { url });
  await page.expect("isSecureContext", false);
  return page;
}
