import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { execFileSync } from "node:child_process";
import { DatabaseSync } from "node:sqlite";
import pg from "pg";
import { startNode } from "rookery";
import { createMachine } from "xstate";
import { openStore } from "../../src/durable/store/open_store.ts";
import { ran } from "../cli/client_world.ts";
import { eventually } from "../support/eventually.ts";
import { needs, whereIs } from "../support/needs.ts";
import { PostgresServer, sql } from "../support/postgres.ts";
import { appendText, updateText } from "./released_statements.ts";

const ignore = needs("postgres");
const stored = new URL("../compat/stored/", import.meta.url);
const machines = fileURLToPath(
  new URL("../cli/durable_machines.ts", import.meta.url),
);
const version = "SELECT max(version) AS version FROM durable_schema";
const refused = /a newer version of Rookery has migrated the tables/;

let server: PostgresServer, folder: string;
Deno.test.beforeAll(async () => {
  folder = await Deno.makeTempDir();
  if (!ignore) server = await PostgresServer.start();
});
Deno.test.afterAll(async () => {
  await server?.[Symbol.asyncDispose]();
  await Deno.remove(folder, { recursive: true });
});

Deno.test("SQLite: only the command migrate locks out the nodes of 64a7c458", async () => {
  const file = `${folder}/released.db`;
  await Deno.writeFile(
    file,
    await Deno.readFile(new URL("64a7c458.sqlite", stored)),
  );
  using stack = new DisposableStack();
  const old = stack.adopt(new DatabaseSync(file), (old) => old.close());
  const insert = old.prepare(
    `INSERT INTO durable_actor (seq, state, due, writer, changed, steps, status, value, id)
    VALUES (1, '{}', NULL, 'old', 1, 0, 'active', 'open', ?)`,
  );
  const update = old.prepare(
    "UPDATE durable_actor SET seq = seq + 1, state = state WHERE id = ?",
  );
  await useCommands("--store", file);
  assert.equal(old.prepare(version).get()?.version, 1);
  insert.run("old/1");
  update.run("old/1");
  await durable("migrate", "--store", file);
  await durable("delete", "order/done", "--store", file);
  assert.throws(() => insert.run("old/2"), refused);
  for (const id of ["old/1", "order/done"]) {
    assert.throws(() => update.run(id), refused);
  }
});

for (const [release, schema] of [["f6ccb7d9", 1], ["64a7c458", 2]] as const) {
  Deno.test(
    `PostgreSQL: only the command migrate locks out the nodes of ${release}`,
    { ignore },
    async () => {
      const url = await releasedDatabase(release);
      await using stack = new AsyncDisposableStack();
      const old = new pg.Pool({ connectionString: url, max: 1 });
      stack.defer(() => old.end());
      // Without steps, as after a retry.
      const row = (
        id: string,
        seq: number,
      ): unknown[] => [
        id,
        seq,
        "{}",
        "active",
        "open",
        null,
        "old",
        null,
        0,
        "[]",
      ];
      const insert = (id: string): Promise<unknown> =>
        old.query({
          name: "append",
          text: appendText,
          values: [...row(id, 0).map((value) => [value]), 100, 13, 1],
        });
      const update = (seq: number): Promise<unknown> =>
        old.query({
          name: "update",
          text: updateText,
          values: [...row("old/1", seq), 100, 13],
        });
      await useCommands(
        "--store",
        `${url}?options=-csearch_path%3Dpublic`,
        "--schema",
        "s1",
      );
      assert.deepEqual(await sql(url, version), [[schema]]);
      await insert("old/1");
      await update(1);
      await durable("migrate", "--store", url);
      // Behind a pooler, old and new nodes share sessions.
      const store = stack.use(await openStore(old));
      await store.append([]);
      await assert.rejects(update(2), refused);
      await assert.rejects(insert("old/2"), refused);
      const rows = await store.list({ type: "old", limit: 9 });
      assert.deepEqual(rows.map(({ seq }) => seq), [2]);
    },
  );
}

Deno.test("commands create no tables", { ignore }, async () => {
  const file = `${folder}/empty.db`, url = await server.newDatabase();
  await Deno.writeTextFile(file, "");
  for (const store of [file, url]) {
    for (
      const words of [["list"], ["counts"], ["check", machines], [
        "retry",
        "--all",
        "order",
      ]]
    ) {
      assert.match(await durable(...words, "--store", store), /has no tables/);
    }
  }
  assert.equal((await Deno.stat(file)).size, 0);
  assert.deepEqual(
    await sql(url, "SELECT relname FROM pg_class WHERE relname ~ 'durable'"),
    [],
  );
});

Deno.test(
  "PostgreSQL: a migration outlasts time limits, lets queries pass while it waits, and rewrites no table",
  { ignore },
  async () => {
    const url = await releasedDatabase("64a7c458");
    const file = "SELECT pg_relation_filenode('durable_actor')";
    const before = await sql(url, file);
    await using stack = new AsyncDisposableStack();
    const backup = new pg.Client(url);
    await backup.connect();
    stack.defer(() => backup.end());
    await backup.query("BEGIN; SELECT FROM durable_actor");
    await sql(
      url,
      `
    CREATE FUNCTION slow() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM pg_sleep(3.2); RETURN NULL; END';
    CREATE TRIGGER slow AFTER INSERT ON durable_schema EXECUTE FUNCTION slow()`,
    );
    const limited = `${url}?query_timeout=3000&statement_timeout=3000`;
    const opening = Promise.all([openStore(limited), openStore(limited)]);
    await eventually(async () => {
      const { rows } = await backup.query(
        "SELECT FROM pg_locks WHERE relation = 'durable_actor'::regclass AND NOT granted",
      );
      assert.equal(rows.length, 1);
    });
    await sql(
      url,
      "SET statement_timeout = '20s'; UPDATE durable_actor SET seq = seq",
    );
    await backup.query("COMMIT");
    for (const store of await opening) await stack.use(store).append([]);
    assert.deepEqual(await sql(url, file), before);
  },
);

Deno.test(
  "PostgreSQL: roles with grants on the old tables keep working after another role has migrated",
  { ignore },
  async () => {
    const url = await releasedDatabase("64a7c458");
    const as = (role: string): string => url.replace("test@", `${role}@`);
    await sql(
      url,
      `
    CREATE ROLE "App" LOGIN; CREATE ROLE reader LOGIN; CREATE ROLE keeper LOGIN;
    ALTER DEFAULT PRIVILEGES REVOKE EXECUTE ON ROUTINES FROM PUBLIC;
    ALTER SCHEMA s1 OWNER TO keeper;
    ALTER TABLE durable_actor OWNER TO keeper;
    GRANT USAGE ON SCHEMA s1 TO "App", reader;
    GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA s1 TO "App";
    GRANT SELECT ON ALL TABLES IN SCHEMA s1 TO reader`,
    );
    await assert.rejects(
      openStore(as("App")),
      /permission denied.*"rookery durable migrate" with a role that owns/,
    );
    await durable("migrate", "--store", url);

    await using node = await startNode({
      topologies: {},
      durable: { store: as("App") },
    });
    node.host(
      "door",
      createMachine({
        initial: "shut",
        states: { shut: { on: { open: "open" } }, open: {} },
      }),
    );
    await node.actor("door", "1").ask({ type: "open" }, { id: "first" });
    assert.match(
      await durable("list", "door", "--store", as("reader")),
      /door\/1 +active +open/,
    );
    await assert.rejects(
      sql(as("reader"), "DELETE FROM durable_inbox"),
      /permission denied/,
    );
    assert.deepEqual(
      await sql(
        url,
        "SELECT tableowner FROM pg_tables WHERE tablename = 'durable_lease'",
      ),
      [["keeper"]],
    );
  },
);

/** Runs each command except `migrate` on the actors of a release. */
async function useCommands(...store: readonly string[]): Promise<void> {
  const run = (line: string): Promise<string> =>
    durable(...line.split(" "), ...store);
  assert.match(
    await run("list --status parked"),
    /order\/parked.*The bank is closed/,
  );
  assert.match(await run("list order --state cooling"), /order\/cooling/);
  assert.match(await run("counts"), /frozen/);
  assert.match(await run("history account/saver"), /deposit/);
  const { out } = await ran(
    ["durable", "check", machines, ...store],
    () => assert.fail(),
  );
  assert.match(out.join(), /order: \d of 9 don't fit/);
  assert.match(await run("retry --all order"), /1 of 1/);
  assert.match(await run("list order"), /order\/parked +active/);
  assert.match(await run("delete account/saver"), /1 of 1/);
  assert.doesNotMatch(await run("list account"), /saver/);
  const history = await ran(
    ["durable", "history", "account/saver", ...store],
    () => assert.fail(),
  );
  assert.doesNotMatch(history.out.join(), /deposit/);
}

/** Returns all that a successful command prints. */
async function durable(...args: readonly string[]): Promise<string> {
  const { code, out, err } = await ran(
    ["durable", ...args],
    () => assert.fail(),
  );
  assert.equal(code, 0, err);
  return [...out, err].join("\n");
}

async function releasedDatabase(release: string): Promise<string> {
  const url = await server.newDatabase("", "search_path = s1");
  await sql(url, "CREATE SCHEMA s1");
  execFileSync(whereIs("psql")!, ["--set=ON_ERROR_STOP=1", url], {
    input: await Deno.readFile(new URL(`${release}.pgdump`, stored)),
  });
  return url;
}
