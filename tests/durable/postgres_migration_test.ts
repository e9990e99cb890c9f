/** The locks that a migration holds while it waits or pauses. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import pg from "pg";
import { openStore } from "../../src/durable/store/open_store.ts";
import { needs, whereIs } from "../support/needs.ts";
import { PostgresServer, sql } from "../support/postgres.ts";

const ignore = needs("postgres");

let server: PostgresServer;
Deno.test.beforeAll(async () => {
  if (!ignore) server = await PostgresServer.start();
});
Deno.test.afterAll(async () => {
  await server?.[Symbol.asyncDispose]();
});

async function connect(stack: AsyncDisposableStack, url: string) {
  const client = stack.adopt(new pg.Client(url), (client) => client.end());
  await client.connect();
  return client;
}

/**
 * Migrates, and resolves to the tables that it was seen to hold while it waited for another one, or paused. `onPause` is called
 * once in each pause. `pg_locks` shows one moment, so only the pause needs a second look.
 */
async function migrateWatched(
  stack: AsyncDisposableStack,
  url: string,
  onPause = () => Promise.resolve(),
) {
  const watcher = await connect(stack, url), held = new Set<string>();
  const look = async () =>
    (await watcher.query(
      `SELECT pid, query_start::text AS start, wait_event = 'PgSleep' AS pauses FROM pg_stat_activity
      WHERE application_name = 'migration' AND query ~ 'advisory'`,
    )).rows[0];
  let isOver = false, paused: string | undefined;
  const opened = openStore(`${url}?application_name=migration`).finally(() =>
    isOver = true
  );
  const watch = async () => {
    while (!isOver) {
      const before = await look();
      const { rows } = await watcher.query(
        "SELECT granted, relation::regclass::text AS name FROM pg_locks WHERE pid = $1 AND relation::regclass::text ~ 'durable_'",
        [before?.pid],
      );
      const after = await look();
      if (!before || before.start !== after?.start) continue;
      const pauses = before.pauses && after.pauses;
      if (
        pauses || rows.some(({ granted }: { granted: boolean }) => !granted)
      ) {
        for (const { granted, name } of rows) if (granted) held.add(name);
      }
      if (pauses && before.start !== paused) {
        paused = before.start;
        await onPause();
      }
      await new Promise((resolve) => setTimeout(resolve, 20));
    }
  };
  const [store] = await Promise.all([opened, watch()]);
  stack.use(store);
  return [...held];
}

for (
  const [release, tables] of [
    ["64a7c458", ["history"]],
    ["1d90da6a", ["inbox", "term"]],
    ["7b9f72ef", ["floor", "actor"]],
  ] as const
) {
  Deno.test(
    `PostgreSQL: a migration from ${release} holds no table while others are in use`,
    { ignore },
    async () => {
      await using stack = new AsyncDisposableStack();
      const url = await server.newDatabase("", "search_path = s1");
      await sql(url, "CREATE SCHEMA IF NOT EXISTS s1");
      execFileSync(whereIs("psql")!, ["--set=ON_ERROR_STOP=1", url], {
        input: await Deno.readFile(
          new URL(`../compat/stored/${release}.pgdump`, import.meta.url),
        ),
      });
      // The wait for a renewal would pass for a pause, and free a table before the migration has met its lock.
      if (release !== "64a7c458") await sql(url, "DELETE FROM durable_lease");
      const users: pg.Client[] = [];
      for (const table of tables) {
        users.push(await connect(stack, url));
        await users.at(-1).query(
          `BEGIN; LOCK durable_${table} IN ROW EXCLUSIVE MODE`,
        );
      }
      const held = await migrateWatched(stack, url, async () => {
        await users.shift()?.query("COMMIT");
      });
      assert.deepEqual([held, users.length], [[], 0]);
    },
  );
}
