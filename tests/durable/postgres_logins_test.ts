/** Logins that fail at a real server, which asks for TLS and a password. */
import assert from "node:assert/strict";
import { Socket } from "node:net";
import pg from "pg";
import { PostgresStore } from "rookery/durable";
import { authority } from "../support/certificates.ts";
import { eventually } from "../support/eventually.ts";
import { needs } from "../support/needs.ts";
import { PostgresServer, sql } from "../support/postgres.ts";

const ignore = needs("postgres", "openssl");

let server: PostgresServer, url: string, ca: string;
Deno.test.beforeAll(async () => {
  if (ignore) return;
  server = await PostgresServer.start();
  url = await server.newDatabase();
  await sql(url, "CREATE ROLE app LOGIN SUPERUSER PASSWORD 'fresh'");
  const identity = authority({ name: "localhost" });
  await server.secure(identity);
  ca = `${server.folder}/ca.pem`;
  await Deno.writeTextFile(ca, identity.cert);
});
Deno.test.afterAll(async () => {
  await server?.[Symbol.asyncDispose]();
});

/** A pool for the role `app`, which counts its sockets. */
function poolOf(options: object, Pool = pg.Pool) {
  const sockets: Socket[] = [];
  const pool = new Pool({
    host: "127.0.0.1",
    port: server.port,
    user: "app",
    database: new URL(url).pathname.slice(1),
    ssl: { rejectUnauthorized: false },
    stream: () => sockets[sockets.push(new Socket()) - 1],
    ...options,
  });
  return {
    pool,
    /** Waits until the pool has no socket that it has forgotten. */
    hasNoLeak: () =>
      eventually(() => {
        const open = sockets.filter(({ destroyed }) => !destroyed);
        assert.equal(open.length, pool.totalCount);
        return Promise.resolve();
      }),
    [Symbol.asyncDispose]: () => pool.on("error", () => {}).end(),
  };
}

const down = (): never => {
  throw new Error("the token service is down");
};

for (const max of [1, 10]) {
  Deno.test({
    name:
      `more failed logins than the server has connections leave none open, in a pool of ${max}`,
    ignore,
  }, async () => {
    let token: () => string = () => "fresh";
    await using own = poolOf({ max, maxUses: 1, password: () => token() });
    await using store = new PostgresStore(own.pool, { schema: `max${max}` });
    await store.open();
    token = down;
    // The program's queries fill the pool, so it opens the store's connection only later.
    for (let round = 0; round < 10; round++) {
      await Promise.all([
        ...Array.from({ length: 10 }, () => own.pool.query("SELECT 1")),
        store.load("order/1"),
      ].map((call) => assert.rejects(call, /the token service is down/)));
    }
    await own.hasNoLeak();
    assert.deepEqual(await sql(url, "SELECT 1"), [[1]]);
    token = () => "fresh";
    assert.equal(await store.load("order/1"), undefined);
  });
}

Deno.test({
  name: "a password that isn't a string leaves no connection open",
  ignore,
}, async () => {
  for (const token of [undefined, { token: "fresh" }]) {
    await using own = poolOf({ password: () => token });
    await using store = new PostgresStore(own.pool);
    await assert.rejects(store.open(), /must be a string/);
    await own.hasNoLeak();
  }
});

Deno.test({
  name: "stores that share a pool wrap its clients once, and keep their class",
  ignore,
}, async () => {
  class OwnClient extends pg.Client {}
  await using own = poolOf({ password: "fresh", Client: OwnClient });
  await using _first = new PostgresStore(own.pool);
  const { Client } = own.pool;
  await using _second = new PostgresStore(own.pool);
  assert.equal(own.pool.Client, Client);
  const client = await own.pool.connect();
  client.release();
  assert.equal(client.constructor, OwnClient);
});

Deno.test({
  name:
    "a connection that the pool keeps after a failed preparation stays open",
  ignore,
}, async () => {
  type Done = (error: unknown, client?: unknown, release?: () => void) => void;
  let failures = 1, report: Promise<unknown> | undefined;
  class PreparingPool extends pg.Pool {
    connect(done: Done): void {
      super.connect(
        async (
          error: unknown,
          client: typeof pg.Client,
          release: () => void,
        ) => {
          if (error) return done(error);
          report ??= Promise.resolve().then(() =>
            own.pool.query("SELECT pg_sleep(0.1)")
          );
          try {
            await client.query(
              failures-- > 0 ? "SET ROLE absent" : "RESET ROLE",
            );
          } catch (error) {
            release();
            return done(error);
          }
          done(undefined, client, release);
        },
      );
    }
  }
  await using own = poolOf({ password: "fresh", max: 1 }, PreparingPool);
  await using store = new PostgresStore(own.pool, { schema: "prepared" });
  await store.open().catch((error) => assert.match(error.message, /absent/));
  assert.ok(failures < 1);
  await report;
  assert.equal(own.pool.totalCount, 1);
});

Deno.test({
  name:
    "an expired password and a certificate without the address get advice that works",
  ignore,
}, async () => {
  const open = async (password: string, mode: string): Promise<void> => {
    const login = url.replace("test@", `app:${password}@`);
    await using store = new PostgresStore(
      `${login}?sslrootcert=${ca}&sslmode=${mode}`,
    );
    await store.open();
  };
  const advised = "verify-ca&uselibpqcompat=true";
  await assert.rejects(open("fresh", "verify-ca"), new RegExp(advised));
  await assert.rejects(open("old", advised), /changed or expired.*function/);
  await open("fresh", advised);
});
