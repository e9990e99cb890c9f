/**
 * PostgreSQL as providers offer it: behind a small pooler, and at a public address.
 *
 * @module
 */
import assert from "node:assert/strict";
import pg from "pg";
import { PostgresStore } from "rookery/durable";
import { isPublic } from "../../src/wire/addresses.ts";
import { needs } from "../support/needs.ts";
import { loneHost } from "../support/netns.ts";
import { PostgresServer, withPort } from "../support/postgres.ts";
import { appendOf } from "./append_of.ts";

const ignore = needs("postgres", "pgbouncer", "ip");

let server: PostgresServer;
Deno.test.beforeAll(async () => {
  if (!ignore) server = await PostgresServer.start();
});
Deno.test.afterAll(async () => {
  await server?.[Symbol.asyncDispose]();
});

for (const source of ["a URL", "a wrapped pool"]) {
  Deno.test(
    `PostgreSQL: with ${source}, statements take turns at a full pooler`,
    { ignore },
    async () => {
      await using pooler = await server.pooler(
        server.port,
        "max_client_conn = 3",
      );
      const url = withPort(await server.newDatabase(), pooler.port);
      const pool = new pg.Pool({ connectionString: url });
      await using _pool = { [Symbol.asyncDispose]: () => pool.end() };
      pool.query = pool.query.bind(pool);
      await using store = new PostgresStore(source === "a URL" ? url : pool);
      await store.open();
      await Promise.all(Array.from({ length: 80 }, async (_, n) => {
        assert.deepEqual(await store.append([appendOf(`order/${n}`)]), [true]);
        assert.equal((await store.load(`order/${n}`))?.seq, 1);
      }));
    },
  );
}

Deno.test(
  "PostgreSQL: a store warns of plain text to a public address, unless that was chosen",
  { ignore },
  async () => {
    // Both addresses are on the loopback of a namespace that has no other interface.
    await using host = await loneHost();
    for (const address of ["203.0.113.5", "10.0.0.5"]) {
      await host.ip("address", "add", `${address}/32`, "dev", "lo");
    }
    const output = await host.run([
      Deno.execPath(),
      "eval",
      `
    import { connect, createServer } from "node:net";
    import { PostgresStore } from "rookery/durable";
    createServer((client) => client.pipe(connect("${server.folder}/.s.PGSQL.${server.port}")).pipe(client)).listen(5432, "0.0.0.0");
    async function open(place) {
      const store = new PostgresStore("postgres://test@" + place);
      await store.open();
      console.log(JSON.stringify(store.openWarnings));
    }
    await open("203.0.113.5/postgres");
    await open("203.0.113.5/postgres?sslmode=disable");
    await open("10.0.0.5/postgres");
    process.env.PGSSLMODE = "disable";
    await open("203.0.113.5/postgres");
    process.exit();`,
    ]);
    const [first = "", ...others] = output.trim().split("\n");
    assert.match(first, /203\.0\.113\.5 as plain text.*sslmode=verify-full/);
    assert.deepEqual(others, ["[]", "[]", "[]"]);
  },
);

Deno.test("addresses of private networks aren't public", () => {
  const open = "172.32.0.1 100.128.0.1 ::ffff:203.0.113.5 2001:db8::1".split(
    " ",
  );
  const others =
    "172.31.0.1 100.127.0.1 192.168.0.1 127.0.0.2 169.254.0.1 ::ffff:10.0.0.1 ::1 fdaa::3 fe80::1%eth0 db"
      .split(" ");
  assert.deepEqual([...open, ...others, ""].filter(isPublic), open);
});
