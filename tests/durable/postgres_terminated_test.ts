import assert from "node:assert/strict";
import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import pg from "pg";
import { PostgresStore } from "rookery/durable";
import { queryWithin } from "../../src/durable/store/postgres/postgres_cancel.ts";
import { needs } from "../support/needs.ts";
import { PostgresServer } from "../support/postgres.ts";

/** A message of PostgreSQL's protocol. Its body has less than 250 bytes. */
const message = (type: string, body: string) =>
  `${type}\0\0\0${String.fromCharCode(body.length + 4)}${body}`;

Deno.test("a connection that is terminated in the packet that makes it ready fails its statement, not the process", async () => {
  const server = createServer((socket) =>
    socket.once("data", () =>
      socket.end(
        message("R", "\0\0\0\0") + message("Z", "I") +
          message("E", "SFATAL\0C57P01\0Mterminating connection\0\0"),
      ))
  ).listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  const pool = new pg.Pool({ host: "127.0.0.1", port, user: "app" });
  pool.on("error", () => {});
  await assert.rejects(
    queryWithin(pool, { text: "SELECT 1" }, { ms: 5_000 }),
    /not queryable/,
  );
  await pool.end();
  await once(server.close(), "close");
});

Deno.test(
  "the first poll after a crash says that changes are erased, and no other does",
  {
    ignore: needs("postgres"),
  },
  async () => {
    await using server = await PostgresServer.start();
    const url = await server.newDatabase();
    let cursor: string | null = null;
    // A new store for each poll, since behind a pooler no poll need fail.
    const poll = async () => {
      await using store = new PostgresStore(url);
      await store.open();
      const news = await store.pollNews({
        lease: "a",
        types: [],
        wallMs: 0,
        after: "",
        limit: 1,
        cursor,
        isWatching: true,
      });
      cursor = news.cursor;
      return news.isErased;
    };
    assert.deepEqual([await poll(), await poll()], [undefined, undefined]);
    await server.crash();
    assert.deepEqual([await poll(), await poll()], [true, undefined]);
  },
);
