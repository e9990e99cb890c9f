import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import type { Locator, Page } from "playwright-core";
import { connect } from "rookery/client";
import { PostgresStore } from "rookery/durable";
import { launchChromium } from "../support/browser/browser.ts";
import { startNginx } from "../support/browser/nginx.ts";
import { eventually } from "../support/eventually.ts";
import { freePort } from "../support/free_port.ts";
import { needs } from "../support/needs.ts";
import { patienceMs } from "../support/node_process.ts";
import { PostgresServer } from "../support/postgres.ts";
import { oldBrowser } from "../support/browser/old_browser.ts";
import { replicated } from "../support/browser/replicas.ts";
import { inSoak } from "../support/soak.ts";

const pathOf = (path: string): string =>
  fileURLToPath(new URL(path, import.meta.url));

Deno.test(
  inSoak({
    name:
      "tabs behind nginx follow two unconnected replicas, and a click counts once although its replica is killed",
    ignore: needs("chromium", "nginx", "postgres"),
  }, replicated.includes("expenses")),
  async () => {
    await using made = new AsyncDisposableStack();
    const folder = made.adopt(
      await Deno.makeTempDir(),
      (path) => Deno.remove(path, { recursive: true }),
    );
    const database = await made.use(await PostgresServer.start()).newSchema();
    const payments = new Map<string | null, number>();
    const bank = made.use(
      Deno.serve(
        { hostname: "127.0.0.1", port: 0, onListen() {} },
        async (request) => {
          payments.set(
            request.headers.get("idempotency-key"),
            (await request.json()).cents,
          );
          return new Response("paid");
        },
      ),
    );
    const ports = [freePort(), freePort()], front = freePort();
    const replicas = ports.map((port) =>
      made.use(new Deno.Command(Deno.execPath(), {
        args: [
          "run",
          "-A",
          pathOf("../support/browser/expenses_replica.ts"),
          `${folder}/kill`,
        ],
        env: {
          PORT: `${port}`,
          DATABASE_URL: database,
          BANK_URL: `http://127.0.0.1:${bank.addr.port}`,
        },
      }).spawn())
    );
    const servers = ports.map((port) => `server 127.0.0.1:${port};`);
    made.use(
      await startNginx(
        `upstream replicas { ${servers.join(" ")} }
    server { listen 127.0.0.1:${front}; location / { proxy_pass http://replicas; } }`,
        front,
      ),
    );
    for (const port of [...ports, front]) {
      await eventually(async () =>
        assert.match(
          await (await fetch(`http://127.0.0.1:${port}`)).text(),
          /Expenses/,
        )
      );
    }
    const base = `http://127.0.0.1:${front}`;
    const context = await made.use(await launchChromium()).newContext();
    context.setDefaultTimeout(2 * patienceMs);
    const errors: Error[] = [];
    const tab = async (user: string): Promise<Page> => {
      const page = await context.newPage();
      await page.addInitScript(oldBrowser);
      page.on("pageerror", (error) => errors.push(error));
      await page.goto(`${base}/?user=${user}`);
      return page;
    };
    const ann = await tab("ann"), mia = await tab("mia");
    const row = (page: Page, hasText: string): Locator =>
      page.getByRole("listitem").filter({ hasText });
    const bothShow = async (purpose: string, state: string): Promise<void> => {
      for (const page of [ann, mia]) {
        await row(page, purpose).locator(`.${state}`).waitFor();
      }
    };
    const markup = "<img src=x onerror=fail()> & <i>tea</i>";
    for (
      const [purpose, amount] of [
        [markup, "4.35"],
        ["Hotel", "240"],
        ["Train", "89.90"],
      ] as const
    ) {
      await ann.getByLabel("Purpose").fill(purpose);
      await ann.getByLabel("Amount").fill(amount);
      await ann.getByRole("button", { name: "Submit" }).click();
      await bothShow(purpose, "waiting");
      // The list can have the expense before the form is answered, which empties its fields.
      await eventually(async () =>
        assert.equal(await ann.getByLabel("Purpose").inputValue(), "")
      );
    }
    assert.equal(await mia.locator("img, i").count(), 0);
    await row(mia, "Hotel").getByRole("button", { name: "Reject" }).click();
    await bothShow("Hotel", "rejected");

    const keysOf = async (user: string): Promise<string[]> =>
      (await fetch(`${base}/keys`, { headers: { "x-user": user } })).json();
    const [train] = await keysOf("ann");
    const as = (user: string) =>
      connect(`${base}/api`, { headers: { "x-user": user } }).actor(
        "expense",
        train,
      );
    assert.deepEqual(await keysOf("bob"), []);
    await assert.rejects(as("bob").snapshot(), { code: "forbidden" });
    await assert.rejects(as("bob").waitFor(() => true), { code: "forbidden" });
    assert.deepEqual(await as("bob").create({ purpose: "mine", cents: 1 }), {
      existed: true,
      snapshot: undefined,
    });
    for (const user of ["bob", "ann"]) {
      await assert.rejects(as(user).send({ type: "approve" }), {
        code: "forbidden",
      });
    }

    await Deno.writeTextFile(`${folder}/kill`, "");
    await row(mia, "Train").getByRole("button", { name: "Approve" }).click();
    assert.equal(
      (await Promise.race(replicas.map(({ status }) => status))).signal,
      "SIGKILL",
    );
    await bothShow("Train", "paid");
    await row(mia, "Train").and(mia.locator('[aria-busy="false"]')).waitFor();
    assert.deepEqual(
      await row(mia, "Train").getByRole("alert").allTextContents(),
      [],
    );
    assert.deepEqual([...payments.values()], [8990]);
    const store = made.use(new PostgresStore(database));
    await store.open();
    const steps = await store.history(`expense/${train}`, { limit: 100 });
    assert.equal(
      steps.filter(({ event }) => event.includes("approve")).length,
      1,
    );
    assert.deepEqual(errors, []);
  },
);
