import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { receiveReports } from "../../src/inspector/reported/receiver.ts";
import { realClock } from "../../src/ports/clock.ts";
import {
  noBrowser as ignore,
  openBrowser,
} from "../support/browser/browser.ts";
import { patienceMs } from "../support/browser/visit.ts";
import { RunningProcess } from "../support/netns_process.ts";

const browser = openBrowser();

const entryPoint = fileURLToPath(
  new URL("../support/browser/reporting_page.ts", import.meta.url),
);

/** Bundles the program of the web page. */
async function bundled(): Promise<string> {
  const { success, stdout, stderr } = await new Deno.Command(Deno.execPath(), {
    args: ["bundle", "--platform=browser", entryPoint],
  }).output();
  const text = new TextDecoder();
  assert(success, text.decode(stderr));
  return text.decode(stdout);
}

Deno.test({
  name:
    "a web page with createBrowserInspector() opens the inspector and appears there",
  ignore,
}, async () => {
  const script = await bundled();
  const receiver = await receiveReports(0, realClock);
  const inspector = `http://127.0.0.1:${receiver.port}/`;
  const site = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen() {} },
    ({ url }) =>
      url.endsWith(".js")
        ? new Response(script, {
          headers: { "content-type": "text/javascript" },
        })
        : new Response("<button>Open</button><script src=shop.js></script>", {
          headers: { "content-type": "text/html" },
        }),
  );
  {
    await using visit = await browser.visit(inspector);
    // Another profile, because a visit allows no requests to other sites.
    const profile = await visit.page.context().browser()!.newContext();
    const program = await profile.newPage();
    profile.setDefaultTimeout(patienceMs);
    const fragment = encodeURIComponent(inspector);
    await program.goto(`http://127.0.0.1:${site.addr.port}/#${fragment}`);
    const opened = program.waitForEvent("popup");
    await program.getByRole("button").click();
    const popup = await opened;
    for (const page of [popup, visit.page]) {
      await page.getByText("closed").first().waitFor();
      await page.getByText("shop").first().waitFor();
    }
    await program.close();
    await visit.page.getByText("disconnected", { exact: true }).first()
      .waitFor();
    await profile.close();
  }
  receiver.close();
  await site.shutdown();
});

Deno.test({
  name:
    "a program that pauses is called silent until it goes on, and an idle one isn't",
  ignore,
}, async () => {
  const receiver = await receiveReports(0, realClock);
  using _ = { [Symbol.dispose]: () => receiver.close() };
  const run = (state: string) =>
    new RunningProcess([
      Deno.execPath(),
      "eval",
      `
      import { createWebSocketInspector } from "@statelyai/inspect";
      import { createActor, createMachine } from "xstate";
      const { inspect } = createWebSocketInspector({ url: "ws://127.0.0.1:${receiver.port}" });
      const states = { ${state}: { on: { end: "over" } }, over: {} };
      const actor = createActor(createMachine({ initial: "${state}", states }), { inspect }).start();
      Deno.addSignalListener("SIGUSR2", () => actor.send({ type: "end" }));
    `,
    ]);
  await using visit = await browser.visit(`http://127.0.0.1:${receiver.port}/`);
  const { page } = visit;
  const row = (text: string) =>
    page.getByRole("treeitem").getByText(text, { exact: true });
  await using _idle = run("idle");
  await row("idle").waitFor();
  await using paused = run("busy");
  await row("busy").click();
  const notice = page.getByText("No response from this actor's program");
  {
    paused.kill("SIGSTOP");
    using _ = { [Symbol.dispose]: () => paused.kill("SIGCONT") };
    await notice.waitFor();
    await row("idle").waitFor();
    await row("no answer").waitFor();
    await visit.screenshot("paused-program");
  }
  await notice.waitFor({ state: "detached" });
  paused.kill("SIGUSR2");
  await row("over").waitFor();
  paused.kill("SIGKILL");
  await row("disconnected").waitFor();
});
