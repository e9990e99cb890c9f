/** A page follows lists from `fromList` on SQLite and PostgreSQL, in real time. */
import assert from "node:assert/strict";
import { startNode } from "rookery";
import { connect } from "rookery/client";
import { fromList, type LiveList } from "rookery/durable";
import { serve } from "rookery/serve";
import { assign, createMachine } from "xstate";
import { eventually } from "../support/eventually.ts";
import { needs } from "../support/needs.ts";
import { PostgresServer } from "../support/postgres.ts";

const ticket = createMachine({
  context: { tenant: "" },
  initial: "new",
  on: { close: ".closed" },
  states: {
    new: {
      on: {
        open: {
          target: "open",
          actions: assign({ tenant: ({ event }) => event.tenant }),
        },
      },
    },
    open: {},
    closed: {},
  },
});

async function check(store: string): Promise<void> {
  const start = () =>
    startNode({
      topologies: {},
      warnings: false,
      durable: { store, lease_ms: 60_000 },
    });
  await using writer = await start();
  await using web = await start();
  const kinds = { durable: {}, saved: { store: { everyMs: 50 } } };
  await Promise.all(
    Object.entries(kinds).map(async ([type, kind]) => {
      writer.host(type, ticket, {
        ...kind,
        index: { tenant: ({ context }) => context.tenant },
      });
      const name = `${type}Inbox`,
        at = (key: string) => writer.actor(type, key);
      const inbox = fromList(type, (tenant) => ({
        where: { tenant: [tenant, "all"] },
        state: "open",
        order: "newest",
        limit: 2,
        countMax: 1_000,
      }));
      web.host(name, inbox, { store: false, idleMs: 10_000 });
      const api = serve(web, {
        [name]: {
          events: [],
          authorize: ({ key }: { key: string }) => key === "äcme",
          view: ({ context: { actors, count } }: { context: LiveList }) => ({
            shown: `${
              actors.map(({ key, fields }) => key + fields!.tenant).join(" ")
            } of ${count}`,
          }),
        },
      });
      const client = connect("http://localhost/api", {
        fetch: (url, init) => api(new Request(url, init)),
      });
      let shown: unknown;
      const subscription = client.actor(name, "äcme")
        .subscribe((view) => shown = Object(view).shown);
      const expect = (text: string) =>
        eventually(() => assert.equal(shown, text));
      const open = (key: string, tenant = "äcme") =>
        at(key).ask({ type: "open", tenant });
      try {
        await open("a");
        await expect("aäcme of 1");
        await open("b", "all");
        await expect("ball aäcme of 2");
        await open("x", "rival");
        await open("c");
        await expect("cäcme ball of 3");
        await at("a").delete();
        await expect("cäcme ball of 2");
        await at("c").ask({ type: "close" });
        await expect("ball of 1");
        await assert.rejects(client.actor(name, "rival").snapshot(), {
          code: "forbidden",
        });
      } finally {
        subscription.unsubscribe();
        api.close();
      }
    }),
  );
}

Deno.test("on SQLite, a page sees what an unconnected replica creates, changes and deletes", async () => {
  const folder = await Deno.makeTempDir();
  await check(`${folder}/store.db`);
  await Deno.remove(folder, { recursive: true });
});

Deno.test({
  name:
    "on PostgreSQL, a page sees what an unconnected replica creates, changes and deletes",
  ignore: needs("postgres"),
  async fn() {
    await using server = await PostgresServer.start();
    await check(await server.newSchema());
  },
});
