/** Behind a proxy, the inspector works, or says why it doesn't. */
import assert from "node:assert/strict";
import { createServer, request } from "node:http";
import type { AddressInfo } from "node:net";
import {
  noBrowser as ignore,
  openBrowser,
} from "../support/browser/browser.ts";
import { logIn } from "../support/browser/login.ts";
import { root, startInspectedNode, token } from "../support/browser/nodes.ts";
import {
  menuOf,
  selectActor,
  waitForConnectionState,
  waitForNotification,
} from "../support/browser/page.ts";
import { freePort } from "../support/free_port.ts";
import { takingTurns } from "../support/soak.ts";

const browser = openBrowser();

const expectedErrors =
  /status of (?:401|404|503)|MIME type|ERR_(?:CONNECTION|EMPTY|INCOMPLETE)/;

/** Removes the prefix `/ops`, as an ingress does, and sends each request to the port that `portFor` chooses. */
async function startProxy(portFor: (path: string) => number) {
  const server = createServer((asked, answer) => {
    const [, rest] = /^\/ops\/?(.*)/.exec(asked.url!) ?? [];
    if (rest === undefined) return void answer.writeHead(404).end();
    const { method, headers } = asked, path = `/${rest}`;
    const onward = request(
      { host: "127.0.0.1", port: portFor(path), path, method, headers },
      (got) => got.pipe(answer.writeHead(got.statusCode!, got.headers)),
    ).on("error", () => answer.destroy());
    answer.on("close", () => onward.destroy());
    asked.pipe(onward);
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  return {
    address: `http://127.0.0.1:${(server.address() as AddressInfo).port}/ops`,
    [Symbol.asyncDispose]: () =>
      new Promise<void>((resolve) => {
        server.close(() => resolve());
        server.closeAllConnections();
      }),
  };
}

/** The gate has one of these mistakes. */
const inTurn = takingTurns("browser proxy", 3);

Deno.test(inTurn({
  name: "behind a proxy, an address without its last slash gets an explanation",
  ignore,
  fn: async () => {
    await using shown = await startInspectedNode();
    await using proxy = await startProxy(() => shown.port);
    await using visit = await browser.visit(`${proxy.address}#token=${token}`, {
      expectedErrors,
    });
    const { page } = visit, advice = page.getByText("must end with a slash");
    await advice.waitFor();
    await page.goto(`${proxy.address}/#token=${token}`);
    await waitForConnectionState(page, "live");
    assert(!await advice.isVisible());
  },
}));

Deno.test(inTurn({
  name: "a login or a selection that reaches another node gets an explanation",
  ignore,
  fn: async () => {
    await using first = await startInspectedNode();
    await using second = await startInspectedNode({ name: "b@127.0.0.1" });
    let astray = /login$/;
    await using proxy = await startProxy((path) =>
      astray.test(path) ? second.port : first.port
    );
    await using visit = await browser.visit(
      `${proxy.address}/#token=${token}`,
      { expectedErrors },
    );
    const { page } = visit, advice = page.getByText("load balancer");
    await advice.waitFor();
    await visit.screenshot("load-balancer");

    await page.reload();
    await page.getByRole("button", { name: "Log in" }).waitFor();
    assert(!await advice.isVisible());
    await logIn(page, root);
    await advice.waitFor();

    astray = /viewers/;
    await logIn(page, root);
    await selectActor(page, "http");
    await waitForNotification(page, /load balancer/);

    await menuOf(page).click();
    await page.getByRole("button", { name: "Log out" }).click();
    await page.getByRole("button", { name: "Log in" }).waitFor();
    assert(!await page.getByText("The login succeeded").isVisible());
  },
}));

Deno.test(inTurn({
  name: "a restart right after a login isn't blamed on a load balancer",
  ignore,
  fn: async () => {
    await using first = await startInspectedNode({}, freePort());
    await using visit = await browser.visit(first.address, { expectedErrors });
    const { page } = visit;
    await logIn(page, root);
    await waitForConnectionState(page, "live");
    await first.node.stop();
    await using _second = await startInspectedNode({}, first.port);
    await page.getByRole("button", { name: "Log in" }).waitFor();
    assert(!await page.getByText("The login succeeded").isVisible());
  },
}));
