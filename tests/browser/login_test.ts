import assert from "node:assert/strict";
import {
  noBrowser as ignore,
  openBrowser,
} from "../support/browser/browser.ts";
import { root, startInspectedNode, token } from "../support/browser/nodes.ts";
import { logIn } from "../support/browser/login.ts";
import { menuOf, rowOf } from "../support/browser/page.ts";
import { takingTurns } from "../support/soak.ts";

const browser = openBrowser();

/** Errors that Chromium logs for refused requests. */
const expectedErrors = /status of 4(?:01|29)/;

/** The gate has the tests of links, and two of these logins with the form. */
const inTurn = takingTurns("browser login", 2);

Deno.test(inTurn({
  name: "a user can log in with a password, see the tree, and log out",
  ignore,
  fn: async () => {
    await using shown = await startInspectedNode();
    await using visit = await browser.visit(shown.address, { expectedErrors });
    const { page } = visit;
    const title = page.getByRole("heading", { level: 1 });
    await title.getByText("Log in to the inspector").waitFor();
    await visit.screenshot("login");
    assert.equal(await page.getByRole("tree").count(), 0);

    await logIn(page, root);
    await title.getByText("shown@127.0.0.1").waitFor();
    await rowOf(page, "http/server").waitFor();

    await menuOf(page).click();
    await page.getByRole("button", { name: "Log out" }).click();
    await title.getByText("Log in to the inspector").waitFor();
    assert.equal(await page.getByRole("tree").count(), 0);
    await page.reload();
    await title.getByText("Log in to the inspector").waitFor();
  },
}));

Deno.test(inTurn({
  name:
    "a wrong password is refused, and the right one works after several attempts",
  ignore,
  fn: async () => {
    await using shown = await startInspectedNode();
    await using visit = await browser.visit(shown.address, { expectedErrors });
    const { page } = visit;
    const alert = page.getByRole("alert");
    await logIn(page, { ...root, password: "guess" });
    await alert.filter({ hasText: /\w/ }).waitFor();
    const wrong = (await alert.textContent())!;
    await visit.screenshot("login-refused");
    assert(!wrong.includes("guess"));
    for (let attempt = 0; attempt < 5; attempt++) {
      const answered = page.waitForResponse(/login$/);
      await logIn(page, { ...root, password: `guess ${attempt}` });
      assert.equal((await answered).status(), 401);
    }
    assert.equal(await page.getByRole("tree").count(), 0);
    await logIn(page, root);
    await page.getByRole("heading", { name: "root" }).waitFor();
  },
}));

Deno.test({
  name:
    "the printed link logs in, and leaves no token in the address or the history",
  ignore,
  fn: async () => {
    await using shown = await startInspectedNode();
    await using visit = await browser.visit(shown.loginAddress);
    const { page } = visit;
    const start = page.getByRole("heading", { name: "root" });
    await start.waitFor();
    assert(!page.url().includes("token"), page.url());
    assert.equal(
      await page.evaluate("history.length"),
      2,
      "about:blank and the page",
    );
    await page.reload();
    await start.waitFor();
    // The link can name an actor. The tree shows it, also if the program has none of its own.
    await page.goto(`${shown.loginAddress}#path=http/server`);
    await page.getByRole("treeitem", { name: /^server/, selected: true })
      .waitFor();
  },
});

Deno.test(inTurn({
  name: "the token also works in the login form, for one session",
  ignore,
  fn: async () => {
    await using shown = await startInspectedNode();
    await using visit = await browser.visit(shown.address, { expectedErrors });
    const { page } = visit;
    await page.getByRole("radio", { name: "Token" }).check();
    await page.getByRole("textbox", { name: "Token" }).fill(token);
    await page.getByRole("button", { name: "Log in" }).click();
    await page.getByRole("heading", { name: "root" }).waitFor();
    await using other = await browser.visit(shown.address, { expectedErrors });
    await other.page.getByRole("button", { name: "Log in" }).waitFor();
  },
}));

Deno.test({
  name:
    "a link's token is in no requested URL, works in an open page, and not from another site",
  ignore,
}, async () => {
  await using shown = await startInspectedNode();
  await using visit = await browser.visit(shown.address, { expectedErrors });
  const page = await visit.page.context().newPage();
  const urls: string[] = [];
  page.on("request", (request) => urls.push(request.url()));
  await page.setContent(
    `<a rel="noreferrer" href="${shown.loginAddress}">Go</a>`,
  );
  await page.getByRole("link").click();
  await page.getByText("Another site opened this page").waitFor();
  await page.goto("about:blank");
  await page.goto(`${shown.address}#token=wrong`);
  await page.getByText(/wrong|invalid/i).waitFor();
  await page.goto(shown.loginAddress);
  const start = page.getByRole("heading", { name: "root" });
  await start.waitFor();
  assert.deepEqual(
    [...urls, page.url()].filter((url) => url.includes(token)),
    [],
  );
  await page.context().clearCookies();
  await page.goto(`${shown.address}?token=${token}`);
  await start.waitFor();
});

Deno.test(
  inTurn({
    name: "after a login with a token, the form asks for the token",
    ignore,
  }),
  async () => {
    await using shown = await startInspectedNode();
    await using visit = await browser.visit(shown.loginAddress, {
      expectedErrors,
    });
    const { page } = visit;
    await menuOf(page).getByText("shown").waitFor();
    await page.context().clearCookies();
    await page.reload();
    await page.locator("input[name=token]:focus").waitFor();
  },
);
