import assert from "node:assert/strict";
import { fileURLToPath, pathToFileURL } from "node:url";
import { execFileSync } from "node:child_process";
import { DatabaseSync } from "node:sqlite";
import pg from "pg";
import { startNode } from "rookery";
import { assign, createMachine } from "xstate";
import { openStore } from "../../src/durable/store/open_store.ts";
import { ran } from "../cli/client_world.ts";
import { needsRelease, releaseFolder } from "../compat/checkout.ts";
import { eventually } from "../support/eventually.ts";
import { needs, whereIs } from "../support/needs.ts";
import { patienceMs } from "../support/netns_process.ts";
import { PostgresServer, sql } from "../support/postgres.ts";
import { appendOf } from "./append_of.ts";
import { sampleOf } from "../support/sim_scenario.ts";

const ignore = needs("postgres");
const stored = new URL("../compat/stored/", import.meta.url);
const machines = fileURLToPath(
  new URL("../cli/durable_machines.ts", import.meta.url),
);

/** Version 0.13.0, the last release with the earlier schema. */
const lockedOut = "e0fb5d7a";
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

for (const name of sampleOf("tables before their migration", [
  "64a7c458.sqlite",
  "e0fb5d7a.sqlite",
  "f6ccb7d9.pgdump",
  "e0fb5d7a.pgdump",
], 2)) {
  const [release, kind] = name.split(".");
  Deno.test(
    `of all commands, only check uses the tables of ${name} before their migration`,
    { ignore: kind === "pgdump" && ignore },
    async () => {
      let store = `${folder}/${name}`;
      if (kind === "pgdump") store = await releasedDatabase(release!);
      else await Deno.copyFile(new URL(name, stored), store);
      const run = (...words: string[]) =>
        ran(["durable", ...words, "--store", store], () => assert.fail());
      assert.match(
        (await run("check", machines)).out.join(),
        /order: \d of 9 don't fit/,
      );
      for (
        const words of [
          ["list"],
          ["counts"],
          ["history", "account/saver"],
          ["why", "order/parked"],
          ["refused", "order"],
          ["retry", "--all", "order"],
          ["delete", "account/saver"],
          ["check", machines, "--wake"],
        ]
      ) {
        const { code, out, err } = await run(...words);
        assert.deepEqual([code, out], [3, []], `${words}`);
        assert.match(err, /earlier version.*"rookery durable migrate"/);
      }
      await durable("migrate", "--store", store);
      await useCommands("--store", store);
    },
  );
}

const till = createMachine({
  context: { n: 0 },
  on: { pay: { actions: assign({ n: ({ context }) => context.n + 1 }) } },
});

for (const kind of ["SQLite", "PostgreSQL"]) {
  Deno.test(
    `${kind}: a lease that is being renewed prevents the migration`,
    { ignore: kind === "PostgreSQL" && ignore },
    async () => {
      // Each read of this lease differs from the one before. A real node could be too slow for that on a busy machine.
      const renewing = `DROP TABLE durable_lease;
        CREATE VIEW durable_lease AS SELECT CAST('old' AS text) AS id, random() AS renewals`;
      let store = `${folder}/in_use.db`;
      if (kind === "SQLite") {
        await Deno.copyFile(new URL(`${lockedOut}.sqlite`, stored), store);
        const database = new DatabaseSync(store);
        database.exec(renewing);
        database.close();
      } else await sql(store = await releasedDatabase(lockedOut), renewing);
      const inUse = /earlier version of Rookery .* Stop them all/;
      await assert.rejects(
        startNode({ topologies: {}, warnings: false, durable: { store } }),
        inUse,
      );
      await assert.rejects(durable("migrate", "--store", store), inUse);
      await assert.rejects(
        durable("list", "--store", store),
        /"rookery durable migrate"/,
      );
    },
  );

  Deno.test(
    `${kind}: a migration locks out a stalled node of 0.13.0, and keeps all that it has acknowledged`,
    { ignore: kind === "PostgreSQL" && ignore || needsRelease(lockedOut) },
    async () => {
      const store = kind === "SQLite"
        ? `${folder}/locked.db`
        : await server.newDatabase();
      const at = (path: string) =>
        import(pathToFileURL(`${releaseFolder(lockedOut)}/${path}`).href);
      const startOld: typeof startNode = (await at("mod.ts")).startNode;
      const openOld: typeof openStore =
        (await at("src/durable/store/open_store.ts")).openStore;
      await using oldTables = await openOld(store);
      const settings = { topologies: {}, warnings: false, drain_ms: 0 };
      const patient = { timeoutMs: patienceMs };
      const resumed = Promise.withResolvers<void>();
      const leaseWrites: Promise<unknown>[] = [];
      let isStalled = false;
      for (const method of ["takeLease", "renewLease"] as const) {
        const write = oldTables[method].bind(oldTables);
        oldTables[method] = async (id: string, about: string) => {
          if (isStalled) await resumed.promise;
          const written = write(id, about);
          leaseWrites.push(written);
          return await written as never;
        };
      }
      await using old = await startOld({
        ...settings,
        durable: { store: oldTables },
      });
      const events: string[] = [];
      old.events.subscribe((event) => events.push(JSON.stringify(event)));
      old.host("till", till);
      const keys = ["a", "b", "c"], paid = new Map<string, number>();
      const ending = new AbortController();
      const paying = Promise.allSettled(keys.map(async (key) => {
        const options = { ...patient, signal: ending.signal };
        while (true) {
          const { context } = await old.actor("till", key).ask(
            { type: "pay" },
            options,
          );
          paid.set(key, context.n);
        }
      }));
      await eventually(() => assert.equal(paid.size, keys.length));

      isStalled = true;
      try {
        await Promise.allSettled(leaseWrites);
        await durable("migrate", "--store", store);
      } finally {
        resumed.resolve();
      }

      await using tables = await openStore(store);
      const written = async () => [
        await tables.readHeads(keys.map((key) => `till/${key}`)),
        await tables.renewLease("", ""),
      ];
      const atMigration = await written();
      // The lease is what lets a node run work, and keep actors from other nodes.
      await eventually(() =>
        assert(
          events.some((text) =>
            refused.test(text) && /lease|store_failed/.test(text)
          ),
        )
      );
      await assert.rejects(
        old.actor("till", "new").ask({ type: "pay" }, { timeoutMs: 1_000 }),
      );
      // A failing node soon stops trying, so its store gets each kind of append directly.
      const commit = { lease: "old", stamp: "old 1", claims: false };
      const added = appendOf("till/new", { commit });
      const changed = appendOf("till/a", {
        commit,
        seq: (await tables.load("till/a"))!.seq,
      });
      for (const batch of [[added], [changed], [added, changed]]) {
        await assert.rejects(oldTables.append(batch), refused);
      }
      assert.equal(await tables.load("till/new"), undefined);
      assert.deepEqual(await written(), atMigration);
      await assert.rejects(
        startOld({ ...settings, durable: { store } }),
        /a newer version of Rookery wrote/,
      );

      await using node = await startNode({ ...settings, durable: { store } });
      node.host("till", till);
      for (const key of keys) {
        const { context } = await node.actor("till", key).ask(
          { type: "pay" },
          patient,
        );
        assert.equal(context.n, paid.get(key)! + 1);
      }
      ending.abort();
      await paying;
    },
  );
}

for (const [given, used] of [["off", "on"], ["remote_apply", "remote_apply"]]) {
  Deno.test(
    `PostgreSQL: with synchronous_commit = ${given}, writes to migrated tables commit with ${used}`,
    { ignore },
    async () => {
      const url = await releasedDatabase(lockedOut);
      await sql(
        url,
        `ALTER DATABASE ${
          new URL(url).pathname.slice(1)
        } SET synchronous_commit = ${given}`,
      );
      // A deferred trigger sees the setting with which its transaction commits.
      const tables = ["actor", "inbox", "lease", "schema"].map((name) =>
        `durable_${name}`
      );
      await sql(
        url,
        `CREATE TABLE commits (name text, setting text);
        CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS
          $$BEGIN INSERT INTO s1.commits VALUES (TG_TABLE_NAME, current_setting('synchronous_commit')); RETURN NULL; END$$;` +
          tables.map((name) =>
            `CREATE CONSTRAINT TRIGGER note AFTER INSERT OR UPDATE ON ${name} INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION note();`
          ).join(""),
      );
      await using node = await startNode({
        topologies: {},
        durable: { store: url },
      });
      node.host("till", till);
      const patient = { timeoutMs: patienceMs };
      const pay = (key: string) =>
        node.actor("till", key).ask({ type: "pay" }, patient);
      // One append has a procedure of its own.
      await pay("a");
      await pay("a");
      await Promise.all(["a", "b", "c"].map(pay));
      await node.actor("till", "a").enqueue({ type: "pay" });
      await durable("delete", "account/saver", "--store", url);
      assert.deepEqual(
        await sql(url, "SELECT DISTINCT * FROM commits ORDER BY name"),
        tables.map((name) => [name, used]),
      );
    },
  );
}

Deno.test(
  "PostgreSQL: a migration builds the indexes that a release has left unfinished, and drops its unused procedures",
  { ignore },
  async () => {
    const url = await releasedDatabase(lockedOut),
      fresh = await server.newDatabase("", "search_path = s1");
    await sql(
      url,
      `DROP INDEX durable_inbox_xact;
      UPDATE pg_index SET indisvalid = false WHERE indexrelid = 'durable_actor_since'::regclass`,
    );
    const objectsAt = async (url: string) => {
      await durable("migrate", "--store", url, "--schema", "s1");
      return await sql(
        url,
        `SELECT pg_get_indexdef(indexrelid) FROM pg_index WHERE indisvalid AND indrelid::regclass::text ~ '^durable_'
        UNION ALL SELECT pg_get_triggerdef(oid) FROM pg_trigger
        UNION ALL SELECT oid::regprocedure::text FROM pg_proc WHERE proname ~ '^durable_' AND prosrc !~ 'a newer version'
        ORDER BY 1`,
      );
    };
    assert.deepEqual(await objectsAt(url), await objectsAt(fresh));
  },
);

Deno.test("commands create no tables", { ignore }, async () => {
  const file = `${folder}/empty.db`, url = await server.newDatabase();
  await Deno.writeTextFile(file, "");
  for (const store of [file, url]) {
    for (
      const words of [
        ["list"],
        ["counts"],
        ["check", machines],
        ["retry", "--all", "order"],
      ]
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

/** Runs the commands on the actors of a release. */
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
