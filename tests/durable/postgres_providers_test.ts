/**
 * PostgreSQL as providers offer it: behind a small pooler.
 *
 * @module
 */
import assert from "node:assert/strict";
import pg from "pg";
import { PostgresStore } from "rookery/durable";
import { needs } from "../support/needs.ts";
import { PostgresServer, withPort } from "../support/postgres.ts";
import { appendOf } from "./append_of.ts";

const ignore = needs("postgres", "pgbouncer");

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
